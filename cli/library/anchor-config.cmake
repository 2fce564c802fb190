# Read by find_package(anchor). Defines the target anchor::client.
include(CMakeFindDependencyMacro)
find_dependency(CURL 7.88)
find_dependency(Threads)
include(${CMAKE_CURRENT_LIST_DIR}/anchor-targets.cmake)
