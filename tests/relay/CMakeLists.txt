# The packet relay of all tests: a library for C++, and a program for other languages.
add_library(anchor_relay STATIC host.cc wire.cc)
target_link_libraries(anchor_relay PUBLIC anchor_core Threads::Threads PRIVATE anchor_warnings)
anchor_compile_together(anchor_relay)

add_executable(relay main.cc)
target_link_libraries(relay PRIVATE anchor_relay anchor_warnings)
