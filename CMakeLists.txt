cmake_minimum_required(VERSION 4.4)

# As a part of another project, anchor is only the client library. Even project() is left out,
# because it would give its version to a parent that has none.
if(NOT CMAKE_SOURCE_DIR STREQUAL CMAKE_CURRENT_SOURCE_DIR)
  add_subdirectory(cli/library)
  return()
endif()

project(anchor VERSION 0.6.0 LANGUAGES C CXX)

set(oldest_GNU 16)
set(oldest_Clang 22)
# The cross compiler for the release's arm64 programs can lag behind.
if(CMAKE_CROSSCOMPILING)
  set(oldest_GNU 15)
endif()
if(CMAKE_CXX_COMPILER_VERSION VERSION_LESS "${oldest_${CMAKE_CXX_COMPILER_ID}}")
  message(FATAL_ERROR "anchor needs GCC ${oldest_GNU} or clang ${oldest_Clang}, but "
    "${CMAKE_CXX_COMPILER} is version ${CMAKE_CXX_COMPILER_VERSION}. Name a newer compiler in the "
    "variables CC and CXX, and delete ${PROJECT_BINARY_DIR}/CMakeCache.txt.")
endif()

set(CMAKE_C_STANDARD 23)
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
# No source imports modules, so a scan for them would only cost time.
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE RelWithDebInfo CACHE STRING "build type" FORCE)
endif()
# Release with assertions: ANCHOR_ASSERT is always on, and NDEBUG is never defined.
set(CMAKE_CXX_FLAGS_RELWITHDEBINFO -O2)
option(ANCHOR_LINE_NUMBERS "give optimised programs line numbers; they take longer to compile" ON)
if(ANCHOR_LINE_NUMBERS)
  string(APPEND CMAKE_CXX_FLAGS_RELWITHDEBINFO " -g1")
endif()
set(CMAKE_C_FLAGS_RELWITHDEBINFO ${CMAKE_CXX_FLAGS_RELWITHDEBINFO})

option(ANCHOR_CLIENT_ONLY "build and install only the client library" OFF)
if(ANCHOR_CLIENT_ONLY)
  add_subdirectory(cli/library)
  return()
endif()

# CMakePresets.json has the usual combinations of these options (docs/internals/building.md).
option(ANCHOR_WERROR "make the compiler's warnings errors" OFF)
option(ANCHOR_HARDEN "harden optimised builds as Debian does" ON)
option(ANCHOR_STATIC "link all libraries into the programs; see server/deploy/release" OFF)
option(ANCHOR_FUZZ "build the libFuzzer targets (needs clang)" OFF)
option(ANCHOR_TEST_OTHER_PROGRAMS "add the tests that need etcd, proxies or a browser" OFF)
option(ANCHOR_UNITY "compile several files of a target as one batch" ON)
option(ANCHOR_PRECOMPILE "precompile the slowest headers, and do not use ccache" OFF)
set(ANCHOR_BATCH_FILES "" CACHE STRING "maximum files in a batch; empty: by cores and memory")
set(ANCHOR_OPTIMISED "" CACHE STRING "targets that get -O1 in an unoptimised build")
set(ANCHOR_SANITIZE "" CACHE STRING "sanitizers to build with: address,undefined or thread")

# Ninja starts no more compilers and linkers than fit into the memory.
execute_process(COMMAND ${PROJECT_SOURCE_DIR}/.dev/jobs.sh
  OUTPUT_VARIABLE jobs OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
set_property(GLOBAL PROPERTY JOB_POOLS memory=${jobs})
set(CMAKE_JOB_POOL_COMPILE memory)
set(CMAKE_JOB_POOL_LINK memory)
set(batch_files ${ANCHOR_BATCH_FILES})
if(NOT batch_files)
  execute_process(COMMAND ${PROJECT_SOURCE_DIR}/.dev/jobs.sh --batch-files
    OUTPUT_VARIABLE batch_files OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
endif()

# The compiler runs faster with huge pages. The C library's option covers what it gets from malloc.
set(launcher env GLIBC_TUNABLES=glibc.malloc.hugetlb=1)
set(huge_pages ${PROJECT_BINARY_DIR}/huge_pages.so)
# LD_PRELOAD cannot name a path with a space or a colon.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND NOT CMAKE_CROSSCOMPILING
    AND NOT huge_pages MATCHES "[ :]")
  execute_process(RESULT_VARIABLE failed ERROR_QUIET COMMAND
    ${CMAKE_C_COMPILER} -shared -fPIC -o ${huge_pages} ${PROJECT_SOURCE_DIR}/.dev/huge_pages.c)
  if(NOT failed)
    list(APPEND launcher LD_PRELOAD=${huge_pages})
  endif()
endif()
find_program(CCACHE ccache)
if(CCACHE AND NOT ANCHOR_PRECOMPILE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  # With the base directory, all clones on a machine share ccache's results.
  list(APPEND launcher CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} ${CCACHE})
endif()
set(CMAKE_C_COMPILER_LAUNCHER ${launcher} ${CMAKE_C_COMPILER_LAUNCHER})
set(CMAKE_CXX_COMPILER_LAUNCHER ${launcher} ${CMAKE_CXX_COMPILER_LAUNCHER})
# The options of Debian 13's dpkg-buildflags with hardening=+all. Its compilers add PIE themselves.
if(ANCHOR_HARDEN AND NOT CMAKE_BUILD_TYPE STREQUAL Debug AND NOT ANCHOR_SANITIZE)
  add_compile_options(-fstack-protector-strong -fstack-clash-protection)
  if(CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
    add_compile_options(-fcf-protection)
  elseif(CMAKE_SYSTEM_PROCESSOR STREQUAL aarch64)
    add_compile_options(-mbranch-protection=standard)
  endif()
  # Some compilers define a level of their own.
  add_compile_options("SHELL:-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2")
  add_link_options(LINKER:-z,relro,-z,now)
endif()
include(cli/library/steady_waits.cmake)
add_compile_definitions(${anchor_steady_waits})
# Makes the object files independent of the checkout's path.
add_compile_options(-ffile-prefix-map=${PROJECT_SOURCE_DIR}=.)

if(ANCHOR_SANITIZE)
  add_compile_options(
    -fsanitize=${ANCHOR_SANITIZE} -fno-sanitize-recover=all -fno-omit-frame-pointer)
  # The vptr check opens pipes, and reports false errors if no file descriptor is free.
  add_compile_options(-fno-sanitize=vptr)
  add_link_options(-fsanitize=${ANCHOR_SANITIZE})
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # The compiler collects no garbage until it uses 1 GiB.
  add_compile_options(--param=ggc-min-heapsize=1048576)
  # g++ wrongly reports members of a variant as uninitialised. Which ones depends on the batches,
  # and so on the machine.
  add_compile_options(-Wno-maybe-uninitialized)
endif()
# The GCC whose standard library the programs use.
set(ANCHOR_GCC ${CMAKE_CXX_COMPILER})
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  # clang would take the system's GCC, which may be too old.
  set(ANCHOR_GCC g++)
  execute_process(COMMAND g++ -dumpfullversion
    OUTPUT_VARIABLE gcc_version OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  if(gcc_version VERSION_LESS oldest_GNU)
    message(FATAL_ERROR "clang needs the standard library of GCC ${oldest_GNU}, but g++ is version "
      "${gcc_version}. Put the folder with a newer g++ first in PATH.")
  endif()
  execute_process(COMMAND g++ -print-libgcc-file-name
    OUTPUT_VARIABLE libgcc OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  cmake_path(GET libgcc PARENT_PATH gcc)
  cmake_path(NORMAL_PATH gcc)
  add_compile_options(--gcc-install-dir=${gcc})
  add_link_options(--gcc-install-dir=${gcc})
endif()
add_compile_options(
  "$<$<COMPILE_LANGUAGE:CXX>:SHELL:-include ${PROJECT_SOURCE_DIR}/proto/capnp_compat.h>")

# Every anchor target is compiled with these warnings; third-party C is not.
add_library(anchor_warnings INTERFACE)
target_compile_options(anchor_warnings INTERFACE
  $<$<COMPILE_LANGUAGE:CXX>:-Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wno-sign-conversion
  -Wnon-virtual-dtor -Wold-style-cast -Woverloaded-virtual $<$<BOOL:${ANCHOR_WERROR}>:-Werror>>)
target_include_directories(anchor_warnings INTERFACE ${PROJECT_SOURCE_DIR})

set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})

find_package(PkgConfig REQUIRED)

# Defines the target PkgConfig::NAME for these modules of pkg-config. ANCHOR_STATIC changes only
# what is linked, so that a build compiles nothing again.
function(anchor_find_library name)
  pkg_check_modules(${name} REQUIRED IMPORTED_TARGET ${ARGN})
  if(ANCHOR_STATIC)
    set_target_properties(PkgConfig::${name} PROPERTIES
      INTERFACE_LINK_LIBRARIES "${${name}_STATIC_LDFLAGS}")
  endif()
endfunction()

# Defines the target Plain::NAME for a library whose makers supply no file for pkg-config.
function(anchor_find_plain_library name header)
  find_library(${name}_LIBRARY ${name} REQUIRED)
  find_path(${name}_HEADERS ${header} REQUIRED)
  add_library(Plain::${name} INTERFACE IMPORTED)
  target_include_directories(Plain::${name} INTERFACE ${${name}_HEADERS})
  if(ANCHOR_STATIC)
    target_link_libraries(Plain::${name} INTERFACE ${name})
  else()
    target_link_libraries(Plain::${name} INTERFACE ${${name}_LIBRARY})
  endif()
endfunction()

anchor_find_library(CAPNP capnp)
anchor_find_library(CAPNP_RPC capnp-rpc kj-async)
anchor_find_library(ZSTD libzstd)
anchor_find_library(UV libuv)
anchor_find_library(OPENSSL libssl>=3 libcrypto)
find_package(Threads REQUIRED)
find_package(nlohmann_json REQUIRED)

# Debian has toml++ as a library, and others have only its headers.
add_library(anchor_toml INTERFACE)
pkg_check_modules(TOML_LIBRARY QUIET tomlplusplus)
if(TOML_LIBRARY_FOUND)
  anchor_find_library(TOML tomlplusplus)
  target_link_libraries(anchor_toml INTERFACE PkgConfig::TOML)
else()
  find_package(tomlplusplus REQUIRED)
  target_link_libraries(anchor_toml INTERFACE tomlplusplus::tomlplusplus)
endif()

# The server and the simulator allocate with jemalloc. Sanitizers bring their own allocator.
add_library(anchor_allocator INTERFACE)
if(NOT ANCHOR_SANITIZE)
  anchor_find_library(JEMALLOC jemalloc)
  target_link_libraries(anchor_allocator INTERFACE PkgConfig::JEMALLOC)
  target_compile_definitions(anchor_allocator INTERFACE ANCHOR_JEMALLOC)
endif()

# Most of the time to compile a file goes into headers and templates that other files use too. So
# several files are compiled as one batch, and names in their unnamed namespaces must differ within
# a target. The files with a line that matches APART get batches of their own.
function(anchor_compile_together target)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" APART "")
  get_target_property(files ${target} SOURCES)
  set(groups)
  foreach(file ${files})
    cmake_path(ABSOLUTE_PATH file)
    set(group batch)
    if(ANCHOR_BATCH_FILES)
      # Each folder has its own batches, so that a new file changes no other folder's.
      cmake_path(RELATIVE_PATH file BASE_DIRECTORY ${PROJECT_SOURCE_DIR} OUTPUT_VARIABLE group)
      cmake_path(GET group PARENT_PATH group)
      string(MAKE_C_IDENTIFIER ${group} group)
    elseif(arg_APART)
      file(STRINGS ${file} lines REGEX ${arg_APART} LIMIT_COUNT 1)
      if(lines)
        set(group apart)
      endif()
    endif()
    list(APPEND groups ${group})
    list(APPEND files_of_${group} ${file})
  endforeach()
  list(REMOVE_DUPLICATES groups)
  foreach(group ${groups})
    list(LENGTH files_of_${group} count)
    math(EXPR batches "(${count} + ${batch_files} - 1) / ${batch_files}")
    set(earlier 0)
    foreach(file ${files_of_${group}})
      math(EXPR batch "${earlier} * ${batches} / ${count}")
      math(EXPR earlier "${earlier} + 1")
      set_source_files_properties(${file} PROPERTIES UNITY_GROUP ${group}_${batch})
    endforeach()
  endforeach()
  set_target_properties(${target} PROPERTIES UNITY_BUILD ${ANCHOR_UNITY} UNITY_BUILD_MODE GROUP)
endfunction()

# For code that takes little of its program's time. -O1 compiles faster than -O2.
function(anchor_optimise_less target)
  if(NOT CMAKE_BUILD_TYPE STREQUAL Debug)
    target_compile_options(${target} PRIVATE -O1)
  endif()
endfunction()

include(CTest)

if(ANCHOR_STATIC)
  add_library(anchor_static_libc OBJECT server/deploy/release/static_libc.c)
  link_libraries($<TARGET_OBJECTS:anchor_static_libc>)
  add_link_options(-static-pie)
endif()

add_subdirectory(proto)
# Ninja compiles in this order. With the slowest first, no core is idle for long at the end.
add_subdirectory(server)
add_subdirectory(core)
add_subdirectory(io)
add_subdirectory(cli)
add_subdirectory(sim)
add_subdirectory(cli/library)
add_subdirectory(server/deploy)
foreach(target ${ANCHOR_OPTIMISED})
  target_compile_options(${target} PRIVATE -O1)
endforeach()
if(BUILD_TESTING)
  add_subdirectory(tests)
endif()
if(ANCHOR_FUZZ)
  add_subdirectory(fuzz)
endif()

# Each of these headers takes seconds to compile, which many small batches would repeat.
if(ANCHOR_PRECOMPILE)
  function(anchor_precompile targets)
    foreach(target ${targets})
      if(TARGET ${target})
        target_precompile_headers(${target} PRIVATE ${ARGN})
      endif()
    endforeach()
  endfunction()
  anchor_precompile("tests_core;tests_sim;tests_io;tests_server;tests_cli" <gtest/gtest.h>)
  anchor_precompile("anchor_core;anchor_sim_lib;anchor_io;tests_core;tests_sim;tests_io"
    core/replica/replica.h)
  anchor_precompile("anchor_server;tests_server"
    server/node/node.h server/requests/request_parts.h)
  anchor_precompile("anchor_cli;tests_cli"
    cli/verbs/verbs.h cli/http/answer.h core/kv/store/store.h)
  anchor_precompile(tests_cluster <gtest/gtest.h> tests/cluster/harness/test_cluster.h)
endif()
