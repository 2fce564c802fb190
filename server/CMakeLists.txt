find_package(CLI11 REQUIRED)
find_package(spdlog REQUIRED)
pkg_check_modules(TOML REQUIRED IMPORTED_TARGET tomlplusplus)
# Only the core of prometheus-cpp, without its HTTP server and client.
pkg_check_modules(PROMETHEUS REQUIRED IMPORTED_TARGET prometheus-cpp-core)

# A library with everything except main(), which the program and its tests link.
anchor_program_library(anchor_server "^(option|start_up|tui|version)"
  PUBLIC anchor_io nlohmann_json::nlohmann_json PkgConfig::PROMETHEUS
  PRIVATE spdlog::spdlog CLI11::CLI11 PkgConfig::TOML anchor_warnings)

add_executable(anchor main.cc)
target_link_libraries(anchor PRIVATE anchor_server anchor_warnings)
