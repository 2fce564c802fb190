# A program that checks the repository's own rules, and its tests.
add_library(anchor_tidy STATIC
  exceptions.cc includes.cc purity.cc shape.cc source.cc)
target_link_libraries(anchor_tidy PRIVATE anchor_warnings)
target_include_directories(anchor_tidy PUBLIC ${PROJECT_SOURCE_DIR})
anchor_compile_together(anchor_tidy)

add_executable(tidy tidy.cc)
target_link_libraries(tidy PRIVATE anchor_tidy anchor_warnings)
anchor_command_test(tidy.laws NEEDS tidy COMMAND tidy ${PROJECT_SOURCE_DIR})

add_executable(tests_tidy tidy_test.cc)
target_link_libraries(tests_tidy PRIVATE anchor_tidy GTest::gtest_main anchor_test_options)
anchor_discover_tests(tests_tidy tidy.selftest.)

# With these commands, `./dev lint` compiles a header alone, which fails if the header does not
# include what it uses. Headers that have a source file of the same name are left out: that file
# must include its header first.
set(folders core proto io sim server cli tests fuzz)
set(libraries anchor_core)
foreach(library anchor_io anchor_sim_lib anchor_server anchor_proto_etcd anchor_cli anchor_tidy)
  if(TARGET ${library})
    list(APPEND libraries ${library})
  endif()
endforeach()
set(alone)
foreach(folder ${folders})
  file(GLOB_RECURSE headers CONFIGURE_DEPENDS
    RELATIVE ${PROJECT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/${folder}/*.h)
  foreach(header ${headers})
    string(REGEX REPLACE "\\.h$" ".cc" own_source ${header})
    if(EXISTS ${PROJECT_SOURCE_DIR}/${own_source})
      continue()
    endif()
    set(source ${PROJECT_BINARY_DIR}/headers/${header}.cc)
    file(CONFIGURE OUTPUT ${source} CONTENT "#include \"${header}\"\n")
    list(APPEND alone ${source})
  endforeach()
endforeach()
add_library(anchor_headers OBJECT EXCLUDE_FROM_ALL ${alone})
target_link_libraries(anchor_headers PRIVATE ${libraries} GTest::gtest rapidcheck anchor_warnings)
target_compile_options(anchor_headers PRIVATE -O0 -g0)
