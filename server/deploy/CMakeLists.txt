include(GNUInstallDirs)
install(TARGETS anchor anchorctl)
