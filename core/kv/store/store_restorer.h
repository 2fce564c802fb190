#pragma once

#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/result.h"
#include "core/kv/store/store.h"

namespace anchor::kv {

// Builds a store from a snapshot. Add its rules of compression, dictionaries, items, changes or
// undos, leases and sessions in this order, as stored. An error is final: no store could hold the
// element, or not after those before it.
class Store::Restorer {
 public:
  struct Begin {
    Revision revision;
    Revision compacted;
    LeaseId next_lease;
    SessionId next_session;
    Settings settings;
    DigestCheck digest_check{};
  };
  explicit Restorer(const Begin& begin);

  Result<void> set_compression(Compression::Rules rules);
  Result<void> add_dictionary(std::uint64_t number, ByteView bytes);
  // Has the dictionaries for the items that follow.
  const Compression& compression() const { return store_.compression(); }

  // Requires: no item is null, except in a change.
  Result<void> add(ItemRef item);
  Result<void> add(Change change);
  void add_undo(Undo undo) { undos_.push_back(std::move(undo)); }
  Result<void> add_lease(ItemRef lease);
  Result<void> add_session(ItemRef session);
  void add_access_record(ItemRef record) { access_records_.push_back(std::move(record)); }
  Result<void> add_login(ItemRef login);
  Result<void> set_compaction(Revision revision);
  // They apply even if the keys or users have more than they allow.
  Result<void> set_quotas(QuotaList quotas);

  // Returns the store; its digest is that of the added elements. Call once.
  Result<Store> finish();

 private:
  Result<void> check(const Change& change) const;
  Result<void> apply_quotas();

  Store store_;
  std::vector<Undo> undos_;
  ItemRef last_;
  std::vector<ItemRef> access_records_;
  QuotaList quotas_;
  // The item that the newest change of each key left. The key's next change shares it.
  std::map<std::string_view, ItemRef> left_;
};

}  // namespace anchor::kv
