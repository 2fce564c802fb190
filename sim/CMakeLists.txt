find_package(CLI11 REQUIRED)

# The files of the report's page become the definition of page_file().
file(GLOB paths CONFIGURE_DEPENDS report/page/*)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${paths})
set(cases)
foreach(path ${paths})
  cmake_path(GET path FILENAME name)
  file(READ ${path} content)
  string(APPEND cases "  if (name == \"${name}\") return R\"embedded(${content})embedded\";\n")
endforeach()
file(CONFIGURE OUTPUT page_files.c++ @ONLY CONTENT [[
#include <string_view>
namespace anchor::sim {
std::string_view page_file(std::string_view name) {
@cases@  return {};
}
}
]])
add_library(anchor_sim_page STATIC ${CMAKE_CURRENT_BINARY_DIR}/page_files.c++)

# Simulations spend their time here.
file(GLOB sources CONFIGURE_DEPENDS world/*.cc model/*.cc checks/*.cc actors/*.cc)
add_library(anchor_sim_lib STATIC ${sources})
target_link_libraries(anchor_sim_lib PUBLIC anchor_core PRIVATE anchor_warnings)
anchor_compile_together(anchor_sim_lib)

file(GLOB sources CONFIGURE_DEPENDS trace/*.cc report/*.cc)
add_library(anchor_sim_tools STATIC ${sources})
target_link_libraries(anchor_sim_tools
  PUBLIC anchor_sim_lib PRIVATE anchor_sim_page nlohmann_json::nlohmann_json anchor_warnings)
anchor_compile_together(anchor_sim_tools)
anchor_optimise_less(anchor_sim_tools)

file(GLOB sources CONFIGURE_DEPENDS program/*.cc)
add_executable(anchor-sim ${sources})
target_link_libraries(anchor-sim PRIVATE anchor_version
  anchor_sim_tools anchor_allocator CLI11::CLI11 nlohmann_json::nlohmann_json anchor_warnings)
anchor_compile_together(anchor-sim)
anchor_optimise_less(anchor-sim)
