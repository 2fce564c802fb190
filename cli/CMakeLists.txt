find_package(CLI11 REQUIRED)
anchor_find_library(LIBCURL libcurl)
anchor_find_library(NCURSESW ncursesw)
anchor_find_library(ZLIB zlib)
anchor_find_library(SODIUM libsodium)
anchor_find_library(PUGIXML pugixml)
anchor_find_library(EXPOSER prometheus-cpp-pull)
anchor_find_plain_library(unistring unistr.h)

add_subdirectory(incidents)

# A library with everything except main(), which the program and its tests link.
file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.cc)
list(FILTER sources EXCLUDE REGEX "/main\\.cc$|/cli/library/[^/]*$")
add_library(anchor_cli STATIC ${sources})
target_link_libraries(anchor_cli
  PUBLIC anchor_io PkgConfig::LIBCURL nlohmann_json::nlohmann_json
  PRIVATE CLI11::CLI11 PkgConfig::OPENSSL PkgConfig::NCURSESW anchor_toml Plain::unistring
    PkgConfig::ZSTD PkgConfig::SODIUM PkgConfig::PUGIXML PkgConfig::EXPOSER PkgConfig::ZLIB
    anchor_incident_page anchor_version anchor_warnings)
anchor_compile_together(anchor_cli)
# Benchmarks and backups spend their time in the kernel, in libraries, and in core and io.
anchor_optimise_less(anchor_cli)

add_executable(anchorctl main.cc)
target_link_libraries(anchorctl PRIVATE anchor_cli anchor_warnings)
