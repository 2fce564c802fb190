# Writes the definitions of program_version.h into `output`, unless that has them already.

# git archive replaces this placeholder by the commit (.gitattributes).
set(commit [[$Format:%H$]])
set(suffix "")
if(EXISTS ${sources}/.git)
  set(git git --no-optional-locks -C ${sources})
  execute_process(COMMAND ${git} rev-parse HEAD OUTPUT_VARIABLE commit ERROR_QUIET)
  execute_process(COMMAND ${git} status --porcelain --untracked-files=no
    OUTPUT_VARIABLE changes ERROR_QUIET)
  if(changes)
    set(suffix -dirty)
  endif()
endif()
if(commit MATCHES "^[0-9a-f]")
  string(SUBSTRING ${commit} 0 12 commit)
  string(APPEND commit ${suffix})
else()
  set(commit "")
endif()

file(CONFIGURE OUTPUT ${output} @ONLY CONTENT [[
#include "core/base/program_version.h"
std::string_view anchor::program_version() { return "@version@"; }
std::string_view anchor::program_commit() { return "@commit@"; }
]])
