# Installs the unit from `template`, for a server in `bindir`.
get_filename_component(prefix "${CMAKE_INSTALL_PREFIX}/" ABSOLUTE)
cmake_path(ABSOLUTE_PATH bindir BASE_DIRECTORY "${prefix}")
cmake_path(APPEND prefix lib/systemd/system/anchor.service OUTPUT_VARIABLE unit)
message(STATUS "Installing: $ENV{DESTDIR}${unit}")
configure_file("${template}" "$ENV{DESTDIR}${unit}" @ONLY NO_SOURCE_PERMISSIONS)
list(APPEND CMAKE_INSTALL_MANIFEST_FILES "${unit}")
