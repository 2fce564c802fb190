find_package(CLI11 REQUIRED)
find_package(CURL REQUIRED)
find_package(OpenSSL REQUIRED)
find_path(PROTOZERO protozero/pbf_reader.hpp REQUIRED)
pkg_check_modules(NCURSESW REQUIRED IMPORTED_TARGET ncursesw)
pkg_check_modules(TOML REQUIRED IMPORTED_TARGET tomlplusplus)
find_package(ZLIB REQUIRED)
pkg_check_modules(SODIUM REQUIRED IMPORTED_TARGET libsodium)
pkg_check_modules(PUGIXML REQUIRED IMPORTED_TARGET pugixml)
pkg_check_modules(EXPOSER REQUIRED IMPORTED_TARGET prometheus-cpp-pull)
find_library(UNISTRING unistring REQUIRED)

# A library with everything except main(), which the program and its tests link.
file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.cc)
list(FILTER sources EXCLUDE REGEX "/main\\.cc$|/cli/library/[^/]*$")
add_library(anchor_cli STATIC ${sources})
target_compile_definitions(anchor_cli PRIVATE ANCHOR_VERSION="${PROJECT_VERSION}")
target_link_libraries(anchor_cli
  PUBLIC anchor_io CURL::libcurl nlohmann_json::nlohmann_json
  PRIVATE CLI11::CLI11 OpenSSL::Crypto PkgConfig::NCURSESW PkgConfig::TOML ${UNISTRING}
    PkgConfig::ZSTD PkgConfig::SODIUM PkgConfig::PUGIXML PkgConfig::EXPOSER ZLIB::ZLIB
    anchor_warnings)
anchor_compile_together(anchor_cli 2)

add_executable(anchorctl main.cc)
target_link_libraries(anchorctl PRIVATE anchor_cli anchor_warnings)
