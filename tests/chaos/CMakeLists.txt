# The program `chaos` tests real servers under faults. It uses the harness of tests/cluster.
file(GLOB sources CONFIGURE_DEPENDS *.cc)
list(FILTER sources EXCLUDE REGEX "_test\\.cc$")
anchor_find_library(NGHTTP2 libnghttp2)
set(libraries anchor_cluster anchor_relay anchor_proto_etcd PkgConfig::NGHTTP2)
add_executable(chaos ${sources})
target_link_libraries(chaos PRIVATE ${libraries} CLI11::CLI11 anchor_warnings)
target_compile_options(chaos PRIVATE -Og)
anchor_compile_together(chaos)
add_dependencies(chaos anchor slow_disk)

# Unit tests of the checks. They need no servers.
add_executable(tests_chaos
  counts_test.cc etcd_answers_test.cc event_stream_test.cc history_test.cc lock_history_test.cc
  watch_history_test.cc
  chaos_event_stream.cc chaos_history.cc counts.cc etcd_feed.cc etcd_requests.cc grpc_client.cc
  lock_history.cc requests.cc watch_history.cc watch_order.cc watch_writes.cc)
target_link_libraries(tests_chaos PRIVATE ${libraries} GTest::gtest_main anchor_test_options)
anchor_compile_together(tests_chaos)
anchor_discover_tests(tests_chaos chaos.)

anchor_command_test(chaos.short LONG TIMEOUT 400 NEEDS chaos
  COMMAND chaos 0.5 --seed 1 --dir ${PROJECT_BINARY_DIR}/chaos-short)
