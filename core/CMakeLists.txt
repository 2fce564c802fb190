file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.cc)
add_library(anchor_core STATIC ${sources})
target_link_libraries(anchor_core PUBLIC anchor_proto_data PkgConfig::ZSTD PRIVATE anchor_warnings)
target_include_directories(anchor_core PUBLIC ${PROJECT_SOURCE_DIR})
option(ANCHOR_CORE_APART "compile each file of the core alone, for patches of single files" OFF)
if(NOT ANCHOR_CORE_APART)
  anchor_compile_together(anchor_core)
endif()

# The commit is asked at each build. A new one changes only this small library.
set(source ${CMAKE_CURRENT_BINARY_DIR}/version.c++)
add_custom_target(anchor_version_source BYPRODUCTS ${source}
  COMMAND ${CMAKE_COMMAND} -Dsources=${PROJECT_SOURCE_DIR} -Dversion=${PROJECT_VERSION}
    -Doutput=${source} -P ${CMAKE_CURRENT_SOURCE_DIR}/base/version.cmake
  COMMENT "Looking up the commit"
  VERBATIM)
add_library(anchor_version STATIC ${source})
target_include_directories(anchor_version PRIVATE ${PROJECT_SOURCE_DIR})
add_dependencies(anchor_version anchor_version_source)
