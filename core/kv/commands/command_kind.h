#pragma once

#include <array>
#include <variant>

#include "core/kv/commands/command.h"

namespace anchor::kv {

// Returns the name of the command's kind, for operators.
inline const char* kind_name(const CommandBody& body) {
  static constexpr std::array kNames{"put",
                                     "delete",
                                     "delete_range",
                                     "transaction",
                                     "open_session",
                                     "close_session",
                                     "expire_sessions",
                                     "change_settings",
                                     "check_digest",
                                     "judge_digest",
                                     "grant_lease",
                                     "revoke_lease",
                                     "expire_leases",
                                     "change_access",
                                     "compact",
                                     "log_in",
                                     "change_compression",
                                     "add_dictionary",
                                     "drop_dictionary",
                                     "recompress",
                                     "drop_history",
                                     "set_prefix_quota",
                                     "set_user_quota",
                                     "revoke_leases_of_user"};
  static_assert(kNames.size() == std::variant_size_v<CommandBody>);
  return kNames[body.index()];
}

}  // namespace anchor::kv
