# Installs the units from the folder `templates`, for programs in `bindir`.
get_filename_component(prefix "${CMAKE_INSTALL_PREFIX}/" ABSOLUTE)
cmake_path(ABSOLUTE_PATH bindir BASE_DIRECTORY "${prefix}")
foreach(name
    anchor.service anchor-backup.service anchor-backup-verify.service anchor-backup-verify.timer)
  cmake_path(APPEND prefix lib/systemd/system/${name} OUTPUT_VARIABLE unit)
  message(STATUS "Installing: $ENV{DESTDIR}${unit}")
  configure_file("${templates}/${name}.in" "$ENV{DESTDIR}${unit}" @ONLY NO_SOURCE_PERMISSIONS)
  list(APPEND CMAKE_INSTALL_MANIFEST_FILES "${unit}")
endforeach()
