#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/kv/commands/command.h"
#include "tests/core/base/base_generators.h"

// Draws commands that affect each other: they use few keys and few sessions, and limits that are
// soon reached. Call these functions within a property.
namespace anchor::kv {

inline std::string draw_key() {
  return draw_one_of({"a", "ab", "b", "c"});
}

// At most three of the longest values fit into one result.
inline Bytes draw_value() {
  if (draw_below(25) == 24) return Bytes::copy_of(std::string(600'000, 'v'));
  return Bytes::copy_of(draw_one_of<std::string>({"", "1", "2", std::string(300, 'v')}));
}

inline KeyRange draw_range() {
  const std::uint64_t kind = draw_below(4);
  if (kind == 0) return KeyRange::of_key(draw_key());
  if (kind == 1) return KeyRange::of_prefix(draw_key());
  return kind == 2 ? KeyRange{draw_key(), draw_key()} : KeyRange();
}

// Often LeaseId(0), which means no lease.
inline LeaseId draw_lease() {
  return LeaseId(draw_one_of<std::uint64_t>({0, 0, 0, 0, 1, 2, 3, UINT64_MAX}));
}

// With `extended`, these functions also draw what needs Capability::kExtendedCommands.
inline Compare draw_compare(bool extended) {
  Compare compare{.key = draw_key(),
                  .target = static_cast<CompareTarget>(draw_below(extended ? 7 : 6)),
                  .compare = static_cast<CompareOperator>(draw_below(4)),
                  .with = draw_below(4)};
  if (compare.target == CompareTarget::kValue) compare.with = draw_value();
  if (compare.target == CompareTarget::kEtcdLease) {
    compare.with = static_cast<std::uint64_t>(etcd_id_of(draw_lease()));
  }
  if (extended && draw_flag()) compare.range = draw_range();
  return compare;
}

inline Transaction draw_transaction(bool extended);

inline Operation draw_operation(bool extended) {
  switch (draw_below(extended ? 6 : 4)) {
    case 0:
    case 1:
      return PutOperation{draw_key(),
                          draw_value(),
                          draw_flag(),
                          draw_lease(),
                          extended && draw_below(4) == 3,
                          extended && draw_below(4) == 3};
    case 2:
      return DeleteOperation{draw_range(), draw_flag()};
    case 3:
      return GetOperation{draw_range(), draw_below(3), draw_flag(), draw_flag()};
    case 4:
      return ViewOperation{draw_range(), Revision(draw_flag() ? draw_below(12) : 0)};
    default:
      return draw_transaction(draw_flag());
  }
}

inline std::vector<Operation> draw_operations(std::uint64_t most, bool extended = false) {
  std::vector<Operation> operations(draw_below(most + 1));
  for (Operation& operation : operations) operation = draw_operation(extended);
  return operations;
}

inline Transaction draw_transaction(bool extended) {
  std::vector<Compare> compares(draw_below(3));
  for (Compare& compare : compares) compare = draw_compare(extended);
  return {std::move(compares), draw_operations(3, extended), draw_operations(2, extended)};
}

inline Condition draw_condition() {
  return draw_one_of<Condition>(
      {Always{}, Always{}, IfAbsent{}, IfPresent{}, IfModRevision{Revision(1 + draw_below(11))}});
}

// Some of the names and values are invalid.
inline ChangeSettings draw_settings() {
  const auto value = [](const char* name, std::initializer_list<std::uint64_t> values) {
    return SettingValue{name, draw_one_of(values)};
  };
  return {{draw_one_of(
      {value("history_revisions", {0, 1, 3, 1000}), value("history_bytes", {0, 500, 100'000}),
       value("quota_bytes", {0, 4096, 1 << 20, 3 << 20}), value("session_count", {1, 2, 5}),
       value("lease_count", {1, 3}), value("no such setting", {1})})}};
}

inline CommandBody draw_rare_body() {
  switch (draw_below(12)) {
    case 0:
    case 1:
      return OpenSession{};
    case 2:
      return CloseSession{SessionId(draw_below(4))};
    case 3:
      return ExpireSessions{{{SessionId(draw_below(4)), draw_below(3)}}};
    case 4:
      return RevokeLease{draw_lease()};
    case 5:
      return ExpireLeases{1, {draw_lease(), draw_lease()}, LeaseId(draw_below(5))};
    case 6:
      return CheckDigest{draw_below(3)};
    case 7:
      return JudgeDigest{draw_below(3), draw_one_of<std::optional<std::uint64_t>>({{}, 7})};
    case 8:
      return draw_settings();
    case 9:
      return Compact{Revision(draw_below(12))};
    case 10:
      return LogIn{std::string(draw_one_of({kTokenHashBytes, kTokenHashBytes, 1UZ}), 'h'),
                   draw_below(4), 1 + draw_below(4)};
    default:
      return DeleteRange{draw_range()};
  }
}

inline CommandBody draw_body() {
  const std::uint64_t kind = draw_below(32);
  if (kind < 6) {
    return Put{draw_key(),  draw_value(), draw_condition(),
               draw_flag(), draw_lease(), draw_one_of<Duration>({0s, 0s, 0s, 10s, -1s})};
  }
  if (kind < 8) return Delete{draw_key(), draw_condition(), draw_flag()};
  if (kind < 17) return draw_transaction(kind >= 12);
  if (kind < 20) return GrantLease{draw_one_of<Duration>({1s, 60s, 60s, 0s}), draw_lease()};
  return draw_rare_body();
}

inline Command draw_command() {
  Command command(draw_body());
  if (draw_below(3) == 2) command.session = SessionWrite{SessionId(draw_below(3)), draw_below(4)};
  return command;
}

// Half of the sequences raise the feature level to Capability::kExtendedCommands near their
// beginning.
inline std::vector<Command> draw_commands() {
  auto commands = *rc::gen::scale(
      2.0, rc::gen::container<std::vector<Command>>(rc::gen::exec([] { return draw_command(); })));
  if (draw_flag()) {
    const auto at = static_cast<std::ptrdiff_t>(draw_below(commands.size() / 4 + 1));
    commands.emplace(commands.begin() + at,
                     ChangeSettings{{{"feature_level", level_of(Capability::kExtendedCommands)}}});
  }
  return commands;
}

}  // namespace anchor::kv
