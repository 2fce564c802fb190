# Joins incident_page.html and the console's files that draw a timeline, as the definition of
# incident_page_template(). The scripts become one module, and so lose their imports.
foreach(name base.css timeline.css dom.js format.js lanes.js timeline.js)
  set(path ${PROJECT_SOURCE_DIR}/server/console/${name})
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${path})
  cmake_path(GET path EXTENSION extension)
  file(READ ${path} content)
  string(REGEX REPLACE "\nimport [^\n]*" "" content "${content}")
  string(APPEND page${extension} "${content}")
endforeach()
configure_file(incident_page.html incident_page.html @ONLY)
file(READ ${CMAKE_CURRENT_BINARY_DIR}/incident_page.html page)

file(CONFIGURE OUTPUT incident_page_template.c++ @ONLY CONTENT [[
#include <string_view>
namespace anchor::cli {
std::string_view incident_page_template() { return R"embedded(@page@)embedded"; }
}
]])
add_library(anchor_incident_page STATIC ${CMAKE_CURRENT_BINARY_DIR}/incident_page_template.c++)
