find_package(CLI11 REQUIRED)

# Writes FUNCTION.c++, which defines that function of report/embedded_files.h.
function(anchor_sim_embed function pattern)
  file(GLOB paths CONFIGURE_DEPENDS ${pattern})
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${paths})
  set(rows)
  foreach(path ${paths})
    cmake_path(GET path FILENAME name)
    file(READ ${path} content)
    string(APPEND rows "    {\"${name}\", R\"embedded(${content})embedded\"},\n")
  endforeach()
  file(CONFIGURE OUTPUT ${function}.c++ @ONLY CONTENT [[
#include "sim/report/embedded_files.h"
std::span<const anchor::sim::EmbeddedFile> anchor::sim::@function@() {
  static const EmbeddedFile files[] = {
@rows@  };
  return files;
}
]])
  target_sources(anchor_sim_files PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/${function}.c++)
endfunction()
add_library(anchor_sim_files STATIC)
target_include_directories(anchor_sim_files PRIVATE ${PROJECT_SOURCE_DIR})
anchor_sim_embed(page_files report/page/*)
anchor_sim_embed(lesson_files lessons/*.trace)

# Simulations spend their time here.
file(GLOB sources CONFIGURE_DEPENDS world/*.cc model/*.cc checks/*.cc actors/*.cc search/*.cc)
add_library(anchor_sim_lib STATIC ${sources})
target_link_libraries(anchor_sim_lib PUBLIC anchor_core PRIVATE anchor_warnings)
anchor_compile_together(anchor_sim_lib)

file(GLOB sources CONFIGURE_DEPENDS trace/*.cc report/*.cc)
add_library(anchor_sim_tools STATIC ${sources})
target_link_libraries(anchor_sim_tools
  PUBLIC anchor_sim_lib PRIVATE anchor_sim_files nlohmann_json::nlohmann_json anchor_warnings)
anchor_compile_together(anchor_sim_tools)
anchor_optimise_less(anchor_sim_tools)

file(GLOB sources CONFIGURE_DEPENDS program/*.cc)
add_executable(anchor-sim ${sources})
target_link_libraries(anchor-sim PRIVATE anchor_version
  anchor_sim_tools anchor_allocator CLI11::CLI11 nlohmann_json::nlohmann_json anchor_warnings)
anchor_compile_together(anchor-sim)
anchor_optimise_less(anchor-sim)
