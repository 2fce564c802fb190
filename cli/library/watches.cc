#include <exception>
#include <utility>

#include "cli/http/resuming_watch.h"
#include "cli/library/client_pool.h"
#include "cli/library/conversions.h"

namespace anchor::client {
namespace {

std::optional<Change> change_of(const std::string& type, const cli::Json& json) {
  auto item = item_of(json);
  if (!item) return std::nullopt;
  Change change{.erased = type == "delete", .item = *std::move(item)};
  if (!json.contains("prev") || json["prev"].is_null()) return change;
  auto previous = item_of(json["prev"]);
  if (!previous) return std::nullopt;
  change.previous = *std::move(previous);
  return change;
}

}  // namespace

Result<void> Client::watch(std::string_view key, const WatchOptions& options,
                           const std::function<bool(const Change&)>& take) const {
  TRY(check_key(key, options.prefix));
  if (!take) return invalid("a watch needs a function that takes the changes");
  // A given revision is one of the cluster that the program uses now.
  const cli::OwnCluster& own = *pool_->options().cluster;
  auto client = pool_->borrow(options.from ? own.current() : raft::ClusterId());
  cli::WatchQuery query{.key = std::string(key),
                        .prefix = options.prefix,
                        .previous = options.previous,
                        .stop = options.stop};
  query.from = options.from.value_or(0);
  if (!options.from || own.has_followed()) {
    const auto now =
        cli::ask_json(*client, {.target = cli::revision_target().text(), .stop = options.stop});
    if (options.stop.stop_requested()) return {};
    if (!now) return error_of(now.error());
    const Revision next = cli::number_in(*now, "revision") + 1;
    if (query.from > next) {
      return error_of({.cause = "the cluster has changed, and has not reached that revision",
                       .server_code = "compacted"});
    }
    query.from = options.from.value_or(next);
  }
  std::exception_ptr thrown;  // must not pass through libcurl
  const auto deliver = [&](const std::string& type, const cli::Json& json) -> cli::WatchGoesOn {
    const auto change = change_of(type, json);
    if (!change) return std::unexpected(cli::foreign_reply("event"));
    try {
      return take(*change);
    } catch (...) {
      thrown = std::current_exception();
      return false;
    }
  };
  const auto ended = cli::follow_changes(*client, query, deliver);
  if (thrown) std::rethrow_exception(thrown);
  if (!ended) return error_of(ended.error());
  return {};
}

}  // namespace anchor::client
