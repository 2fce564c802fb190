# Embeds the console's files unchanged, as the definition of console_files().
set(type.html text/html)
set(type.css text/css)
set(type.js text/javascript)
set(type.svg image/svg+xml)
file(GLOB paths CONFIGURE_DEPENDS *.html *.css *.js *.svg)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${paths})

set(rows)
foreach(path ${paths})
  cmake_path(GET path FILENAME name)
  cmake_path(GET path EXTENSION LAST_ONLY extension)
  file(READ ${path} content)
  string(APPEND rows "{\"${name}\", \"${type${extension}}\", R\"embedded(${content})embedded\"},\n")
endforeach()

file(CONFIGURE OUTPUT console_files.c++ @ONLY CONTENT [[
#include "server/console/console_files.h"
std::span<const anchor::server::ConsoleFile> anchor::server::console_files() {
  static const std::initializer_list<ConsoleFile> kFiles{@rows@};
  return kFiles;
}
]])
add_library(anchor_console STATIC ${CMAKE_CURRENT_BINARY_DIR}/console_files.c++)
target_include_directories(anchor_console PRIVATE ${PROJECT_SOURCE_DIR})
