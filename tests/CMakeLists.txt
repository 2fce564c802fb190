find_package(GTest REQUIRED)
find_package(rapidcheck REQUIRED)
# Its templates use std::aligned_storage, which clang reports where they are instantiated.
target_compile_options(rapidcheck INTERFACE
  $<$<CXX_COMPILER_ID:Clang>:-Wno-deprecated-declarations>)
include(CheckLinkerFlag)
include(GoogleTest)

# Fortified headers need optimisation, and define functions that some tests replace. The rest of the
# hardening would only take time to compile.
get_directory_property(options COMPILE_OPTIONS)
list(TRANSFORM options REPLACE " -D_FORTIFY_SOURCE=2" "")
list(FILTER options EXCLUDE REGEX "^-fstack-")
set_directory_properties(PROPERTIES COMPILE_OPTIONS "${options}")

# What `./dev test` builds without --all or a pattern.
add_custom_target(test_programs)

add_library(anchor_test_paths STATIC paths.cc)
target_compile_definitions(anchor_test_paths PRIVATE
  ANCHOR_SOURCES="${PROJECT_SOURCE_DIR}" ANCHOR_PROGRAMS="${PROJECT_BINARY_DIR}")
target_link_libraries(anchor_test_paths PRIVATE anchor_warnings)

# Compiling and linking tests takes longer than running them, so they are not optimised.
add_library(anchor_test_options INTERFACE)
target_compile_options(anchor_test_options INTERFACE -O0)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  # Otherwise std::move and std::forward become a function for each type.
  target_compile_options(anchor_test_options INTERFACE -ffold-simple-inlines)
endif()
if(ANCHOR_SANITIZE)
  target_compile_definitions(anchor_test_options INTERFACE ANCHOR_SANITIZED)
elseif(NOT CMAKE_BUILD_TYPE STREQUAL Debug)
  target_compile_options(anchor_test_options INTERFACE -g0)
endif()
check_linker_flag(CXX -fuse-ld=gold has_gold)
if(has_gold AND NOT CMAKE_EXE_LINKER_FLAGS MATCHES -fuse-ld AND NOT ANCHOR_STATIC)
  target_link_options(anchor_test_options INTERFACE -fuse-ld=gold)
endif()
target_link_libraries(anchor_test_options INTERFACE anchor_warnings)

add_library(anchor_test_main STATIC main.cc)
target_link_libraries(anchor_test_main PUBLIC GTest::gtest PRIVATE anchor_test_options)

# A library for LD_PRELOAD. It has no sanitizer: it runs below the sanitizer's own wrappers of the C
# library, and also in programs without one.
function(anchor_preloaded_library name)
  add_library(${name} MODULE ${ARGN})
  target_compile_options(${name} PRIVATE -fno-sanitize=all)
  target_link_options(${name} PRIVATE -fno-sanitize=all)
endfunction()

# `./dev test PATTERN` reads from this file what to build. A line has the name of a test, or the
# prefix of a program's tests, then the targets, then the program's sources.
file(WRITE ${PROJECT_BINARY_DIR}/test_needs.tsv "")
function(anchor_test_needs name targets)
  list(JOIN targets " " targets)
  list(JOIN ARGN "\t" sources)
  file(APPEND ${PROJECT_BINARY_DIR}/test_needs.tsv "${name}\t${targets}\t${sources}\n")
endfunction()

# `./dev test` gives ctest two slots for each core. A test takes two, but one of a cluster takes
# one, since it mostly waits. With sanitizers, servers need the whole core.
set(slots_of_cluster_test 1)
if(ANCHOR_SANITIZE)
  set(slots_of_cluster_test 2)
endif()

# Sets `variable` to the seconds after which a test counts as hung, and fails.
function(anchor_test_timeout variable seconds)
  if(ANCHOR_SANITIZE OR CMAKE_BUILD_TYPE STREQUAL Debug)
    math(EXPR seconds "4 * ${seconds}")
  endif()
  set(${variable} ${seconds} PARENT_SCOPE)
endfunction()

# Registers the tests of a GoogleTest program. Those that match the filters OTHER_PROGRAMS and LONG
# get labels of these names, which leave them to `./dev test --all`. No other test runs beside
# those that match SERIAL.
function(anchor_discover_tests target prefix)
  cmake_parse_arguments(PARSE_ARGV 2 arg "" "OTHER_PROGRAMS;LONG;SERIAL" "")
  set(slots 2)
  if(target STREQUAL tests_cluster)
    set(slots ${slots_of_cluster_test})
  endif()
  anchor_test_timeout(timeout 300)
  set(options TEST_PREFIX ${prefix} DISCOVERY_TIMEOUT 60
    PROPERTIES TIMEOUT ${timeout} PROCESSORS ${slots})
  gtest_discover_tests(${target} ${options}
    TEST_FILTER *-${arg_OTHER_PROGRAMS}:${arg_LONG}:${arg_SERIAL})
  if(arg_SERIAL)
    gtest_discover_tests(${target} TEST_FILTER ${arg_SERIAL}-${arg_LONG} ${options} RUN_SERIAL ON)
  endif()
  if(arg_LONG AND ANCHOR_TEST_OTHER_PROGRAMS)
    gtest_discover_tests(${target} TEST_FILTER ${arg_LONG} ${options} LABELS long)
  endif()
  if(arg_OTHER_PROGRAMS AND ANCHOR_TEST_OTHER_PROGRAMS)
    gtest_discover_tests(${target} TEST_FILTER ${arg_OTHER_PROGRAMS} ${options}
      LABELS other_programs)
  endif()
  get_target_property(sources ${target} SOURCES)
  list(FILTER sources INCLUDE REGEX "_test\\.cc$")
  list(TRANSFORM sources PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/ REGEX "^[^/]")
  anchor_test_needs(${prefix} ${target} ${sources})
  add_dependencies(test_programs ${target})
endfunction()

# Registers a command as a test that NEEDS these targets. No other test runs beside a SERIAL one.
# One that WAITS takes the slots of a cluster's test. One for the RELEASE_ONLY is skipped with
# sanitizers. OTHER_PROGRAMS and LONG leave a test to `./dev test --all`. A command skips by
# printing "skipped: REASON" and exiting with 77.
function(anchor_command_test name)
  cmake_parse_arguments(PARSE_ARGV 1 arg
    "SERIAL;WAITS;OTHER_PROGRAMS;LONG;RELEASE_ONLY" "TIMEOUT" "COMMAND;NEEDS")
  if((arg_OTHER_PROGRAMS OR arg_LONG) AND NOT ANCHOR_TEST_OTHER_PROGRAMS)
    return()
  endif()
  if(NOT arg_TIMEOUT)
    set(arg_TIMEOUT 600)
  endif()
  anchor_test_timeout(timeout ${arg_TIMEOUT})
  set(slots 2)
  if(arg_WAITS)
    set(slots ${slots_of_cluster_test})
  endif()
  if(arg_RELEASE_ONLY AND ANCHOR_SANITIZE)
    set(arg_COMMAND sh -c "echo skipped: programs with sanitizers are not shipped && exit 77")
  endif()
  add_test(NAME ${name} COMMAND ${arg_COMMAND})
  # The cost starts these long tests first, so that the many short ones fill the other slots.
  set_tests_properties(${name} PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT ${timeout}
    PROCESSORS ${slots} RUN_SERIAL ${arg_SERIAL} COST 100)
  if(arg_OTHER_PROGRAMS)
    set_tests_properties(${name} PROPERTIES LABELS other_programs)
  elseif(arg_LONG)
    set_tests_properties(${name} PROPERTIES LABELS long)
  elseif(arg_NEEDS)
    add_dependencies(test_programs ${arg_NEEDS})
  endif()
  anchor_test_needs(${name} "${arg_NEEDS}")
endfunction()

# One test program for each folder of the tree that has tests.
function(anchor_tests name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "OTHER_PROGRAMS;LONG;SERIAL;APART"
    "FOLDERS;SOURCES;LIBRARIES")
  set(sources ${arg_SOURCES})
  foreach(folder ${arg_FOLDERS})
    file(GLOB found CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/*_test.cc)
    list(APPEND sources ${found})
  endforeach()
  add_executable(tests_${name} ${sources})
  target_link_libraries(tests_${name}
    PRIVATE ${arg_LIBRARIES} anchor_test_paths rapidcheck anchor_test_main anchor_test_options)
  # The linker keeps the first copy of an inline function. With the tests' copies, which are not
  # optimised, simulations and JSON would take twice as long.
  set(archives ${arg_LIBRARIES} anchor_core)
  list(FILTER archives INCLUDE REGEX "^anchor_(core|sim_lib|io|server|cli)$")
  list(TRANSFORM archives REPLACE ".+" "$<TARGET_FILE:\\0>")
  list(JOIN archives , archives)
  target_link_options(tests_${name} PRIVATE LINKER:--whole-archive,${archives},--no-whole-archive)
  # Each file has a namespace of its own, so that names do not collide.
  anchor_compile_together(tests_${name} APART "${arg_APART}")
  anchor_discover_tests(tests_${name} ${name}.
    OTHER_PROGRAMS "${arg_OTHER_PROGRAMS}" LONG "${arg_LONG}" SERIAL "${arg_SERIAL}")
endfunction()

# The core's storage is tested on the simulator's disk. rapidcheck's templates are as many as all
# others, and only the property tests need them.
anchor_tests(core FOLDERS core/base core/raft core/kv core/replica core/discovery core/codec
  core/storage core/repair core/start
  SOURCES core/raft/raft_generators.cc core/replica/generators.cc
  APART "rc::|RC_" LIBRARIES anchor_sim_lib)
anchor_tests(sim FOLDERS sim LIBRARIES anchor_sim_tools anchor_sim_lib)
target_link_libraries(tests_core PRIVATE anchor_allocator)
target_link_libraries(tests_sim PRIVATE anchor_allocator)
# One suite runs on the simulator's disk too.
anchor_tests(io FOLDERS io LIBRARIES anchor_io anchor_sim_lib)
anchor_tests(server FOLDERS server LIBRARIES anchor_server anchor_io anchor_proto_etcd)
anchor_tests(cli FOLDERS cli LIBRARIES anchor_cli anchor_io)
# With sanitizers, a program's start and its search for leaks take longer than most of its tests.
if(ANCHOR_SANITIZE MATCHES address)
  foreach(name core io server cli)
    anchor_command_test(whole.${name} LONG NEEDS tests_${name}
      COMMAND tests_${name} --gtest_brief=1)
  endforeach()
endif()
# Real processes of the program `anchor`, on the loopback.
set(launching connection http_client process slow_disk test_certificates test_clock test_cluster
  test_node)
list(TRANSFORM launching PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/cluster/harness/)
list(TRANSFORM launching APPEND .cc)
add_library(anchor_cluster STATIC ${launching})
target_link_libraries(anchor_cluster
  PUBLIC anchor_io anchor_test_paths nlohmann_json::nlohmann_json PRIVATE anchor_warnings)
target_compile_options(anchor_cluster PRIVATE -Og)
anchor_compile_together(anchor_cluster)
# The same for scripts.
find_package(CLI11 REQUIRED)
add_executable(launcher cluster/harness/launcher.cc)
target_link_libraries(launcher PRIVATE anchor_cluster CLI11::CLI11 anchor_test_options)
add_dependencies(launcher anchor anchorctl slow_disk)
# The rest of the harness needs GoogleTest.
anchor_find_library(YAML_CPP yaml-cpp)
file(GLOB harness CONFIGURE_DEPENDS cluster/harness/*.cc)
list(FILTER harness EXCLUDE REGEX "(_preload|/launcher)\\.cc$")
list(REMOVE_ITEM harness ${launching})
add_library(anchor_harness STATIC ${harness})
target_link_libraries(anchor_harness
  PUBLIC anchor_cluster anchor_relay GTest::gtest PkgConfig::YAML_CPP PRIVATE anchor_test_options)
anchor_compile_together(anchor_harness)
anchor_tests(cluster FOLDERS cluster OTHER_PROGRAMS Browser.*:ForPrometheus.*:*/Disaster.*
  SERIAL *Alone.*
  LONG DamagedDirectories.*:LostPower.Wa*
  LIBRARIES anchor_client_api anchor_cli anchor_io anchor_harness)
foreach(name slow_disk test_clock slept_clock stop_after_fork name_server crashing_put)
  anchor_preloaded_library(${name} cluster/harness/${name}_preload.cc)
endforeach()
target_link_libraries(slow_disk PRIVATE anchor_warnings)
target_link_libraries(test_clock PRIVATE anchor_warnings)
add_dependencies(anchor_cluster test_clock)
set_target_properties(slow_disk PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
add_dependencies(tests_cluster anchor anchorctl slow_disk slept_clock stop_after_fork name_server
  crashing_put)
add_subdirectory(relay)
add_subdirectory(chaos)
add_subdirectory(crash)

set(here ${CMAKE_CURRENT_SOURCE_DIR})
anchor_command_test(mutants.fit COMMAND ${here}/mutants/run.sh --check)
set(unittest env --chdir=${here}/dev python3 -B -m unittest --verbose)
anchor_command_test(dev.scripts WAITS
  COMMAND ${unittest} check_test jobs_test progress_test results_test selection_test sim_test
    steps_test tool_versions_test without_apt_test)
anchor_command_test(dev.clang_tidy OTHER_PROGRAMS COMMAND ${unittest} clang_tidy_test)
anchor_command_test(docs.links COMMAND ${here}/docs/links.sh)
anchor_command_test(docs.site OTHER_PROGRAMS COMMAND ${unittest} site_test)
anchor_command_test(docs.paper COMMAND ${here}/paper.sh)
anchor_command_test(docs.simulator NEEDS anchor-sim
  COMMAND ${here}/docs/simulator.sh $<TARGET_FILE:anchor-sim>)
anchor_command_test(docs.simulator_long LONG NEEDS anchor-sim
  COMMAND ${here}/docs/simulator.sh $<TARGET_FILE:anchor-sim> --long)

# Each of these scripts takes the directory with anchor's programs, and then the ARGUMENT.
function(anchor_script_test name script)
  cmake_parse_arguments(PARSE_ARGV 2 script "" ARGUMENT "")
  anchor_command_test(${name} ${script_UNPARSED_ARGUMENTS} NEEDS anchor anchorctl launcher
    COMMAND ${here}/${script} ${PROJECT_BINARY_DIR} ${script_ARGUMENT})
endfunction()
anchor_script_test(cluster.ipv6 cluster/ipv6.sh WAITS NEEDS tests_cluster)
anchor_script_test(cluster.sharing cluster/sharing.sh WAITS)
foreach(case to_leader from_leader two_voters voter_down everywhere)
  anchor_script_test(cluster.wrong_mtu.${case} cluster/wrong_mtu.sh WAITS ARGUMENT ${case})
endforeach()
anchor_script_test(docs.day docs/day_test.sh WAITS)
anchor_script_test(docs.options docs/options.sh)
anchor_script_test(docs.tutorial docs/tutorial.sh)
anchor_script_test(docs.http_api docs/http_api.sh)
anchor_script_test(docs.anchorctl docs/http_api.sh ARGUMENT docs/reference/anchorctl.md)
anchor_script_test(docs.http_api_cases docs/http_api.sh ARGUMENT tests/docs/http_api_cases.md)
anchor_script_test(docs.anchorctl_cases docs/http_api.sh ARGUMENT tests/docs/anchorctl_cases.md)
anchor_script_test(docs.sharing docs/http_api.sh ARGUMENT docs/operate/sharing.md)
anchor_script_test(docs.standby docs/standby.sh WAITS)
anchor_script_test(docs.undo docs/http_api.sh ARGUMENT docs/operate/undo.md)
foreach(name backup results trust bucket two_agents compression undo s3_errors credentials faults)
  anchor_script_test(backup.${name} backup/run.sh WAITS ARGUMENT ${name}_test)
endforeach()
foreach(name sync folder mirror run edit wrapper identity)
  anchor_script_test(config.${name} config/run.sh WAITS ARGUMENT ${name}_test)
endforeach()
foreach(name identity complete reach secrets text)
  anchor_script_test(rules.${name} rules/run.sh WAITS ARGUMENT ${name}_test)
endforeach()
anchor_script_test(backup.slow_snapshot backup/run.sh WAITS LONG ARGUMENT slow_snapshot_test)
anchor_command_test(incidents WAITS LONG NEEDS anchor anchorctl launcher relay
  COMMAND python3 -B ${here}/incidents/trial.py ${PROJECT_BINARY_DIR} --seed 1 --busy-machine
    --kinds standstill killed full_disk wrong_clock)

anchor_script_test(docs.moving_data docs/moving_data.sh OTHER_PROGRAMS TIMEOUT 400)
anchor_script_test(docs.configuration docs/http_api.sh OTHER_PROGRAMS WAITS
  ARGUMENT docs/use/configuration.md)
anchor_script_test(docs.recipes docs/recipes.sh OTHER_PROGRAMS WAITS)
anchor_script_test(monitoring.rules monitoring/rules.sh OTHER_PROGRAMS)
anchor_script_test(monitoring.scrape monitoring/scrape.sh OTHER_PROGRAMS)
anchor_script_test(proxies proxies/run.sh OTHER_PROGRAMS)
anchor_script_test(etcd.etcdctl etcd/etcdctl.sh OTHER_PROGRAMS)
anchor_script_test(etcd.in_place etcd/in_place.sh OTHER_PROGRAMS WAITS)
anchor_script_test(etcd.deployers etcd/deployers.sh OTHER_PROGRAMS WAITS)
anchor_script_test(etcd.takeover etcd/takeover.sh OTHER_PROGRAMS WAITS)
anchor_script_test(etcd.restores etcd/restores.sh OTHER_PROGRAMS WAITS)
anchor_script_test(etcd.tls etcd/tls.sh OTHER_PROGRAMS WAITS)
anchor_script_test(etcd.gateway etcd/gateway.sh OTHER_PROGRAMS WAITS)
anchor_script_test(etcd.go_clients etcd/go_clients.sh OTHER_PROGRAMS)
anchor_script_test(etcd.fleet etcd/go_clients.sh OTHER_PROGRAMS SERIAL ARGUMENT --only-fleet)
anchor_script_test(console.browser console/run.sh OTHER_PROGRAMS NEEDS anchor-sim)
anchor_script_test(package.installed_files package/installed_files.sh OTHER_PROGRAMS NEEDS all)
anchor_script_test(package.lintian package/lintian.sh OTHER_PROGRAMS RELEASE_ONLY NEEDS all)
anchor_script_test(kubernetes kubernetes/run.sh OTHER_PROGRAMS RELEASE_ONLY)
anchor_script_test(client.example client/run.sh OTHER_PROGRAMS RELEASE_ONLY NEEDS all)

add_subdirectory(tidy)
add_subdirectory(bench)
add_subdirectory(compat)
