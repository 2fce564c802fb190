#pragma once

#include "cli/object_store/s3_credentials.h"
#include "cli/object_store/s3_settings.h"

namespace anchor::cli::backup {

// Returns the first source that is configured: keys in variables, keys in the profile, a web
// identity, or a container's role. An instance's role is used only on request. Sends no request.
Result<CredentialSource> choose_credential_source(const S3Settings& settings);

}  // namespace anchor::cli::backup
