#pragma once

#include <span>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "server/options/options.h"

namespace anchor::server {

// An option, which a flag, an environment variable or a key in a file can set.
struct Option {
  std::string_view name;
  std::string_view placeholder;  // stands for the value; PORT and N mean numbers
  std::string_view help;
  Result<void> (*apply)(Options&, std::string_view text);
  // The default value; empty if there is none. With `derived`, this is a description: the default
  // follows from other options, and that function returns it, or an empty text for none.
  std::string_view usual{};
  std::string (*derived)(const Options&) = nullptr;
};

std::span<const Option> option_table();

// The placeholder of a switch. Its flag needs no value, and it also accepts true and false.
inline constexpr std::string_view kSwitch = "[yes|no]";
bool is_switch(std::string_view name);

}  // namespace anchor::server
