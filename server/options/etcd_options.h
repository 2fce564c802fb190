#pragma once

#include <string>
#include <vector>

#include "core/base/result.h"
#include "server/options/etcd_flags.h"
#include "server/options/options_file.h"

namespace anchor::server {

struct TranslatedFlags {
  std::vector<ChosenOption> chosen;  // one for each of anchor's options
  std::vector<std::string> notes;
  // As in Options.
  bool force_new_cluster = false;
  bool skip_size_check = false;
  std::string first_start_error{};
  std::vector<std::string> lowered_limits{};
  std::vector<std::string> void_guards{};
};

// Translates etcd's flags into anchor's options. Fails for a flag that would change security or
// meaning, and has no counterpart.
Result<TranslatedFlags> translate_etcd_flags(const EtcdFlags& flags);

// As in etcd, a founder's URLs in --initial-cluster need only resolve like its advertised ones, and
// the cluster records the former. Makes them the advertised ones. May block to look up names,
// and fails if a lookup does.
Result<void> adopt_listed_urls(Options& options);

}  // namespace anchor::server
