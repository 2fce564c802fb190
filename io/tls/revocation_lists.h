#pragma once

#include <set>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "io/tls/certificates.h"

namespace anchor::io {

struct Revocations {
  std::set<std::string> ids{};  // of the revoked certificates, as in Certificate::revocation_ids
  // Where the file has something else than a list, such as "lines 1 to 12".
  std::vector<std::string> skipped{};
};

// Reads all revocation lists of a file, each in DER or PEM. Other parts are allowed only beside
// intact lists in PEM, which tools often surround with text. Checks neither the signatures of the
// lists nor their dates: the file is trusted like that of the CAs.
Result<Revocations> revocations_in(const PemFile& file);

}  // namespace anchor::io
