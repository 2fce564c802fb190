find_package(CLI11 REQUIRED)
anchor_find_library(SPDLOG spdlog)
anchor_find_library(YAML_CPP yaml-cpp)
# Only the core of prometheus-cpp, without its HTTP server and client.
anchor_find_library(PROMETHEUS prometheus-cpp-core)

add_subdirectory(console)

# A library with everything except main(), which the program and its tests link.
file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.cc)
list(FILTER sources EXCLUDE REGEX "/main\\.cc$")
add_library(anchor_server STATIC ${sources})
target_link_libraries(anchor_server
  PUBLIC anchor_io nlohmann_json::nlohmann_json PkgConfig::PROMETHEUS
  PRIVATE anchor_proto_etcd anchor_console anchor_allocator anchor_version
    PkgConfig::SPDLOG CLI11::CLI11 anchor_toml PkgConfig::YAML_CPP anchor_warnings)
anchor_compile_together(anchor_server)
target_link_libraries(anchor_server PRIVATE resolv)
# The resolver's headers define macros such as DELETE and STATUS.
set_source_files_properties(discovery/dns_lookup.cc PROPERTIES
  SKIP_UNITY_BUILD_INCLUSION ON)

add_executable(anchor main.cc)
target_link_libraries(anchor PRIVATE anchor_server anchor_allocator anchor_warnings)
