#include "core/kv/commands/compression_codec.h"

#include <string>
#include <utility>
#include <vector>

#include "core/kv/types/item_codec.h"
#include "core/wire/flat_message.h"

namespace anchor::kv {
namespace {

// Returns the put of a transaction that a GuardedPut stands for; null for any other.
const PutOperation* guarded_put_in(const Transaction& transaction) {
  if (transaction.compare.size() != 1 || transaction.success.size() != 1 ||
      transaction.failure.size() > 1) {
    return nullptr;
  }
  const auto* put = std::get_if<PutOperation>(&transaction.success.front());
  if (put == nullptr || !put->compressed || put->want_previous || put->keeps_value ||
      put->keeps_lease) {
    return nullptr;
  }
  const Compare& compare = transaction.compare.front();
  if (compare.key != put->key || compare.target != CompareTarget::kModRevision ||
      compare.compare != CompareOperator::kEqual || compare.range ||
      !std::holds_alternative<std::uint64_t>(compare.with)) {
    return nullptr;
  }
  if (transaction.failure.empty()) return put;
  const auto* view = std::get_if<ViewOperation>(&transaction.failure.front());
  const bool views_key = view != nullptr && view->revision == Revision() &&
                         view->range.start == put->key && view->range.is_one_key();
  return views_key ? put : nullptr;
}

bool is_intact_value(capnp::Data::Reader key, capnp::Data::Reader value) {
  return CompressedValue::is_well_formed(wire::as_view(value)) &&
         CompressedValue(wire::as_view(value)).is_intact(as_text(wire::as_view(key)));
}

bool has_intact_values(proto::Transaction::Reader transaction) {
  for (const auto& list : {transaction.getSuccess(), transaction.getFailure()}) {
    for (const proto::Operation::Reader operation : list) {
      if (operation.isPut() && operation.getPut().getCompressed() &&
          !is_intact_value(operation.getPut().getKey(), operation.getPut().getValue())) {
        return false;
      }
    }
  }
  return true;
}

void write_prefixes(capnp::List<capnp::Data>::Builder to,
                    const std::vector<std::string>& prefixes) {
  for (unsigned i = 0; i < to.size(); ++i) to.set(i, wire::as_data(prefixes[i]));
}

std::vector<std::string> read_prefixes(capnp::List<capnp::Data>::Reader from) {
  std::vector<std::string> prefixes;
  for (const capnp::Data::Reader prefix : from) prefixes.push_back(as_string(prefix));
  return prefixes;
}

void write_rules(proto::ChangeCompression::Builder to, const ChangeCompression& change) {
  to.setRetiresDictionaries(change.retires_dictionaries);
  if (!change.excluded) return;
  write_prefixes(to.initExcluded(static_cast<unsigned>(change.excluded->size())), *change.excluded);
}

}  // namespace

bool write_guarded_put(proto::Command::Builder to, const Transaction& transaction,
                       const Origin& origin) {
  const PutOperation* put = guarded_put_in(transaction);
  if (put == nullptr) return false;
  auto guarded = to.initGuardedPut();
  guarded.setKey(wire::as_data(put->key));
  guarded.setValue(wire::as_data(put->value.view()));
  guarded.setModRevision(std::get<std::uint64_t>(transaction.compare.front().with));
  guarded.setLease(put->lease.value());
  if (transaction.failure.empty()) return true;
  guarded.setViewsOtherwise(true);
  guarded.setOriginProcess(origin.process);
  guarded.setOriginRequest(origin.request);
  return true;
}

void write_command(proto::Command::Builder to, const ChangeCompression& change) {
  if (!change.changes_single_prefixes()) return write_rules(to.initChangeCompression(), change);
  auto builder = to.initChangePrefixes();
  write_rules(builder.initChange(), change);
  write_prefixes(builder.initAdded(static_cast<unsigned>(change.added.size())), change.added);
  write_prefixes(builder.initRemoved(static_cast<unsigned>(change.removed.size())), change.removed);
}

void write_command(proto::Command::Builder to, const AddDictionary& add) {
  auto builder = to.initAddDictionary();
  builder.setNumber(add.number);
  builder.setBytes(wire::as_data(add.bytes.view()));
}

void write_command(proto::Command::Builder to, const Recompress& recompress) {
  auto list = to.initRecompress(static_cast<unsigned>(recompress.values.size()));
  for (unsigned i = 0; i < list.size(); ++i) {
    const Recompress::Value& each = recompress.values[i];
    list[i].setKey(wire::as_data(each.key));
    list[i].setModRevision(each.mod_revision.value());
    list[i].setValue(wire::as_data(each.value.view()));
    list[i].setCompressed(each.compressed);
  }
}

Result<Bytes> read_value(capnp::Data::Reader from, bool compressed, const Bytes& buffer) {
  if (compressed && !CompressedValue::is_well_formed(wire::as_view(from)))
    return failure("a compressed value is malformed");
  return buffer.slice(wire::as_view(from));
}

Result<CommandBody> read_guarded_put(proto::GuardedPut::Reader from, const Bytes& buffer) {
  auto value = TRY(read_value(from.getValue(), true, buffer));
  std::string key = as_string(from.getKey());
  Transaction transaction;
  transaction.compare.push_back(
      {.key = key, .target = CompareTarget::kModRevision, .with = from.getModRevision()});
  if (from.getViewsOtherwise())
    transaction.failure.emplace_back(ViewOperation{KeyRange::of_key(key)});
  transaction.success.emplace_back(PutOperation{.key = std::move(key),
                                                .value = std::move(value),
                                                .lease = LeaseId(from.getLease()),
                                                .compressed = true});
  return transaction;
}

ChangeCompression read_change_compression(proto::ChangeCompression::Reader from) {
  ChangeCompression change{.retires_dictionaries = from.getRetiresDictionaries()};
  if (from.hasExcluded()) change.excluded = read_prefixes(from.getExcluded());
  return change;
}

Result<CommandBody> read_change_prefixes(proto::ChangePrefixes::Reader from) {
  ChangeCompression change = read_change_compression(from.getChange());
  change.added = read_prefixes(from.getAdded());
  change.removed = read_prefixes(from.getRemoved());
  if (!change.changes_single_prefixes()) return failure("a change of prefixes names none");
  return change;
}

Result<CommandBody> read_recompress(capnp::List<proto::RecompressedValue>::Reader from,
                                    const Bytes& buffer) {
  Recompress recompress;
  for (const proto::RecompressedValue::Reader each : from) {
    auto value = TRY(read_value(each.getValue(), each.getCompressed(), buffer));
    recompress.values.push_back({as_string(each.getKey()), Revision(each.getModRevision()),
                                 std::move(value), each.getCompressed()});
  }
  return recompress;
}

bool values_are_intact(const Bytes& command) {
  const auto read = [](proto::Command::Reader from, const Bytes& /*buffer*/) -> Result<bool> {
    if (from.isPut()) {
      const auto put = from.getPut();
      return !put.getCompressed() || is_intact_value(put.getKey(), put.getValue());
    }
    if (from.isGuardedPut())
      return is_intact_value(from.getGuardedPut().getKey(), from.getGuardedPut().getValue());
    if (from.isTransaction()) return has_intact_values(from.getTransaction());
    if (!from.isExtendedTransaction()) return true;
    bool intact = true;
    for (const auto& each : from.getExtendedTransaction().getTransactions())
      intact = intact && has_intact_values(each);
    return intact;
  };
  return wire::read_flat<proto::Command>(command, read).value_or(true);
}

}  // namespace anchor::kv
