# Tests a released server and this one in one cluster. Only `./dev check compat` builds it.
add_executable(compat EXCLUDE_FROM_ALL compat.cc)
target_link_libraries(compat PRIVATE anchor_harness anchor_test_options)
add_dependencies(compat anchor anchorctl slow_disk)
