# These are not part of a normal build. `./dev bench build` builds them.
find_package(benchmark QUIET)
if(benchmark_FOUND)
  add_executable(bench_history EXCLUDE_FROM_ALL history_bench.cc)
  target_link_libraries(bench_history
    PRIVATE anchor_core benchmark::benchmark_main anchor_warnings anchor_allocator)
endif()

find_package(CLI11 REQUIRED)
add_executable(bench_watch_load EXCLUDE_FROM_ALL watch_load.cc)
target_link_libraries(bench_watch_load PRIVATE CLI11::CLI11 anchor_warnings)

# Measures a cluster of real processes. Uses the harness of tests/cluster.
file(GLOB sources CONFIGURE_DEPENDS cluster/*.cc)
set(harness ${PROJECT_SOURCE_DIR}/tests/cluster/harness)
add_executable(bench_cluster EXCLUDE_FROM_ALL ${sources}
  ${harness}/connection.cc ${harness}/http_client.cc ${harness}/process.cc)
target_link_libraries(bench_cluster
  PRIVATE anchor_io anchor_test_paths nlohmann_json::nlohmann_json CLI11::CLI11 anchor_warnings)
anchor_compile_together(bench_cluster)
add_dependencies(bench_cluster anchor)
