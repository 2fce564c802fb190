cmake_minimum_required(VERSION 3.25)

# As a part of another project, anchor is only the client library. Even project() is left out,
# because it would give its version to a parent that has none.
if(NOT CMAKE_SOURCE_DIR STREQUAL CMAKE_CURRENT_SOURCE_DIR)
  add_subdirectory(cli/library)
  return()
endif()

project(anchor VERSION 0.1.0 LANGUAGES C CXX)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE RelWithDebInfo CACHE STRING "build type" FORCE)
endif()
# Release with assertions: ANCHOR_ASSERT is always on, and NDEBUG is never defined.
set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O2 -g1")
set(CMAKE_C_FLAGS_RELWITHDEBINFO "-O2 -g1")

option(ANCHOR_CLIENT_ONLY "build and install only the client library" OFF)
if(ANCHOR_CLIENT_ONLY)
  add_subdirectory(cli/library)
  return()
endif()

set(ANCHOR_SANITIZE "" CACHE STRING "sanitizers to build with: address,undefined or thread")
option(ANCHOR_FUZZ "build the libFuzzer targets (needs clang)" OFF)

find_program(CCACHE ccache)
if(CCACHE)
  set(CMAKE_C_COMPILER_LAUNCHER ${CCACHE})
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CCACHE})
endif()
# Makes the table of imported functions read-only when a program has started.
add_link_options(LINKER:-z,relro,-z,now)
# Makes the object files independent of the checkout's path.
add_compile_options(-ffile-prefix-map=${PROJECT_SOURCE_DIR}=.)

if(ANCHOR_SANITIZE)
  add_compile_options(
    -fsanitize=${ANCHOR_SANITIZE} -fno-sanitize-recover=all -fno-omit-frame-pointer)
  # With more optimisation, instrumented code takes much longer to compile.
  add_compile_options(-O1)
  # The vptr check opens pipes, and reports false errors if no file descriptor is free.
  add_compile_options(-fno-sanitize=vptr)
  add_link_options(-fsanitize=${ANCHOR_SANITIZE})
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    # g++ 12 with sanitizers wrongly reports members of a variant as uninitialised.
    add_compile_options(-Wno-maybe-uninitialized)
  endif()
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # The compiler collects no garbage until it uses 1 GiB.
  add_compile_options(--param=ggc-min-heapsize=1048576)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  # Cap'n Proto 0.9's headers are ambiguous under C++20's rewritten operators; see the header.
  set(compat ${PROJECT_SOURCE_DIR}/proto/clang_compat.h)
  add_compile_options("$<$<COMPILE_LANGUAGE:CXX>:SHELL:-include ${compat}>")
  # libstdc++ 12's stable_sort calls a function that C++17 has deprecated.
  add_compile_options(-Wno-deprecated-declarations)
endif()

# Every anchor target is compiled with these warnings; third-party C is not.
add_library(anchor_warnings INTERFACE)
target_compile_options(anchor_warnings INTERFACE
  $<$<COMPILE_LANGUAGE:CXX>:-Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wno-sign-conversion
  -Wnon-virtual-dtor -Wold-style-cast -Woverloaded-virtual -Werror>)
target_include_directories(anchor_warnings INTERFACE ${PROJECT_SOURCE_DIR})

set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})

find_package(PkgConfig REQUIRED)
pkg_check_modules(CAPNP REQUIRED IMPORTED_TARGET capnp)
pkg_check_modules(CAPNP_RPC REQUIRED IMPORTED_TARGET capnp-rpc kj-async)
pkg_check_modules(UV REQUIRED IMPORTED_TARGET libuv)
find_package(Threads REQUIRED)
find_package(nlohmann_json REQUIRED)

# The server and the simulator allocate with jemalloc. Sanitizers bring their own allocator.
add_library(anchor_allocator INTERFACE)
if(NOT ANCHOR_SANITIZE)
  pkg_check_modules(JEMALLOC REQUIRED IMPORTED_TARGET jemalloc)
  target_link_libraries(anchor_allocator INTERFACE PkgConfig::JEMALLOC)
  target_compile_definitions(anchor_allocator INTERFACE ANCHOR_JEMALLOC)
endif()

# Most of the time to compile a file goes into headers that the whole folder includes. So several
# files are compiled as one, and names in their unnamed namespaces must differ within a target.
option(ANCHOR_UNITY "compile several files of a folder as one" ON)
# A second argument asks for that many batches of equal size.
function(anchor_compile_together target)
  set(size 26)
  if(ARGC GREATER 1)
    get_target_property(files ${target} SOURCES)
    list(LENGTH files count)
    math(EXPR size "(${count} + ${ARGV1} - 1) / ${ARGV1}")
  endif()
  set_target_properties(${target} PROPERTIES
    UNITY_BUILD ${ANCHOR_UNITY} UNITY_BUILD_BATCH_SIZE ${size})
endfunction()

include(CTest)

add_subdirectory(proto)
add_subdirectory(core)
add_subdirectory(sim)
add_subdirectory(io)
add_subdirectory(server)
add_subdirectory(cli)
add_subdirectory(cli/library)
add_subdirectory(server/deploy)
if(BUILD_TESTING)
  add_subdirectory(tests)
endif()
if(ANCHOR_FUZZ)
  add_subdirectory(fuzz)
endif()
