# What `cmake --install` installs for operators. The Debian package holds this component.
include(GNUInstallDirs)
set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME runtime)
set(share ${CMAKE_INSTALL_DATADIR})

set(programs anchor anchorctl anchor-sim)
install(TARGETS ${programs})
# Debug files are found by this id. Not every compiler asks for one.
foreach(program ${programs})
  target_link_options(${program} PRIVATE LINKER:--build-id)
endforeach()

# The system's libstdc++ and libgcc_s may be older than the compiler, so the programs take the
# compiler's along. With INSTALL_RPATH, those in the build directory would search the current one.
if(NOT ANCHOR_STATIC)
  foreach(program ${programs})
    target_link_options(${program} PRIVATE LINKER:--enable-new-dtags,-rpath,$ORIGIN/../lib/anchor)
  endforeach()
  foreach(library libgcc_s.so.1 libstdc++.so.6)
    execute_process(COMMAND ${ANCHOR_GCC} -print-file-name=${library}
      OUTPUT_VARIABLE file OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
    file(REAL_PATH ${file} file)
    install(FILES ${file} DESTINATION lib/anchor RENAME ${library})
  endforeach()
  execute_process(COMMAND ${ANCHOR_GCC} --version OUTPUT_VARIABLE compiler)
  string(REGEX MATCH "[^\n]*" compiler "${compiler}")
  configure_file(gcc-libraries.txt.in gcc-libraries.txt @ONLY)
  install(FILES ${CMAKE_CURRENT_BINARY_DIR}/gcc-libraries.txt TYPE DOC)
endif()

set(manuals ${CMAKE_CURRENT_BINARY_DIR}/manuals)
add_custom_command(OUTPUT ${manuals}/anchorctl.fish
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/manuals/generate.sh $<TARGET_FILE_DIR:anchor> ${manuals}
    ${CMAKE_CROSSCOMPILING_EMULATOR}
  DEPENDS anchor anchorctl anchor-sim
    manuals/generate.sh manuals/help_to_man.awk manuals/anchor.roff
  COMMENT "Generating man pages and completions"
  VERBATIM)
add_custom_target(anchor_manuals ALL DEPENDS ${manuals}/anchorctl.fish)
install(DIRECTORY ${manuals}/man1 TYPE MAN)
install(FILES ${manuals}/anchorctl.bash
  DESTINATION ${share}/bash-completion/completions RENAME anchorctl)
install(FILES ${manuals}/anchorctl.zsh DESTINATION ${share}/zsh/site-functions RENAME _anchorctl)
install(FILES ${manuals}/anchorctl.fish DESTINATION ${share}/fish/vendor_completions.d)

# The units have the programs' paths, which are not known before `cmake --install --prefix`.
install(CODE "
  set(templates [[${CMAKE_CURRENT_SOURCE_DIR}/systemd]])
  set(bindir [[${CMAKE_INSTALL_BINDIR}]])")
install(SCRIPT systemd/install_unit.cmake)
install(FILES systemd/sysusers.conf DESTINATION lib/sysusers.d RENAME anchor.conf)

install(FILES anchor.toml backup.env DESTINATION ${share}/anchor)
file(GLOB integrations CONFIGURE_DEPENDS monitoring proxies)
install(DIRECTORY ${integrations} DESTINATION ${share}/anchor USE_SOURCE_PERMISSIONS)
install(FILES ${PROJECT_SOURCE_DIR}/README.md ${PROJECT_SOURCE_DIR}/LICENSE TYPE DOC)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/docs TYPE DOC REGEX "\\.(sh|m?js|py)$" EXCLUDE)
