#include "sim/trace/synonyms.h"

#include <algorithm>
#include <array>
#include <ranges>
#include <string_view>
#include <utility>

#include "core/base/text.h"
#include "sim/trace/grammar.h"

namespace anchor::sim {
namespace {

struct VerbSynonym {
  std::string_view word;
  std::string_view verb;
  std::string_view after_servers;
};

constexpr auto kVerbSynonyms = std::to_array<VerbSynonym>(
    {{"kill", "crash", ""}, {"power-off", "crash", "power"}, {"isolate", "cut", "from others"}});
constexpr auto kSettingSynonyms =
    std::to_array<std::string_view>({"nodes", "rtt", "jitter", "disk"});
constexpr auto kVerbsOnProcesses =
    std::to_array<std::string_view>({"crash", "restart", "pause", "resume", "starve"});

// Turns "VERB leader@10s+2s" into "10s VERB leader for 2s".
Result<void> move_times(TraceLine& line) {
  const std::string word = line.words[1];
  const std::size_t at = word.find('@');
  if (at == std::string::npos) return {};
  if (line.at) return failure("the step has two times");
  const std::size_t plus = std::min(word.find('+', at), word.size());
  const auto time = parse_duration(word.substr(at + 1, plus - at - 1), 0s, Syntax::kLongest);
  if (!time) return failure(harmless(time.error().message));
  line.at = Instant(*time);
  line.words[1].resize(at);
  if (plus < word.size()) line.words.insert(line.words.end(), {"for", word.substr(plus + 1)});
  return {};
}

Words listed_servers(const std::string& list, std::size_t founders) {
  Words servers;
  if (list == "all") {
    for (std::size_t number = 0; number < std::min(founders, kMostServers); ++number)
      servers.push_back(id_of(number).name());
  } else {
    for (const auto part : std::views::split(list, ','))
      servers.emplace_back(part.begin(), part.end());
  }
  return servers.empty() ? Words{list} : servers;
}

}  // namespace

void set_round_trip(Background& background, Duration rtt, Duration jitter) {
  background.delay_least = rtt / 2;
  background.delay_most = rtt / 2 + jitter;
}

void set_average_write(Background& background, Duration average) {
  background.disk_least = average / 2;
  background.disk_most = average + average / 2;
}

bool SettingSynonyms::has(const std::string& word) {
  return std::ranges::count(kSettingSynonyms, word) != 0;
}

Words SettingSynonyms::meanings(const std::string& word) {
  if (word == "rtt") return {"shortest-delay", "longest-delay"};
  if (word == "disk") return {"shortest-write", "longest-write"};
  return {word == "nodes" ? "servers" : word};
}

Result<void> SettingSynonyms::read(const Words& words, Setup& setup) {
  const std::string& name = words.front();
  if (words.size() != 2) return failure("expected one value after " + in_quotes(name));
  if (name == "nodes") return read_setting({"servers", words[1]}, setup);
  const auto time = parse_duration(words[1], 0s, 60s);
  if (!time) return failure(name + ": " + harmless(time.error().message));
  Background& background = setup.background;
  if (name == "jitter") jitter_ = *time;
  if (name == "disk") {
    set_average_write(background, *time);
  } else {
    set_round_trip(background, name == "rtt" ? *time : 2 * background.delay_least, jitter_);
  }
  return {};
}

Result<std::vector<TraceLine>> without_synonyms(TraceLine line, std::size_t founders) {
  if (line.words.empty()) return std::vector{std::move(line)};
  const auto* synonym = std::ranges::find(kVerbSynonyms, line.verb(), &VerbSynonym::word);
  const auto on_processes = [&] { return std::ranges::count(kVerbsOnProcesses, line.verb()) != 0; };
  if (synonym == kVerbSynonyms.end() && !on_processes()) return std::vector{std::move(line)};
  if (line.words.size() == 1) return failure("expected a server after " + in_quotes(line.verb()));
  if (synonym != kVerbSynonyms.end()) {
    const Words rest = split_words(synonym->after_servers).value();
    line.words[0] = synonym->verb;
    line.words.insert(line.words.begin() + 2, rest.begin(), rest.end());
  }
  TRY(move_times(line));
  if (!on_processes()) return std::vector{std::move(line)};
  const Words servers = listed_servers(line.words[1], founders);
  if (servers.size() > kMostServers) return failure("the list has too many servers");
  std::vector<TraceLine> lines;
  for (const std::string& server : servers) lines.emplace_back(line).words[1] = server;
  return lines;
}

std::vector<std::string> all_synonyms() {
  std::vector<std::string> words(kSettingSynonyms.begin(), kSettingSynonyms.end());
  for (const VerbSynonym& synonym : kVerbSynonyms) words.emplace_back(synonym.word);
  return words;
}

}  // namespace anchor::sim
