// Linked only into static programs.

#include <nss.h>

// glibc would load each module that /etc/nsswitch.conf names. Those belong to the system's own
// version of glibc, and crash in a program that contains another. These sources are built in.
__attribute__((constructor)) static void use_built_in_name_services(void) {
  __nss_configure_lookup("hosts", "files dns");
  __nss_configure_lookup("services", "files");
  __nss_configure_lookup("passwd", "files");
  __nss_configure_lookup("group", "files");
}
