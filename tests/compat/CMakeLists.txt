# Tests a released server and this one in one cluster. Only `./dev compat` builds it.
set(harness ${PROJECT_SOURCE_DIR}/tests/cluster/harness)
add_executable(compat EXCLUDE_FROM_ALL compat.cc
  ${harness}/steady_clients.cc ${harness}/test_users.cc
  ${harness}/test_cluster.cc ${harness}/connection.cc ${harness}/data_sample.cc
  ${harness}/http_client.cc ${harness}/test_node.cc ${harness}/process.cc ${harness}/slow_disk.cc)
target_link_libraries(compat
  PRIVATE anchor_io anchor_test_paths nlohmann_json::nlohmann_json GTest::gtest_main
  anchor_warnings)
anchor_compile_together(compat)
add_dependencies(compat anchor slow_disk)
