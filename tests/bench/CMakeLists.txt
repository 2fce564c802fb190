# These are not part of a normal build. `./dev bench build` builds them.
find_package(benchmark QUIET)
if(benchmark_FOUND)
  add_executable(bench_history EXCLUDE_FROM_ALL history_bench.cc)
  target_link_libraries(bench_history
    PRIVATE anchor_core benchmark::benchmark_main anchor_warnings anchor_allocator)
  # Google Benchmark's macros use __COUNTER__.
  set_source_files_properties(history_bench.cc PROPERTIES
    COMPILE_OPTIONS $<$<CXX_COMPILER_ID:Clang>:-Wno-c2y-extensions>)
endif()

find_package(CLI11 REQUIRED)
add_executable(bench_watch_load EXCLUDE_FROM_ALL watch_load.cc)
target_link_libraries(bench_watch_load PRIVATE CLI11::CLI11 anchor_warnings)

add_executable(bench_failover EXCLUDE_FROM_ALL failover.cc)
target_link_libraries(bench_failover PRIVATE anchor_cluster anchor_warnings)

add_executable(bench_write_records EXCLUDE_FROM_ALL write_records.cc)
target_link_libraries(bench_write_records PRIVATE anchor_io anchor_warnings)
