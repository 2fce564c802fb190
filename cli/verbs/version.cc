#include <curl/curl.h>
#include <llhttp.h>
#include <uv.h>

#include "cli/command/output.h"
#include "cli/verbs/verbs.h"
#include "core/base/program_version.h"

namespace anchor::cli {
namespace {

struct VersionVerb final : Verb {
  static constexpr VerbHelp kHelp{"version", "print the versions of anchorctl and its libraries",
                                  "anchorctl version"};
  bool asks_servers() const override { return false; }
  VerbResult run(const Context& context) const override;
};

VerbResult VersionVerb::run(const Context& context) const {
  const std::string version(program_version());
  const std::string commit(program_commit());
  const std::string curl = curl_version_info(CURLVERSION_NOW)->version;
  const std::string uv = uv_version_string();
  const std::string llhttp = std::to_string(LLHTTP_VERSION_MAJOR) + "." +
                             std::to_string(LLHTTP_VERSION_MINOR) + "." +
                             std::to_string(LLHTTP_VERSION_PATCH);
  switch (context.options.format) {
    case OutputFormat::kTable:
      context.console.out << "anchorctl " << version << "\nlibcurl " << curl << "\nlibuv " << uv
                          << "\nllhttp " << llhttp << "\ncommit "
                          << (commit.empty() ? "unknown" : commit) << "\n";
      break;
    case OutputFormat::kRaw:
      context.console.out << version;
      break;
    case OutputFormat::kJson:
      print_json({{"version", version},
                  {"build_commit", commit},
                  {"libraries", {{"libcurl", curl}, {"libuv", uv}, {"llhttp", llhttp}}}},
                 context);
  }
  return ExitCode::kOk;
}

}  // namespace

Verbs version_verbs() {
  return make_verbs<VersionVerb>();
}

}  // namespace anchor::cli
