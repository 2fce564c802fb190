#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/bytes.h"
#include "core/kv/store/store_state.h"

namespace anchor::kv {

// The state machine: the replicated state, and the commands that change it. Apply is total and
// deterministic, and depends on nothing outside this class.
class Store : public StoreState {
 public:
  // Applies a log entry's command. Bytes that are not a valid command get an answer too and change
  // nothing.
  CommandResult apply(const Bytes& command);
  CommandResult apply(const Command& command);
  // Returns the first right that the command's caller lacks for it; nullopt if there is none.
  std::optional<Denied> check_rights(const Command& command) const;
  // Runs a transaction without a log entry, at any feature level. Requires: only_reads().
  CommandResult evaluate(const Transaction& transaction, const Caller& caller) const;
  // Returns why evaluate() would refuse the transaction; nullopt if it would run it.
  std::optional<CommandResult> refuse_to_evaluate(const Transaction& transaction,
                                                  const Caller& caller) const;

  // Return an upper bound for the Work of apply() or evaluate(), beyond what the size of the
  // command limits. The jobs of store_jobs.h do the same as those functions, in slices.
  std::uint64_t work_of(const CommandBody& body) const;
  std::uint64_t work_of(const Transaction& transaction) const;

  // Frees memory that the history no longer needs (History::release and renew_next). Does not
  // change the state. Call it between two commands.
  void release_memory(std::size_t effort);
  bool has_unused_memory() const { return history_.has_unused() || history_.is_renewing(); }

  // Turns this state into that of a restored cluster. Drops history, sessions and logins, and skips
  // `gap` revisions, lease ids and session ids, which clients of the old cluster may have seen.
  void skip_ahead(std::uint64_t gap);
  // Drops the keys, their history, the leases and the dictionaries, but keeps the users, the
  // quotas and the settings. The state is then that of no other replica, and must be replaced.
  void drop_keys();
  // Has the effect of the command with kv::raise_to_lowest_level() if the level is below
  // kLowestLevel, and none otherwise. It is for states that are not replicated yet.
  void raise_to_lowest_level();
  // Returns the digest that this state would have if there had never been a dictionary.
  std::uint64_t digest_before_compression() const;

  class Restorer;

 private:
  friend class ApplyJob;

  // Return the answer to a command that must not run, because it is refused or because its session
  // has run it already; nullopt if it is to run.
  std::optional<CommandResult> refuse(const Command& command) const;
  std::optional<CommandResult> refuse_compression(const CommandBody& body) const;
  std::optional<CommandResult> answer_from_session(const SessionWrite& write,
                                                   const CommandBody& body) const;
  Caller caller_of(const Command& command) const {
    return settings_.has(Capability::kAccessControl) ? command.caller : Caller();
  }
  void record_in_session(const SessionWrite& write, const CommandResult& result,
                         const Caller& caller);

  // While access control is on, the caller becomes the owner of new sessions and leases.
  CommandResult run(const CommandBody& body, const Caller& caller);
  CommandResult run_in_session(const SessionWrite& write, const CommandBody& body,
                               const Caller& caller);
  CommandResult put(const Put& command, UserId user);
  CommandResult erase(const Delete& command);
  CommandResult transact(const Transaction& transaction,
                         const std::optional<SessionWrite>& session = {});
  CommandResult grant_lease(const GrantLease& command, UserId user);
  CommandResult open_session(UserId user);
  CommandResult close_session(const CloseSession& command);
  CommandResult expire_sessions(const ExpireSessions& command);
  CommandResult change_settings(const ChangeSettings& command);
  CommandResult change_access(const ChangeAccess& command, const Caller& caller);
  CommandResult compact(const Compact& command);
  CommandResult drop_history(const DropHistory& command);
  CommandResult log_in(const LogIn& command, const Caller& caller);
  CommandResult change_compression(const ChangeCompression& command);
  CommandResult add_dictionary(const AddDictionary& command);
  CommandResult drop_dictionary(const DropDictionary& command);
  CommandResult recompress(const Recompress& command);
  CommandResult check_digest(const CheckDigest& command);
  CommandResult judge_digest(const JudgeDigest& command) const;

  // Includes the answer, which the session keeps, unless it takes only a few bytes.
  Growth growth_in_session(const CommandBody& body) const;
};

}  // namespace anchor::kv
