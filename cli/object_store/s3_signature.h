#pragma once

#include <map>
#include <string>
#include <string_view>

#include "cli/object_store/s3_credentials.h"

namespace anchor::cli::backup {

// By their names in lower case.
using S3Headers = std::map<std::string, std::string>;

// Adds the headers of AWS's Signature Version 4. Requires: the URL's path and query have their
// canonical form, and the headers include x-amz-content-sha256.
//
// libcurl can sign too, but version 7.88 sorts headers wrongly if one name begins with another, as
// those of server-side encryption do.
void sign_s3_request(const std::string& method, std::string_view url, const std::string& region,
                     const S3Credentials& credentials, S3Headers& headers);

}  // namespace anchor::cli::backup
