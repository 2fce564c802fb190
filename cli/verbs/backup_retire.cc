// The verb backup retire (docs/operate/backups.md).

#include <optional>
#include <string>

#include "cli/http/answer.h"
#include "cli/verbs/verbs.h"

namespace anchor::cli {
namespace {

Failure retirement_failure(Failure failed) {
  // The server's message lists the targets.
  if (failed.server_code == "unknown_backup") failed.hint.clear();
  if (failed.server_code == "bad_parameter") failed.code = ExitCode::kUsage;
  if (failed.code == ExitCode::kUnknown)
    failed.hint = "'anchorctl cluster health' shows the backups; it is safe to repeat the command";
  return failed;
}

class BackupRetireVerb final : public Verb {
 public:
  VerbHelp help() const override {
    return {"backup retire", "make the cluster forget a backup, which ends its alert",
            "anchorctl backup retire                    if the cluster knows only one\n"
            "anchorctl backup retire s3://bucket/old    deletes nothing in the bucket"};
  }
  void declare(Arguments& arguments) override {
    arguments.text("target", "TARGET", "the backup, as 'anchorctl cluster health' shows it",
                   target_);
  }
  Result<void> check(const GlobalOptions& /*options*/) const override {
    if (target_ == "") return failure("the target is empty");
    return {};
  }
  ExitCode run(const Context& context) const override {
    Target path("/backup/report");
    if (target_) path.add("target", *target_);
    const auto retired = ask_json(
        context.client,
        {.method = io::HttpMethod::kDelete, .target = path.text(), .harmless_twice = true});
    if (!retired) return report(retirement_failure(retired.error()), context);
    if (context.options.format == OutputFormat::kJson) {
      print_json(*retired, context);
    } else {
      context.console.out << "retired " << printable(text_in(*retired, "target")) << "\n";
    }
    print_note("if its agent still runs, its next report brings this backup back", context);
    return ExitCode::kOk;
  }

 private:
  std::optional<std::string> target_;
};

}  // namespace

Verbs backup_retire_verbs() {
  return make_verbs<BackupRetireVerb>();
}

}  // namespace anchor::cli
