find_package(CLI11 REQUIRED)

# A library with everything except main(), which the program and its tests link.
file(GLOB sources CONFIGURE_DEPENDS *.cc)
list(FILTER sources EXCLUDE REGEX "/main\\.cc$")
add_library(anchor_sim_lib STATIC ${sources})
target_link_libraries(anchor_sim_lib PUBLIC anchor_core PRIVATE anchor_warnings)
anchor_compile_together(anchor_sim_lib)

add_executable(anchor-sim main.cc)
target_link_libraries(anchor-sim
  PRIVATE anchor_sim_lib anchor_allocator CLI11::CLI11 nlohmann_json::nlohmann_json anchor_warnings)
