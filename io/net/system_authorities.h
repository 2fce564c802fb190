#pragma once

#include <unistd.h>

#include <initializer_list>

namespace anchor::io {

// Returns the path of the file with the system's CAs; null if there is none. A static program needs
// this, because its libraries know only the paths of the system that built it.
inline const char* system_authority_file() {
  // Debian and Alpine, older and newer Red Hat, SUSE, and others.
  for (const char* path : {"/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt",
                           "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
                           "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem"}) {
    if (::access(path, F_OK) == 0) return path;
  }
  return nullptr;
}

}  // namespace anchor::io
