# run.sh appends this file to the example's CMakeLists.txt.

foreach(variable BUILD_TESTING CMAKE_BUILD_TYPE CMAKE_CXX_FLAGS CMAKE_CXX_STANDARD
    CMAKE_C_COMPILER_LOADED CMAKE_PROJECT_VERSION)
  if(${variable})
    message(FATAL_ERROR "anchor has set ${variable} in the project")
  endif()
endforeach()

# All of the library fits into a shared object, and warnings stay warnings.
file(WRITE ${PROJECT_BINARY_DIR}/plugin.cc "#warning this is not an error\n")
add_library(plugin SHARED ${PROJECT_BINARY_DIR}/plugin.cc)
target_link_libraries(plugin PRIVATE $<LINK_LIBRARY:WHOLE_ARCHIVE,anchor::client>)
target_link_options(plugin PRIVATE LINKER:--no-undefined)
