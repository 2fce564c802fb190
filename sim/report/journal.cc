#include "sim/report/journal.h"

#include <array>

namespace anchor::sim {

std::string_view role_name(Journal::Role role) {
  constexpr std::array kNames{"absent",        "down",      "follower", "learner",
                              "pre-candidate", "candidate", "leader"};
  return kNames.at(static_cast<std::size_t>(role));
}

std::string_view trouble_name(Journal::Trouble trouble) {
  constexpr std::array kNames{"", "paused", "slow disk", "short of space"};
  return kNames.at(static_cast<std::size_t>(trouble));
}

std::string_view fate_text(Fate fate) {
  constexpr std::array kTexts{"delivered",
                              "lost by chance",
                              "lost at a cut",
                              "dropped",
                              "sent to an old address",
                              "lost: the receiver is down",
                              "lost with its connection",
                              "refused",
                              "corrupted"};
  return kTexts.at(static_cast<std::size_t>(fate));
}

}  // namespace anchor::sim
