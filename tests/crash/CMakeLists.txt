# Records the disk operations and the sent bytes of a server that preloads it.
anchor_preloaded_library(crash_recorder process_recorder.cc recorder_preload.cc)
target_link_libraries(crash_recorder PRIVATE anchor_warnings)
set_target_properties(crash_recorder PROPERTIES
  LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)

# Builds the images of a recording and checks them.
add_library(crash_images STATIC
  crash_report.cc damaged_commit.cc disk_model.cc image_checker.cc peer_traffic.cc power_losses.cc
  recording.cc recording_coverage.cc recovered_image.cc sent_promises.cc sync_removal.cc)
target_link_libraries(crash_images PUBLIC anchor_io PRIVATE anchor_warnings)
target_compile_options(crash_images PRIVATE -Og)
anchor_compile_together(crash_images)

# The program `crash` runs its servers with the harness of tests/cluster.
add_executable(crash main.cc crash_clients.cc crash_scenario.cc)
target_link_libraries(crash PRIVATE crash_images anchor_cluster CLI11::CLI11 anchor_warnings)
target_compile_options(crash PRIVATE -Og)
anchor_compile_together(crash)
add_dependencies(crash anchor crash_recorder)

# Unit tests of the disk's model and of the checks. They need no servers.
add_executable(tests_crash disk_model_test.cc sent_promises_test.cc)
target_link_libraries(tests_crash PRIVATE crash_images GTest::gtest_main anchor_test_options)
anchor_compile_together(tests_crash)
anchor_discover_tests(tests_crash crash.)

anchor_command_test(crash.short TIMEOUT 400 NEEDS crash
  COMMAND crash --seed 1 --power-losses 24 --must-catch "O_DSYNC raft.wal")
# Each image is recovered in a forked process, which starts the thread of raft.wal. ThreadSanitizer
# would end that process, because its parent has a second thread: the one of the test's clock.
set_tests_properties(crash.short PROPERTIES
  ENVIRONMENT_MODIFICATION "TSAN_OPTIONS=string_append::die_after_fork=0")
