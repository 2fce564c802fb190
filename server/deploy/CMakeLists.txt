# What `cmake --install` installs for operators. The Debian package holds this component.
include(GNUInstallDirs)
set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME runtime)
set(share ${CMAKE_INSTALL_DATADIR})

install(TARGETS anchor anchorctl anchor-sim)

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
