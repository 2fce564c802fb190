#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "server/options/options.h"

namespace anchor::server {

// The sections of --help.
enum class OptionGroup : std::uint8_t {
  kBasic,
  kBootstrap,
  kClient,
  kBasicTls,
  kClientTls,
  kPeerTls,
  kOtherTls,
  kElection,
  kStorage,
  kNewCluster,
  kLogging,
  kCompatibility,
  kEmergency
};

// Where --help lists an option: in its group by rising rank, and then in the order of the table.
struct HelpPlace {
  constexpr HelpPlace(OptionGroup in, int at = 0) : group(in), rank(at) {}

  OptionGroup group;
  int rank;
};

// An option, which a flag, an environment variable or a key in a file can set.
struct Option {
  std::string_view name;
  std::string_view placeholder;  // stands for the value; PORT and N mean numbers
  HelpPlace place;
  std::string_view help;
  Result<void> (*apply)(Options&, std::string_view text);
  // The default value; empty if there is none. With `derived`, this is a description: the default
  // follows from other options, and that function returns it, or an empty text for none.
  std::string_view usual{};
  std::string (*derived)(const Options&) = nullptr;
};

std::span<const Option> option_table();
// Returns nullptr if no option has this name.
const Option* find_option(std::string_view name);

// The placeholder of a switch. Its flag needs no value, and it also accepts true and false.
inline constexpr std::string_view kSwitch = "[yes|no]";
bool is_switch(std::string_view name);

}  // namespace anchor::server
