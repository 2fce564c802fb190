find_package(OpenSSL 3 REQUIRED)
find_package(simdjson REQUIRED)
find_path(PROTOZERO protozero/pbf_writer.hpp REQUIRED)
pkg_check_modules(CRYPT REQUIRED IMPORTED_TARGET libcrypt)
pkg_check_modules(LMDB REQUIRED IMPORTED_TARGET lmdb)
pkg_check_modules(NGHTTP2 REQUIRED IMPORTED_TARGET libnghttp2)

# llhttp's C source comes with Debian's node-llhttp.
set(llhttp_dir /usr/share/llhttp CACHE PATH "where llhttp's C source is")
set(llhttp_include /usr/share/include/llhttp CACHE PATH "where llhttp.h is")
add_library(anchor_llhttp STATIC ${llhttp_dir}/llhttp.c ${llhttp_dir}/http.c ${llhttp_dir}/api.c)
target_include_directories(anchor_llhttp SYSTEM PUBLIC ${llhttp_include})
target_compile_definitions(anchor_llhttp PUBLIC LLHTTP_STRICT_MODE=1)

file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.cc)
add_library(anchor_io STATIC ${sources})
target_link_libraries(anchor_io
  PUBLIC anchor_core anchor_proto_rpc anchor_llhttp PkgConfig::UV PkgConfig::LMDB Threads::Threads
    nlohmann_json::nlohmann_json
  PRIVATE OpenSSL::SSL PkgConfig::CRYPT
    PkgConfig::NGHTTP2 simdjson::simdjson anchor_warnings)
anchor_compile_together(anchor_io 1)
