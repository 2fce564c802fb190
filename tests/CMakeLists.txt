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

# `./dev test PATTERN` reads from this file what to build. A line has the name of a test, or the
# prefix of a program's tests, then the targets, then the program's sources.
set(needs_file ${PROJECT_BINARY_DIR}/test_needs.tsv)
file(WRITE ${needs_file} "")
function(anchor_test_needs name targets)
  list(JOIN targets " " targets)
  list(JOIN ARGN "\t" sources)
  file(APPEND ${needs_file} "${name}\t${targets}\t${sources}\n")
endfunction()

# `./dev test` gives ctest two slots for each core. A test takes two, but one of a cluster takes
# one, since it mostly waits. With sanitizers, servers need the whole core.
set(slots_of_cluster_test 1)
if(ANCHOR_SANITIZE)
  set(slots_of_cluster_test 2)
endif()

# Registers the tests of a GoogleTest program. Those that match the filter OTHER_PROGRAMS get the
# label of that name, so that only `./dev test --all` runs them.
function(anchor_discover_tests target prefix)
  cmake_parse_arguments(PARSE_ARGV 2 arg "" "OTHER_PROGRAMS" "")
  set(options TEST_PREFIX ${prefix} DISCOVERY_TIMEOUT 60 PROPERTIES TIMEOUT 300)
  set(slots 2)
  if(target STREQUAL tests_cluster)
    set(slots ${slots_of_cluster_test})
  endif()
  if(arg_OTHER_PROGRAMS)
    gtest_discover_tests(${target} TEST_FILTER -${arg_OTHER_PROGRAMS} ${options}
      PROCESSORS ${slots})
    gtest_discover_tests(${target} TEST_FILTER ${arg_OTHER_PROGRAMS} ${options}
      PROCESSORS 2 LABELS other_programs)
  else()
    gtest_discover_tests(${target} ${options} PROCESSORS ${slots})
  endif()
  get_target_property(sources ${target} SOURCES)
  list(FILTER sources INCLUDE REGEX "_test\\.cc$")
  list(TRANSFORM sources PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/ REGEX "^[^/]")
  anchor_test_needs(${prefix} ${target} ${sources})
endfunction()

# Registers a command as a test that NEEDS these targets. No other test runs beside a SERIAL one.
function(anchor_command_test name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "SERIAL;OTHER_PROGRAMS" "TIMEOUT" "COMMAND;NEEDS")
  if(NOT arg_TIMEOUT)
    set(arg_TIMEOUT 600)
  endif()
  add_test(NAME ${name} COMMAND ${arg_COMMAND})
  set_tests_properties(${name} PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT ${arg_TIMEOUT}
    PROCESSORS 2 RUN_SERIAL ${arg_SERIAL})
  if(arg_OTHER_PROGRAMS)
    set_tests_properties(${name} PROPERTIES LABELS other_programs)
  endif()
  anchor_test_needs(${name} "${arg_NEEDS}")
endfunction()

# One test program for each folder of the tree that has tests.
function(anchor_tests name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "OTHER_PROGRAMS" "FOLDERS;LIBRARIES")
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
  anchor_discover_tests(tests_${name} ${name}. OTHER_PROGRAMS "${arg_OTHER_PROGRAMS}")
endfunction()

# The core's storage is tested on the simulator's disk.
anchor_tests(core FOLDERS core/base core/raft core/kv core/replica core/discovery core/codec
  core/storage LIBRARIES anchor_sim_lib)
target_sources(tests_core PRIVATE core/raft/raft_generators.cc core/replica/generators.cc)
anchor_tests(sim FOLDERS sim LIBRARIES anchor_sim_tools)
# The linker keeps the first copy of an inline function. With the tests' copies, which are not
# optimised, simulations would take twice as long.
foreach(target tests_core tests_sim)
  target_link_options(${target} PRIVATE
    LINKER:--whole-archive,$<TARGET_FILE:anchor_sim_lib>,$<TARGET_FILE:anchor_core>
    LINKER:--no-whole-archive)
  target_link_libraries(${target} PRIVATE anchor_allocator)
endforeach()
# One suite runs on the simulator's disk too.
anchor_tests(io FOLDERS io LIBRARIES anchor_io anchor_sim_lib)
anchor_tests(server FOLDERS server LIBRARIES anchor_server anchor_proto_etcd)
anchor_tests(cli FOLDERS cli LIBRARIES anchor_cli)
# Real processes of the program `anchor`, on the loopback.
find_package(yaml-cpp REQUIRED)
anchor_tests(cluster FOLDERS cluster OTHER_PROGRAMS Browser.*:ForPrometheus.*:*/Disaster.*
  LIBRARIES anchor_client_api anchor_cli yaml-cpp)
file(GLOB harness CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/cluster/harness/*.cc)
list(FILTER harness EXCLUDE REGEX "_preload\\.cc$")
target_sources(tests_cluster PRIVATE ${harness} chaos/host.cc)
# Slows down or fails the file operations of a process that preloads it.
add_library(slow_disk MODULE cluster/harness/slow_disk_preload.cc)
target_link_libraries(slow_disk PRIVATE anchor_warnings)
set_target_properties(slow_disk PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
add_library(slept_clock MODULE cluster/harness/slept_clock_preload.cc)
add_library(stop_after_fork MODULE cluster/harness/stop_after_fork_preload.cc)
add_library(name_server MODULE cluster/harness/name_server_preload.cc)
add_dependencies(tests_cluster anchor anchorctl slow_disk slept_clock stop_after_fork name_server)
add_subdirectory(chaos)
add_subdirectory(crash)

set(here ${CMAKE_CURRENT_SOURCE_DIR})
anchor_command_test(mutants.fit COMMAND ${here}/mutants/run.sh --check)
anchor_command_test(docs.links COMMAND ${here}/docs/links.sh)
anchor_command_test(docs.paper COMMAND ${here}/paper.sh)
anchor_command_test(docs.simulator NEEDS anchor-sim
  COMMAND ${here}/docs/simulator.sh $<TARGET_FILE:anchor-sim>)
anchor_command_test(docs.http_api NEEDS anchor
  COMMAND ${here}/docs/http_api.sh $<TARGET_FILE:anchor>)
anchor_command_test(docs.anchorctl NEEDS anchor anchorctl
  COMMAND ${here}/docs/http_api.sh $<TARGET_FILE:anchor> docs/reference/anchorctl.md
  $<TARGET_FILE:anchorctl>)

# Each of these scripts takes the directory with anchor's programs.
function(anchor_script_test name script)
  anchor_command_test(${name} ${ARGN} NEEDS anchor anchorctl
    COMMAND ${here}/${script} ${PROJECT_BINARY_DIR})
endfunction()
# Uses the fixed ports of the manual.
anchor_script_test(docs.day docs/day.sh SERIAL TIMEOUT 120)
anchor_script_test(docs.options docs/options.sh)
anchor_script_test(docs.tutorial docs/tutorial.sh)

anchor_command_test(docs.undo NEEDS anchor anchorctl
  COMMAND ${here}/docs/http_api.sh $<TARGET_FILE:anchor> docs/operate/undo.md
  $<TARGET_FILE:anchorctl>)
foreach(name backup undo s3_errors faults)
  anchor_command_test(backup.${name} NEEDS anchor anchorctl
    COMMAND ${here}/backup/run.sh ${PROJECT_BINARY_DIR} ${name}_test)
  set_tests_properties(backup.${name} PROPERTIES PROCESSORS ${slots_of_cluster_test})
endforeach()

anchor_script_test(docs.moving_data docs/moving_data.sh OTHER_PROGRAMS SERIAL TIMEOUT 400)
anchor_script_test(monitoring.rules monitoring/rules.sh OTHER_PROGRAMS)
anchor_script_test(monitoring.scrape monitoring/scrape.sh OTHER_PROGRAMS)
anchor_script_test(proxies proxies/run.sh OTHER_PROGRAMS NEEDS slow_disk)
anchor_script_test(etcd.etcdctl etcd/etcdctl.sh OTHER_PROGRAMS)
anchor_script_test(etcd.in_place etcd/in_place.sh OTHER_PROGRAMS)
anchor_script_test(etcd.gateway etcd/gateway.sh OTHER_PROGRAMS)
anchor_script_test(etcd.go_clients etcd/go_clients.sh OTHER_PROGRAMS)
anchor_script_test(console.browser console/run.sh OTHER_PROGRAMS SERIAL
  NEEDS slow_disk anchor-sim)
anchor_script_test(package.installed_files package/installed_files.sh OTHER_PROGRAMS NEEDS all)
if(NOT ANCHOR_SANITIZE)
  anchor_script_test(package.lintian package/lintian.sh OTHER_PROGRAMS NEEDS all)
  anchor_script_test(kubernetes kubernetes/run.sh OTHER_PROGRAMS SERIAL)
  anchor_script_test(client.example client/run.sh OTHER_PROGRAMS SERIAL NEEDS all)
  # Builds the simulator once more, with clang.
  anchor_command_test(compilers.agree OTHER_PROGRAMS SERIAL TIMEOUT 900
    COMMAND ${PROJECT_SOURCE_DIR}/dev compilers 30)
endif()

add_subdirectory(tidy)
add_subdirectory(bench)
add_subdirectory(compat)
