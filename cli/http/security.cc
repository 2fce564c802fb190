#include "cli/http/security.h"

#include "core/base/text.h"
#include "io/secrets.h"

namespace anchor::cli {

std::string Security::authorization_header() const {
  if (!token.empty()) return "Authorization: Bearer " + token;
  if (password.empty()) return "";
  return "Authorization: Basic " + base64(as_bytes(user + ":" + password));
}

std::string Security::session_scope(const std::string& cluster_id) const {
  if (cluster_id.empty() || !has_credentials()) return cluster_id;
  // The password is left out, because it could be guessed from a fast hash.
  const std::string hash =
      io::sha256(cluster_id + '\n' + token + '\n' + user + '\n' + certificate_file);
  return hexadecimal(as_bytes(hash).first(16));
}

Result<io::TlsContext> Security::load_tls() const {
  const auto authorities = io::read_pem_file(ca_file);
  const auto certificate = io::read_pem_file(certificate_file);
  const auto key = io::read_pem_file(key_file);
  for (const auto* file : {&authorities, &certificate, &key}) {
    if (!*file) return std::unexpected(file->error());
  }
  return io::TlsContext::create({*certificate, *key}, *authorities,
                                io::TlsContext::Expects::kNothing);
}

}  // namespace anchor::cli
