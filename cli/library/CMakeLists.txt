# The library anchor::client (docs/use/client-library.md). Other projects read this file too, so it
# sets properties only on its own targets.
get_filename_component(root ../.. ABSOLUTE)

if(NOT TARGET CURL::libcurl)
  find_package(CURL 7.88 REQUIRED)
endif()
if(NOT TARGET nlohmann_json::nlohmann_json)
  find_package(nlohmann_json 3.11 REQUIRED)
endif()
find_package(Threads REQUIRED)
include(steady_waits.cmake)

# The typed interface. Tests link it with anchor_cli, which has the shared sources too.
add_library(anchor_client_api OBJECT
  conversions.cc create.cc keys.cc leases.cc locks.cc transactions.cc views.cc watches.cc)

# Each folder declares a target with what it shares. The targets carry sources and not objects, so
# that the library is one position-independent archive, and the programs keep their own options.
function(anchor_client_part target)
  list(TRANSFORM ARGN PREPEND ${CMAKE_CURRENT_LIST_DIR}/)
  add_library(${target} INTERFACE)
  target_sources(${target} INTERFACE ${ARGN})
  target_link_libraries(anchor_client PRIVATE $<BUILD_INTERFACE:${target}>)
endfunction()

add_library(anchor_client STATIC $<TARGET_OBJECTS:anchor_client_api>)
foreach(folder cli/http cli/process core io)
  include(${root}/${folder}/client_part.cmake)
endforeach()
add_library(anchor::client ALIAS anchor_client)

foreach(target anchor_client_api anchor_client)
  target_compile_features(${target} PUBLIC cxx_std_23)
  target_compile_definitions(${target} PRIVATE ${anchor_steady_waits})
  target_include_directories(${target} BEFORE
    PUBLIC $<BUILD_INTERFACE:${root}/cli/include> PRIVATE ${root})
  target_link_libraries(${target} PRIVATE CURL::libcurl Threads::Threads
    $<BUILD_INTERFACE:nlohmann_json::nlohmann_json>
    $<BUILD_INTERFACE:$<TARGET_NAME_IF_EXISTS:anchor_warnings>>)
  set_target_properties(${target} PROPERTIES
    POSITION_INDEPENDENT_CODE ON CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON)
  if(ANCHOR_UNITY OR NOT DEFINED ANCHOR_UNITY)
    set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0)
  endif()
endforeach()

if(NOT CMAKE_SOURCE_DIR STREQUAL root)
  return()
endif()

include(CMakePackageConfigHelpers)
include(GNUInstallDirs)
set(package ${CMAKE_INSTALL_LIBDIR}/cmake/anchor)
set_target_properties(anchor_client PROPERTIES EXPORT_NAME client)
write_basic_package_version_file(anchor-config-version.cmake COMPATIBILITY SameMajorVersion)
install(TARGETS anchor_client EXPORT anchor-targets
  ARCHIVE COMPONENT development INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})
install(DIRECTORY ${root}/cli/include/ TYPE INCLUDE COMPONENT development)
install(EXPORT anchor-targets NAMESPACE anchor:: DESTINATION ${package} COMPONENT development)
install(FILES anchor-config.cmake ${CMAKE_CURRENT_BINARY_DIR}/anchor-config-version.cmake
  DESTINATION ${package} COMPONENT development)
