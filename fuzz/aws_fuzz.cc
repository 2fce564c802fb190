// Reads the input as AWS's config file, as each answer with credentials, as the URL of a
// container's credentials, and as an error of S3. Accepted credentials must be safe to send in a
// header.

#include "cli/object_store/aws_config.h"
#include "cli/object_store/role_credentials.h"
#include "cli/object_store/s3_credentials.h"
#include "cli/object_store/s3_errors.h"
#include "core/base/assert.h"

namespace anchor::cli::backup {
namespace {

void check(const std::string& input) {
  AwsSections sections;
  parse_aws_file(input, sections);
  for (const auto& found : {parse_json_credentials(input), parse_sts_credentials(input)}) {
    if (!found) continue;
    ANCHOR_ASSERT(!found->key_id.empty() && !found->secret.empty());
    ANCHOR_ASSERT(!(found->key_id + found->session_token).contains('\n'));
  }
  if (const auto url = container_url(input, ""))
    ANCHOR_ASSERT(url->starts_with("http://169.254.170.2/"));
  std::ignore = container_url("", input);
  std::ignore = judge_s3_answer("POST", 200, input, "");
  ANCHOR_ASSERT(judge_s3_answer("PUT", 400, input, "").outcome != S3Outcome::kDone);
}

}  // namespace
}  // namespace anchor::cli::backup

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  anchor::cli::backup::check({reinterpret_cast<const char*>(data), size});
  return 0;
}
