#include "sim/actors/compression_operator.h"

#include <array>
#include <string>
#include <vector>

namespace anchor::sim {

void CompressionOperator::start() {
  if (every_ == Duration()) return;
  driver_.after(choices_.between(0us, 2 * every_, Stream::kCompression, 1), [this] {
    if (draw(8) == 0) driver_.perform(Purge{{draw(driver_.size())}});
    const Server server{draw(2) == 0 ? Server::kLeader : draw(driver_.size())};
    const kv::Command change(choose_change());
    if (draw(4) == 0) put_cold_value();
    // A forwarded write may so outlast the dictionary with which it was compressed.
    if (draw(8) == 0) {
      driver_.perform(Intercept{.effect = Intercept::Effect::kDelay,
                                .kind = MessageKind::kForward,
                                .late = 100ms * static_cast<int>(1 + draw(10)),
                                .count = 2,
                                .lasts = 100ms});
    }
    driver_.perform(Request{server, change, draw(16) == 0 ? users_.caller_for(0) : users_.root()});
    start();
  });
}

// No client overwrites it, so only a pass of the leader changes its form.
void CompressionOperator::put_cold_value() {
  const std::string value = std::to_string(++cold_values_) + std::string(100, '.');
  const kv::Put put{"cold" + std::to_string(draw(3)), Bytes::copy_of(value), {}};
  driver_.perform(Request{.body = kv::Command(put), .caller = users_.root()});
}

void CompressionOperator::finish() {
  if (every_ == Duration() || draw(2) == 0) return;
  for (const kv::Command& command :
       {kv::Command(kv::ChangeSettings{{{"compression", 0}}}),
        kv::Command(kv::ChangeCompression{.retires_dictionaries = true})})
    driver_.perform(Request{.body = command, .caller = users_.root()});
}

kv::CommandBody CompressionOperator::choose_change() {
  const kv::Settings& settings = driver_.model().settings();
  if (settings.compression == 0 && draw(2) == 0) return kv::ChangeSettings{{{"compression", 1}}};
  const std::uint64_t kind = draw(10);
  if (kind == 0) return kv::ChangeSettings{{{"compression", 0}}};
  if (kind == 1) return kv::Compact{driver_.model().revision(driver_.checker().commit_index())};
  if (kind < 4) {
    const std::uint64_t revisions = std::array{0U, 1U, 3U, 10U, 30U, 1000U}[draw(6)];
    return kv::ChangeSettings{{{"history_revisions", revisions}}};
  }
  if (kind >= 6) return kv::ChangeCompression{.retires_dictionaries = true};
  // The empty prefix is invalid.
  constexpr std::array kPrefixes{"k0", "k1", "k1", "k1-", "k2", "j", "j0", ""};
  std::vector<std::string> prefixes(draw(3));
  for (std::string& prefix : prefixes) prefix = kPrefixes.at(draw(kPrefixes.size()));
  // These come close to the limit on the number of prefixes.
  for (std::size_t more = draw(8) == 0 ? kv::Compression::kExcludedMost - 1 : 0; more > 0; --more)
    prefixes.push_back("x" + std::to_string(more));
  if (draw(settings.has(kv::Capability::kPrefixChanges) ? 2 : 8) != 0)
    return kv::ChangeCompression{std::move(prefixes), draw(8) == 0};
  // Another change may remove the same prefix first.
  std::vector<std::string> removed = driver_.model().compression_rules().excluded;
  std::erase_if(removed, [this](const std::string& /*prefix*/) { return draw(2) == 0; });
  if (draw(8) == 0) removed.emplace_back("k2");
  return kv::ChangeCompression{.added = std::move(prefixes), .removed = std::move(removed)};
}

}  // namespace anchor::sim
