# Two libraries: interfaces generate code that needs kj-async, which the core must not link.
find_program(CAPNP_COMPILER capnp REQUIRED)
find_program(CAPNPC_CXX capnpc-c++ REQUIRED)
set(generated ${PROJECT_BINARY_DIR}/generated)
file(MAKE_DIRECTORY ${generated}/proto)

function(anchor_schema_library target)
  set(sources)
  foreach(schema ${ARGN})
    set(output ${generated}/proto/${schema})
    add_custom_command(
      OUTPUT ${output}.c++ ${output}.h
      COMMAND ${CAPNP_COMPILER} compile -o${CAPNPC_CXX}:${generated}
              --src-prefix=${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR}/${schema}
      DEPENDS ${schema}
      VERBATIM)
    list(APPEND sources ${output}.c++)
  endforeach()
  add_library(${target} STATIC ${sources})
  target_include_directories(${target} SYSTEM PUBLIC ${generated})
endfunction()

anchor_schema_library(anchor_proto_data
  admin.capnp message.capnp record.capnp command.capnp founding.capnp joining.capnp snapshot.capnp
  repair.capnp standing.capnp)
target_link_libraries(anchor_proto_data PUBLIC PkgConfig::CAPNP)

anchor_schema_library(anchor_proto_rpc peer.capnp)
target_link_libraries(anchor_proto_rpc PUBLIC PkgConfig::CAPNP_RPC)

anchor_find_library(PROTOBUF protobuf)
find_program(PROTOC protoc REQUIRED)
add_custom_command(
  OUTPUT ${generated}/proto/etcd.pb.cc ${generated}/proto/etcd.pb.h
  COMMAND ${PROTOC} --cpp_out=${generated} --proto_path=${PROJECT_SOURCE_DIR} proto/etcd.proto
  DEPENDS etcd.proto
  VERBATIM)
add_library(anchor_proto_etcd STATIC ${generated}/proto/etcd.pb.cc)
target_include_directories(anchor_proto_etcd SYSTEM PUBLIC ${generated})
target_link_libraries(anchor_proto_etcd PUBLIC PkgConfig::PROTOBUF)
