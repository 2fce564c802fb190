#include <variant>

#include "cli/http/key_calls.h"
#include "cli/library/client_pool.h"
#include "cli/library/conversions.h"
#include "io/text/json_bytes.h"

namespace anchor::client {
namespace {

const char* name_of(Relation relation) {
  switch (relation) {
    case Relation::kEqual:
      return "=";
    case Relation::kNotEqual:
      return "!=";
    case Relation::kLess:
      return "<";
    case Relation::kGreater:
      return ">";
  }
  return "";
}

const char* name_of(Field field) {
  switch (field) {
    case Field::kCreateRevision:
      return "create_revision";
    case Field::kModRevision:
      return "mod_revision";
    case Field::kVersion:
      return "version";
    case Field::kLease:
      return "lease";
  }
  return "";
}

cli::Json element_for(const char* op, std::string_view key, bool prefix = false) {
  cli::Json json{{"op", op}};
  io::put_bytes(json, prefix ? "prefix" : "key", prefix ? "prefix_encoding" : "key_encoding", key);
  return json;
}

cli::Json encoded(const CompareValue& compare) {
  cli::Json json = element_for(name_of(compare.relation), compare.key);
  json["target"] = "value";
  cli::put_value(json, compare.value);
  return json;
}

cli::Json encoded(const CompareField& compare) {
  cli::Json json = element_for(name_of(compare.relation), compare.key);
  json["target"] = name_of(compare.field);
  json["value"] = compare.value;
  return json;
}

cli::Json encoded(const Get& get) {
  return element_for("get", get.key, get.prefix);
}

cli::Json encoded(const Put& put) {
  cli::Json json = element_for("put", put.key);
  cli::put_value(json, put.value);
  json["lease"] = put.lease;
  return json;
}

cli::Json encoded(const Erase& erase) {
  // An empty prefix is sent as a key, so that the server refuses it.
  return element_for("delete", erase.key, erase.prefix && !erase.key.empty());
}

template <typename Variant>
cli::Json encoded_list(const std::vector<Variant>& elements) {
  cli::Json list = cli::Json::array();
  for (const Variant& element : elements) {
    list.push_back(std::visit([](const auto& each) { return encoded(each); }, element));
  }
  return list;
}

bool is_set(const cli::Json& object, const char* name) {
  return object.contains(name) && object[name] == true;
}

// Returns zero if the transaction attaches no key to a lease.
LeaseId oldest_lease_in(const Transaction& transaction) {
  LeaseId oldest = 0;
  for (const auto* branch : {&transaction.success, &transaction.failure}) {
    for (const Operation& operation : *branch) {
      const auto* put = std::get_if<Put>(&operation);
      if (put != nullptr && put->lease != 0 && (oldest == 0 || put->lease < oldest))
        oldest = put->lease;
    }
  }
  return oldest;
}

}  // namespace

Result<TransactionResult> Client::commit(const Transaction& transaction) const {
  const std::string body = cli::Json{{"compare", encoded_list(transaction.compare)},
                                     {"success", encoded_list(transaction.success)},
                                     {"failure", encoded_list(transaction.failure)}}
                               .dump();
  // A server may close the connection during a longer body, which would leave the outcome unknown.
  if (const std::size_t most = io::HttpLimits().body_bytes; body.size() > most) {
    return invalid("the transaction has " + std::to_string(body.size()) +
                   " bytes as JSON; the maximum is " + std::to_string(most));
  }
  const auto reply =
      cli::send_transaction(*pool_->borrow(pool_->cluster_of(oldest_lease_in(transaction))), body);
  if (!reply) return error_of(of_lease(reply.error()));
  const auto json = cli::json_of(*reply);
  if (!json || !json->contains("succeeded")) return unclear_reply();
  TransactionResult done{cli::number_in(*json, "revision"), is_set(*json, "succeeded")};
  for (const cli::Json& result : cli::list_in(*json, "results")) {
    done.results.push_back(
        {.more = is_set(result, "more"), .erased = cli::number_in(result, "deleted")});
    if (!append_items(result, done.results.back().items)) return unclear_reply();
  }
  const auto& operations = done.succeeded ? transaction.success : transaction.failure;
  if (done.results.size() != operations.size()) return unclear_reply();
  return done;
}

}  // namespace anchor::client
