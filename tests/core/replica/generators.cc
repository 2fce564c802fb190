#include "tests/core/replica/generators.h"

namespace rc {

Gen<anchor::codec::StableState> Arbitrary<anchor::codec::StableState>::arbitrary() {
  using anchor::codec::StableState;
  return anchor::build<StableState>(
      anchor::field(&StableState::cluster_id), anchor::field(&StableState::self),
      anchor::field(&StableState::boot), anchor::field(&StableState::hard_state));
}

Gen<anchor::Founder> Arbitrary<anchor::Founder>::arbitrary() {
  using anchor::Founder;
  return anchor::build<Founder>(anchor::field(&Founder::id), anchor::field(&Founder::address),
                                anchor::field(&Founder::http_address));
}

Gen<anchor::FoundingProposal> Arbitrary<anchor::FoundingProposal>::arbitrary() {
  using anchor::Founder;
  using anchor::FoundingProposal;
  const auto founders =
      gen::map(gen::nonEmpty(gen::uniqueBy<std::vector<Founder>>(
                   gen::arbitrary<Founder>(), [](const Founder& founder) { return founder.id; })),
               [](std::vector<Founder> unsorted) {
                 std::ranges::sort(unsorted, {}, &Founder::id);
                 return unsorted;
               });
  const auto cluster_id = gen::map(gen::positive<std::uint64_t>(),
                                   [](std::uint64_t id) { return anchor::raft::ClusterId(id); });
  return anchor::build<FoundingProposal>(anchor::field(&FoundingProposal::cluster_id, cluster_id),
                                         anchor::field(&FoundingProposal::founders, founders));
}

Gen<anchor::FoundingHello> Arbitrary<anchor::FoundingHello>::arbitrary() {
  using anchor::FoundingHello;
  return anchor::build<FoundingHello>(
      anchor::field(&FoundingHello::founder), anchor::field(&FoundingHello::nonce),
      anchor::field(&FoundingHello::expect), anchor::field(&FoundingHello::seen),
      anchor::field(&FoundingHello::prepared));
}

Gen<anchor::kv::Condition> Arbitrary<anchor::kv::Condition>::arbitrary() {
  namespace kv = anchor::kv;
  return gen::oneOf(gen::just(kv::Condition(kv::Always{})),
                    gen::just(kv::Condition(kv::IfAbsent{})),
                    gen::just(kv::Condition(kv::IfPresent{})),
                    gen::map(gen::inRange<std::uint64_t>(1, 20), [](std::uint64_t revision) {
                      return kv::Condition(kv::IfModRevision{kv::Revision(revision)});
                    }));
}

Gen<anchor::kv::Put> Arbitrary<anchor::kv::Put>::arbitrary() {
  using anchor::kv::Put;
  return anchor::build<Put>(anchor::field(&Put::key), anchor::field(&Put::value),
                            anchor::field(&Put::condition), anchor::field(&Put::want_previous),
                            anchor::field(&Put::lease), anchor::field(&Put::ttl));
}

Gen<anchor::kv::Delete> Arbitrary<anchor::kv::Delete>::arbitrary() {
  using anchor::kv::Delete;
  return anchor::build<Delete>(anchor::field(&Delete::key), anchor::field(&Delete::condition),
                               anchor::field(&Delete::want_previous));
}

Gen<anchor::kv::KeyRange> Arbitrary<anchor::kv::KeyRange>::arbitrary() {
  using anchor::kv::KeyRange;
  const auto end = gen::oneOf(gen::just(std::optional<std::string>()),
                              gen::map(gen::arbitrary<std::string>(), [](std::string key) {
                                return std::optional<std::string>(std::move(key));
                              }));
  return anchor::build<KeyRange>(anchor::field(&KeyRange::start),
                                 anchor::field(&KeyRange::end, end));
}

Gen<anchor::kv::DeleteRange> Arbitrary<anchor::kv::DeleteRange>::arbitrary() {
  using anchor::kv::DeleteRange;
  return anchor::build<DeleteRange>(anchor::field(&DeleteRange::range));
}

Gen<anchor::kv::Compare> Arbitrary<anchor::kv::Compare>::arbitrary() {
  namespace kv = anchor::kv;
  using With = std::variant<std::uint64_t, anchor::Bytes>;
  return anchor::build<kv::Compare>(
      anchor::field(&kv::Compare::key),
      anchor::field(&kv::Compare::target,
                    gen::map(gen::inRange(0, 6),
                             [](int target) { return static_cast<kv::CompareTarget>(target); })),
      anchor::field(
          &kv::Compare::compare,
          gen::map(gen::inRange(0, 4),
                   [](int compare) { return static_cast<kv::CompareOperator>(compare); })),
      anchor::field(&kv::Compare::with,
                    anchor::any_of_kinds<With, std::uint64_t, anchor::Bytes>()));
}

Gen<anchor::kv::Operation> Arbitrary<anchor::kv::Operation>::arbitrary() {
  namespace kv = anchor::kv;
  const auto put = anchor::build<kv::PutOperation>(
      anchor::field(&kv::PutOperation::key), anchor::field(&kv::PutOperation::value),
      anchor::field(&kv::PutOperation::want_previous), anchor::field(&kv::PutOperation::lease));
  const auto erase =
      anchor::build<kv::DeleteOperation>(anchor::field(&kv::DeleteOperation::range),
                                         anchor::field(&kv::DeleteOperation::want_previous));
  const auto get = anchor::build<kv::GetOperation>(
      anchor::field(&kv::GetOperation::range), anchor::field(&kv::GetOperation::limit),
      anchor::field(&kv::GetOperation::keys_only), anchor::field(&kv::GetOperation::reverse));
  const auto widen = [](auto operation) { return kv::Operation(std::move(operation)); };
  return gen::oneOf(gen::map(put, widen), gen::map(erase, widen), gen::map(get, widen));
}

Gen<anchor::kv::Transaction> Arbitrary<anchor::kv::Transaction>::arbitrary() {
  using anchor::kv::Transaction;
  return gen::scale(0.3, anchor::build<Transaction>(anchor::field(&Transaction::compare),
                                                    anchor::field(&Transaction::success),
                                                    anchor::field(&Transaction::failure)));
}

Gen<anchor::kv::GrantLease> Arbitrary<anchor::kv::GrantLease>::arbitrary() {
  using anchor::kv::GrantLease;
  return anchor::build<GrantLease>(anchor::field(&GrantLease::ttl));
}

Gen<anchor::kv::RevokeLease> Arbitrary<anchor::kv::RevokeLease>::arbitrary() {
  using anchor::kv::RevokeLease;
  return anchor::build<RevokeLease>(anchor::field(&RevokeLease::id));
}

Gen<anchor::kv::ExpireLeases> Arbitrary<anchor::kv::ExpireLeases>::arbitrary() {
  using anchor::kv::ExpireLeases;
  return anchor::build<ExpireLeases>(anchor::field(&ExpireLeases::term),
                                     anchor::field(&ExpireLeases::leases));
}

Gen<anchor::kv::LeaseStatus> Arbitrary<anchor::kv::LeaseStatus>::arbitrary() {
  using anchor::kv::LeaseStatus;
  return anchor::build<LeaseStatus>(
      anchor::field(&LeaseStatus::ttl), anchor::field(&LeaseStatus::remaining),
      anchor::field(&LeaseStatus::keys), anchor::field(&LeaseStatus::more_keys));
}

Gen<anchor::kv::CloseSession> Arbitrary<anchor::kv::CloseSession>::arbitrary() {
  using anchor::kv::CloseSession;
  return anchor::build<CloseSession>(anchor::field(&CloseSession::id));
}

Gen<anchor::kv::ExpireSessions> Arbitrary<anchor::kv::ExpireSessions>::arbitrary() {
  using anchor::kv::ExpireSessions;
  using Idle = ExpireSessions::Idle;
  const auto idle =
      anchor::build<Idle>(anchor::field(&Idle::id), anchor::field(&Idle::last_sequence));
  return anchor::build<ExpireSessions>(
      anchor::field(&ExpireSessions::sessions, gen::container<std::vector<Idle>>(idle)));
}

Gen<anchor::kv::ChangeSettings> Arbitrary<anchor::kv::ChangeSettings>::arbitrary() {
  using anchor::kv::ChangeSettings;
  using anchor::kv::SettingValue;
  const auto names =
      gen::map(gen::inRange<std::size_t>(0, anchor::kv::kSettings.size()),
               [](std::size_t at) { return std::string(anchor::kv::kSettings[at].name); });
  const auto value = anchor::build<SettingValue>(anchor::field(&SettingValue::name, names),
                                                 anchor::field(&SettingValue::value));
  return anchor::build<ChangeSettings>(
      anchor::field(&ChangeSettings::values, gen::container<std::vector<SettingValue>>(value)));
}

Gen<anchor::kv::ChangeAccess> Arbitrary<anchor::kv::ChangeAccess>::arbitrary() {
  namespace kv = anchor::kv;
  return gen::exec([] {
    const auto text = gen::arbitrary<std::string>();
    const auto ranges = gen::arbitrary<std::vector<kv::KeyRange>>();
    const std::string name = *text;
    const std::string hash = *text;
    const auto roles = *gen::arbitrary<std::vector<std::string>>();
    return *gen::elementOf(std::vector<kv::ChangeAccess>{
        {kv::SetRole{{name, {kv::Right::kBackup, kv::Right::kMonitor}, *ranges, *ranges}}},
        {kv::RemoveRole{name}},
        {kv::AddUser{name, roles, hash, *text}},
        {kv::ChangeUser{name, roles, hash}},
        {kv::ChangeUser{name, std::vector<std::string>(), std::nullopt}},
        {kv::ChangeUser{name, std::nullopt, ""}},
        {kv::RemoveUser{name}},
        {kv::AddToken{name, hash}},
        {kv::RevokeToken{name, *gen::arbitrary<std::uint64_t>()}},
        {kv::RecoverRoot{hash}},
        {kv::SwitchAccess{*gen::arbitrary<bool>()}}});
  });
}

Gen<anchor::kv::CheckDigest> Arbitrary<anchor::kv::CheckDigest>::arbitrary() {
  using anchor::kv::CheckDigest;
  return anchor::build<CheckDigest>(anchor::field(&CheckDigest::number));
}

Gen<anchor::kv::JudgeDigest> Arbitrary<anchor::kv::JudgeDigest>::arbitrary() {
  using anchor::kv::JudgeDigest;
  const auto digest = anchor::any_optional<std::uint64_t>();
  return anchor::build<JudgeDigest>(anchor::field(&JudgeDigest::number),
                                    anchor::field(&JudgeDigest::digest, digest));
}

Gen<anchor::kv::Command> Arbitrary<anchor::kv::Command>::arbitrary() {
  namespace kv = anchor::kv;
  const auto command = [](kv::CommandBody body, const std::optional<kv::SessionWrite>& session,
                          const anchor::Caller& caller) {
    kv::Command made(std::move(body), session);
    made.caller = caller;
    return made;
  };
  const auto write = anchor::build<kv::SessionWrite>(anchor::field(&kv::SessionWrite::session),
                                                     anchor::field(&kv::SessionWrite::sequence));
  const auto session = gen::oneOf(gen::just(std::optional<kv::SessionWrite>()),
                                  gen::map(write, [](const kv::SessionWrite& drawn) {
                                    return std::optional<kv::SessionWrite>(drawn);
                                  }));
  return gen::apply(
      command,
      anchor::any_of_kinds<kv::CommandBody, kv::Put, kv::Delete, kv::DeleteRange, kv::Transaction,
                           kv::CloseSession, kv::ExpireSessions, kv::ChangeSettings,
                           kv::CheckDigest, kv::JudgeDigest, kv::GrantLease, kv::RevokeLease,
                           kv::ExpireLeases, kv::ChangeAccess>(),
      session, anchor::any_caller());
}

Gen<anchor::kv::ItemRef> Arbitrary<anchor::kv::ItemRef>::arbitrary() {
  namespace kv = anchor::kv;
  using Fields = kv::Item::Fields;
  const auto fields = anchor::build<Fields>(
      anchor::field(&Fields::create_revision), anchor::field(&Fields::mod_revision),
      anchor::field(&Fields::version), anchor::field(&Fields::lease));
  const auto item =
      gen::apply([](const std::string& key, const anchor::Bytes& value,
                    const Fields& drawn) { return kv::Item::create(key, value.view(), drawn); },
                 gen::arbitrary<std::string>(), gen::arbitrary<anchor::Bytes>(), fields);
  return gen::oneOf(gen::just(kv::ItemRef()), item);
}

Gen<anchor::kv::OperationResult> Arbitrary<anchor::kv::OperationResult>::arbitrary() {
  namespace kv = anchor::kv;
  const auto items = gen::container<std::vector<kv::ItemRef>>(
      gen::suchThat(gen::arbitrary<kv::ItemRef>(),
                    [](const kv::ItemRef& item) { return static_cast<bool>(item); }));
  const auto put = anchor::build<kv::PutResult>(anchor::field(&kv::PutResult::previous));
  const auto erase = anchor::build<kv::DeleteResult>(
      anchor::field(&kv::DeleteResult::deleted), anchor::field(&kv::DeleteResult::previous, items));
  const auto get = anchor::build<kv::GetResult>(
      anchor::field(&kv::GetResult::items, items), anchor::field(&kv::GetResult::count),
      anchor::field(&kv::GetResult::more), anchor::field(&kv::GetResult::keys_only));
  const auto widen = [](auto result) { return kv::OperationResult(std::move(result)); };
  return gen::oneOf(gen::map(put, widen), gen::map(erase, widen), gen::map(get, widen));
}

Gen<anchor::kv::CommandResult> Arbitrary<anchor::kv::CommandResult>::arbitrary() {
  namespace kv = anchor::kv;
  const auto put = anchor::build<kv::PutDone>(anchor::field(&kv::PutDone::revision),
                                              anchor::field(&kv::PutDone::previous),
                                              anchor::field(&kv::PutDone::lease));
  const auto erase = anchor::build<kv::DeleteDone>(anchor::field(&kv::DeleteDone::revision),
                                                   anchor::field(&kv::DeleteDone::deleted),
                                                   anchor::field(&kv::DeleteDone::previous));
  const auto failed =
      anchor::build<kv::ConditionFailed>(anchor::field(&kv::ConditionFailed::revision),
                                         anchor::field(&kv::ConditionFailed::mod_revision));
  const auto widen = [](auto result) { return kv::CommandResult(std::move(result)); };
  const auto just = [](kv::CommandResult result) { return gen::just(std::move(result)); };
  const auto transaction = anchor::build<kv::TransactionDone>(
      anchor::field(&kv::TransactionDone::revision), anchor::field(&kv::TransactionDone::succeeded),
      anchor::field(&kv::TransactionDone::results));
  const auto range = anchor::build<kv::RangeDeleted>(anchor::field(&kv::RangeDeleted::revision),
                                                     anchor::field(&kv::RangeDeleted::deleted));
  return gen::oneOf(
      gen::map(put, widen), gen::map(erase, widen), gen::map(failed, widen),
      gen::map(gen::scale(0.3, transaction), widen), gen::map(range, widen),
      just(kv::SessionOpened{kv::SessionId(7), anchor::Duration(5)}), just(kv::SessionClosed{}),
      just(kv::SessionsExpired{3}), just(kv::SettingsChanged{}), just(kv::OverQuota{}),
      just(kv::SessionUnknown{}), just(kv::SessionExpired{}), just(kv::SessionOutOfOrder{4}),
      just(kv::SessionsFull{}), just(kv::ResultTooLarge{}), just(kv::InvalidCommand{}),
      just(kv::LeaseGranted{kv::LeaseId(9), anchor::Duration(6)}),
      just(kv::LeaseRevoked{kv::Revision(8), 2}), just(kv::LeasesExpired{kv::Revision(8), 3, 4}),
      just(kv::LeaseUnknown{}), just(kv::LeasesFull{}));
}

}  // namespace rc
