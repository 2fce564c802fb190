find_path(PROTOZERO protozero/pbf_writer.hpp REQUIRED)
anchor_find_library(CRYPT libcrypt)
anchor_find_plain_library(lmdb lmdb.h)
anchor_find_library(NGHTTP2 libnghttp2)
anchor_find_library(SIMDJSON simdjson)

# Debian 12 has llhttp only as C source, in node-llhttp.
pkg_check_modules(LLHTTP_INSTALLED QUIET libllhttp)
if(LLHTTP_INSTALLED_FOUND)
  anchor_find_library(LLHTTP libllhttp)
  add_library(anchor_llhttp INTERFACE)
  target_link_libraries(anchor_llhttp INTERFACE PkgConfig::LLHTTP)
else()
  set(llhttp_dir /usr/share/llhttp CACHE PATH "where llhttp's C source is")
  set(llhttp_include /usr/share/include/llhttp CACHE PATH "where llhttp.h is")
  if(NOT EXISTS ${llhttp_dir}/llhttp.c)
    message(FATAL_ERROR "llhttp is missing: install its library, which pkg-config calls libllhttp, "
      "or set llhttp_dir and llhttp_include to the folders of its C source and header")
  endif()
  add_library(anchor_llhttp STATIC ${llhttp_dir}/llhttp.c ${llhttp_dir}/http.c ${llhttp_dir}/api.c)
  target_include_directories(anchor_llhttp SYSTEM PUBLIC ${llhttp_include})
  target_compile_definitions(anchor_llhttp PUBLIC LLHTTP_STRICT_MODE=1)
endif()

file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.cc)
add_library(anchor_io STATIC ${sources})
target_link_libraries(anchor_io
  PUBLIC anchor_core anchor_proto_rpc anchor_llhttp PkgConfig::UV Plain::lmdb Threads::Threads
    nlohmann_json::nlohmann_json
  PRIVATE PkgConfig::OPENSSL PkgConfig::CRYPT
    PkgConfig::NGHTTP2 PkgConfig::SIMDJSON anchor_warnings)
target_include_directories(anchor_io SYSTEM PUBLIC ${PROTOZERO})
anchor_compile_together(anchor_io)
