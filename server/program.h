#pragma once

namespace anchor::server {

// Reads the options, and runs the server until it stops. Returns the exit code of the process.
int run_program(int argc, char** argv);

}  // namespace anchor::server
