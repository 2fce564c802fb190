# libFuzzer needs clang. `./dev fuzz` builds every library with sanitizers and coverage.

# Builds fuzz/NAME_fuzz.cc and links the library that it tests.
function(anchor_fuzzer name library)
  add_executable(fuzz_${name} ${name}_fuzz.cc)
  target_link_libraries(fuzz_${name} PRIVATE ${library} anchor_warnings)
  target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
endfunction()

anchor_fuzzer(bolt anchor_cli)
anchor_fuzzer(command anchor_core)
anchor_fuzzer(credentials anchor_server)
anchor_fuzzer(founding_codec anchor_core)
anchor_fuzzer(hard_state_file anchor_core)
anchor_fuzzer(http_codec anchor_io)
anchor_fuzzer(joining_codec anchor_core)
anchor_fuzzer(lmdb_check anchor_io)
anchor_fuzzer(message_codec anchor_core)
anchor_fuzzer(record_codec anchor_core)
anchor_fuzzer(replica_hostile anchor_core)
anchor_fuzzer(replica_step anchor_core)
anchor_fuzzer(router anchor_server)
anchor_fuzzer(snapshot anchor_core)
anchor_fuzzer(tls_engine anchor_io)
