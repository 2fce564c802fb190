#pragma once

// Reads etcd's flags, its variables ETCD_* and its YAML file, without judging their values.

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "server/options/options.h"

namespace anchor::server {

// A switch of anchor that exists only with this command line.
inline constexpr const char* kSkipSizeCheck = "skip-size-check";

// A flag of etcd 3.4 to 3.7. Its name may also be written with "experimental-" before it.
struct EtcdFlag {
  enum class Use : std::uint8_t {
    kTranslated,
    kIgnored,  // it only tunes etcd
    kRefused,  // it changes security or meaning, and anchor has no counterpart
  };
  std::string_view name;
  Use use;
  bool is_switch = false;
  // Of a refused flag: what to do instead, and the value that changes nothing.
  std::string_view advice{};
  std::string_view harmless{};
};
// Returns null if etcd has no such flag.
const EtcdFlag* find_etcd_flag(std::string_view name);

struct EtcdValue {
  std::string text;    // of a switch: "true" or "false"
  std::string name;    // as it was written, for errors
  std::string source;  // such as "flag --name"
};

struct EtcdFlags {
  // By the names in the table. No value is empty: etcd takes that for its default.
  std::map<std::string, EtcdValue, std::less<>> values{};
  // anchor's options that etcd lacks, by name. They override the others, and no file replaces them.
  std::map<std::string, EtcdValue> own_options{};
  std::vector<std::string> notes{};
  bool has_empty_cluster = false;  // the flag --initial-cluster is given without a value
  bool help = false;
  bool version = false;
  bool print_config = false;
};

// Flags override variables. As in etcd, a file replaces both. `arguments` lacks the program's name.
Result<EtcdFlags> read_etcd_flags(std::span<const std::string> arguments,
                                  const Environment& environment);
// Reads the text of such a file, which may be untrusted. `path` is for errors.
Result<void> read_etcd_yaml(const std::string& text, const std::string& path, EtcdFlags& flags);

std::string etcd_help();

}  // namespace anchor::server
