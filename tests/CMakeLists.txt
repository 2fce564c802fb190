find_package(GTest REQUIRED)
find_package(rapidcheck REQUIRED)
include(GoogleTest)

add_library(anchor_test_paths STATIC paths.cc)
target_compile_definitions(anchor_test_paths PRIVATE
  ANCHOR_SOURCES="${PROJECT_SOURCE_DIR}" ANCHOR_PROGRAMS="${PROJECT_BINARY_DIR}")
target_link_libraries(anchor_test_paths PRIVATE anchor_warnings)

# Compiling and linking tests takes longer than running them, so they are not optimised.
add_library(anchor_test_options INTERFACE)
target_compile_options(anchor_test_options INTERFACE -O0)
if(NOT ANCHOR_SANITIZE)
  target_compile_options(anchor_test_options INTERFACE -g0)
endif()
target_link_options(anchor_test_options INTERFACE -fuse-ld=gold)
target_link_libraries(anchor_test_options INTERFACE anchor_warnings)

# One test program for each folder of the tree that has tests.
function(anchor_tests name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "FOLDERS;LIBRARIES")
  set(sources)
  foreach(folder ${arg_FOLDERS})
    file(GLOB found CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/*_test.cc)
    list(APPEND sources ${found})
  endforeach()
  add_executable(tests_${name} ${sources})
  target_link_libraries(tests_${name}
    PRIVATE ${arg_LIBRARIES} anchor_test_paths rapidcheck GTest::gtest_main anchor_test_options)
  # Each file has a namespace of its own, so that names do not collide.
  anchor_compile_together(tests_${name})
  gtest_discover_tests(tests_${name} TEST_PREFIX "${name}." DISCOVERY_TIMEOUT 60
    PROPERTIES TIMEOUT 300)
endfunction()

# The core's storage is tested on the simulator's disk.
anchor_tests(core FOLDERS core/base core/raft core/kv core/replica core/discovery core/codec
  core/storage LIBRARIES anchor_sim_lib)
target_sources(tests_core PRIVATE core/raft/raft_generators.cc core/replica/generators.cc)
anchor_tests(sim FOLDERS sim LIBRARIES anchor_sim_lib)
anchor_tests(io FOLDERS io LIBRARIES anchor_io)
anchor_tests(server FOLDERS server LIBRARIES anchor_server anchor_proto_etcd)
anchor_tests(cli FOLDERS cli LIBRARIES anchor_cli)
# Real processes of the program `anchor`, on the loopback.
find_package(yaml-cpp REQUIRED)
anchor_tests(cluster FOLDERS cluster
  LIBRARIES anchor_client_api anchor_cli yaml-cpp)
file(GLOB harness CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/cluster/harness/*.cc)
list(FILTER harness EXCLUDE REGEX "_preload\\.cc$")
target_sources(tests_cluster PRIVATE ${harness} chaos/host.cc)
# Slows down the disk writes of a process that preloads it.
add_library(slow_disk MODULE cluster/harness/slow_disk_preload.cc)
target_link_libraries(slow_disk PRIVATE anchor_warnings)
set_target_properties(slow_disk PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
add_library(slept_clock MODULE cluster/harness/slept_clock_preload.cc)
add_dependencies(tests_cluster anchor anchorctl slow_disk slept_clock)
add_subdirectory(chaos)
# Builds the simulator once more, so no other test runs beside it.
if(NOT ANCHOR_SANITIZE)
  add_test(NAME compilers.agree COMMAND ${CMAKE_SOURCE_DIR}/dev compilers 30)
  set_tests_properties(compilers.agree PROPERTIES TIMEOUT 900 RUN_SERIAL ON)
endif()
add_test(NAME docs.paper COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/paper.sh)
add_test(NAME docs.simulator COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/docs/simulator.sh
  $<TARGET_FILE:anchor-sim>)
add_test(NAME docs.http_api
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/docs/http_api.sh $<TARGET_FILE:anchor>)
add_test(NAME docs.anchorctl
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/docs/http_api.sh $<TARGET_FILE:anchor>
  docs/reference/anchorctl.md $<TARGET_FILE:anchorctl>)
# Uses the fixed ports of the manual, so no other test runs beside it.
add_test(NAME docs.day
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/docs/day.sh ${PROJECT_BINARY_DIR})
set_tests_properties(docs.day PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 120 RUN_SERIAL ON)
add_test(NAME docs.moving_data
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/docs/moving_data.sh ${PROJECT_BINARY_DIR})
set_tests_properties(docs.moving_data PROPERTIES TIMEOUT 400 RUN_SERIAL ON)
add_test(NAME docs.options
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/docs/options.sh ${PROJECT_BINARY_DIR})

# Tests with other programs. Each script takes the directory with anchor's programs.
function(anchor_script_test name script)
  add_test(NAME ${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${PROJECT_BINARY_DIR})
  set_tests_properties(${name} PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 600)
endfunction()
anchor_script_test(docs.links docs/links.sh)
anchor_script_test(docs.tutorial docs/tutorial.sh)
anchor_script_test(monitoring.rules monitoring/rules.sh)
anchor_script_test(monitoring.scrape monitoring/scrape.sh)
anchor_script_test(proxies proxies/run.sh)
anchor_script_test(etcd.etcdctl etcd/etcdctl.sh)
anchor_script_test(etcd.gateway etcd/gateway.sh)
anchor_script_test(etcd.go_clients etcd/go_clients.sh)
anchor_script_test(console.browser console/run.sh)
set_tests_properties(console.browser PROPERTIES RUN_SERIAL ON)
anchor_script_test(package.installed_files package/installed_files.sh)
if(NOT ANCHOR_SANITIZE)
  anchor_script_test(package.lintian package/lintian.sh)
  anchor_script_test(kubernetes kubernetes/run.sh)
  anchor_script_test(client.example client/run.sh)
  set_tests_properties(kubernetes client.example PROPERTIES RUN_SERIAL ON)
endif()

add_test(NAME mutants.fit COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/mutants/run.sh --check)
add_subdirectory(tidy)
add_subdirectory(bench)
add_subdirectory(compat)
