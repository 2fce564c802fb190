# libFuzzer needs clang. The preset `fuzz` adds the coverage that guides a search; without it, a
# target only replays inputs.

# Builds fuzz/NAME_fuzz.cc and links the library that it tests. The test fuzz.NAME replays the
# stored inputs.
function(anchor_fuzzer name library)
  add_executable(fuzz_${name} ${name}_fuzz.cc)
  target_link_libraries(fuzz_${name} PRIVATE ${library} anchor_warnings)
  target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
  if(BUILD_TESTING)
    anchor_command_test(fuzz.${name} NEEDS fuzz_${name}
      COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run.sh ${PROJECT_BINARY_DIR} ${name})
  endif()
endfunction()

anchor_fuzzer(backup anchor_cli)
anchor_fuzzer(bolt anchor_cli)
anchor_fuzzer(cluster anchor_sim_tools)
anchor_fuzzer(command anchor_core)
anchor_fuzzer(credentials anchor_server)
anchor_fuzzer(etcd_flags anchor_server)
anchor_fuzzer(etcd_request "anchor_server;anchor_proto_etcd")
anchor_fuzzer(founding_codec anchor_core)
anchor_fuzzer(grpc_connection anchor_io)
anchor_fuzzer(hard_state_file anchor_core)
anchor_fuzzer(http_codec anchor_io)
anchor_fuzzer(joining_codec anchor_core)
anchor_fuzzer(lmdb_check anchor_io)
anchor_fuzzer(message_codec anchor_core)
anchor_fuzzer(record_codec anchor_core)
anchor_fuzzer(repair_messages anchor_core)
anchor_fuzzer(replica_hostile anchor_core)
anchor_fuzzer(replica_step anchor_core)
anchor_fuzzer(router anchor_server)
anchor_fuzzer(snapshot anchor_core)
anchor_fuzzer(tls_engine anchor_io)
anchor_fuzzer(write_ahead anchor_io)

file(GLOB names CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/corpus corpus/*)
foreach(name ${names})
  if(NOT TARGET fuzz_${name})
    message(FATAL_ERROR "no fuzz target replays the inputs in fuzz/corpus/${name}")
  endif()
endforeach()
