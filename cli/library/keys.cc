#include <utility>

#include "cli/http/key_calls.h"
#include "cli/library/client_pool.h"
#include "cli/library/conversions.h"

namespace anchor::client {
namespace {

Result<cli::ReadOptions> read_options_of(const ReadOptions& options) {
  TRY(check_duration("max_staleness", options.max_staleness.value_or(0ms), 0ms,
                     std::chrono::days(366)));
  cli::ReadOptions read{.max_staleness = options.max_staleness,
                        .min_revision = options.min_revision,
                        .revision = options.revision};
  if (options.consistency == Consistency::kLease) read.consistency = "lease";
  if (options.consistency == Consistency::kStale) read.consistency = "stale";
  return read;
}

cli::WriteOptions condition_of(std::optional<Revision> revision) {
  if (revision == kAbsent) return {.if_absent = true};
  return {.if_revision = revision};
}

}  // namespace

Result<std::optional<KeyValue>> Client::get(std::string_view key,
                                            const ReadOptions& options) const {
  TRY(check_key(key));
  const auto read = TRY(read_options_of(options));
  const auto reply = cli::get_key(*pool_->borrow(), key, read);
  if (!reply && reply.error().server_code == "not_found") return std::nullopt;
  if (!reply) return error_of(reply.error());
  const auto json = cli::key_value(key, *reply);
  if (!json) return error_of(json.error());
  return item_of(*json);
}

Result<Listing> Client::list(std::string_view prefix, const ListOptions& options) const {
  TRY(check_all(
      {check_key(prefix, /*is_prefix=*/true), check_key(options.start, /*is_prefix=*/true)}));
  if (options.limit == 0U) return invalid("limit must be at least 1; leave it out for all keys");
  const auto read = TRY(read_options_of(options.read));
  auto client = pool_->borrow();
  cli::KeyPages pages(*client, {.prefix = std::string(prefix),
                                .start = options.start,
                                .keys_only = options.keys_only,
                                .limit = options.limit,
                                .read = read});
  Listing listing;
  while (true) {
    const auto page = pages.next();
    if (!page) return error_of(page.error());
    if (!*page) return listing;
    TRY(append_items(**page, listing.items));
    listing.revision = cli::number_in(**page, "revision");
    const auto next = cli::bytes_in(**page, "next", "next_encoding");
    listing.next = next ? std::optional(*next) : std::nullopt;
  }
}

Result<Revision> Client::revision() const {
  const auto reply = pool_->borrow()->send({.target = cli::revision_target().text()});
  if (!reply) return error_of(reply.error());
  const auto number = cli::number_header(*reply, "Anchor-Revision");
  if (!number) return error_of(number.error());
  return *number;
}

Result<Written> Client::put(std::string_view key, std::string_view value,
                            const PutOptions& options) const {
  TRY(check_all({check_key(key), check_value(value),
                 options.ttl ? check_ttl(*options.ttl) : Result<void>()}));
  cli::PutLease lease{.ttl = options.ttl};
  if (options.lease != 0) lease.id = options.lease;
  const auto reply = cli::put_key(*pool_->borrow(pool_->cluster_of(options.lease)), key, value,
                                  condition_of(options.if_revision), lease);
  if (!reply) return error_of(of_lease(reply.error()));
  const auto written = cli::number_header(*reply, "Anchor-Revision");
  const auto attached = cli::number_header(*reply, "Anchor-Lease");
  if (!written || !attached) return unclear_reply();
  return Written{*written, *attached};
}

Result<Erased> Client::erase(std::string_view key, const EraseOptions& options) const {
  TRY(check_key(key));
  const auto reply = cli::erase_key(*pool_->borrow(), key, condition_of(options.if_revision));
  if (!reply) return error_of(reply.error());
  const auto written = cli::number_header(*reply, "Anchor-Revision");
  const auto count = cli::number_header(*reply, "Anchor-Deleted");
  if (!written || !count) return unclear_reply();
  return Erased{*written, *count};
}

Result<Erased> Client::erase_prefix(std::string_view prefix) const {
  TRY(check_key(prefix));
  return erased_of(cli::erase_keys(*pool_->borrow(), prefix));
}

}  // namespace anchor::client
