find_package(CLI11 REQUIRED)
find_package(CURL REQUIRED)
find_package(OpenSSL REQUIRED)
find_path(PROTOZERO protozero/pbf_reader.hpp REQUIRED)
pkg_check_modules(NCURSESW REQUIRED IMPORTED_TARGET ncursesw)
pkg_check_modules(TOML REQUIRED IMPORTED_TARGET tomlplusplus)
find_library(UNISTRING unistring REQUIRED)

# A library with everything except main(), which the program and its tests link.
anchor_program_library(anchor_cli "^(top/|verbs/|process/|arguments|command_line|connection_)"
  PUBLIC anchor_io CURL::libcurl nlohmann_json::nlohmann_json
  PRIVATE CLI11::CLI11 OpenSSL::Crypto PkgConfig::NCURSESW PkgConfig::TOML ${UNISTRING}
    anchor_warnings)

add_executable(anchorctl main.cc)
target_link_libraries(anchorctl PRIVATE anchor_cli anchor_warnings)
