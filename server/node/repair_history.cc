#include "server/node/repair_history.h"

#include <algorithm>
#include <sstream>
#include <utility>

#include "io/storage/file.h"

namespace anchor::server {
namespace {

constexpr std::uint64_t kSecondsOfDay = 86'400;
constexpr std::size_t kCasesKept = 100;
constexpr std::size_t kCaseBytesMost = 500;
constexpr const char* kMendingLine = "mending";

// Paths and ids in the text may have any bytes.
std::string as_one_line(std::string text) {
  text.resize(std::min(text.size(), kCaseBytesMost));
  std::ranges::replace_if(text, [](unsigned char byte) { return byte < ' ' || byte > '~'; }, '?');
  return text;
}

// A case that a wrong clock has dated years ahead must not count as recent for all those years.
bool is_within_days(std::uint64_t at, std::uint64_t now, std::uint64_t days) {
  return std::max(at, now) - std::min(at, now) < days * kSecondsOfDay;
}

}  // namespace

RepairHistory::RepairHistory(const std::string& directory) : path_(directory + "/repairs") {
  std::istringstream file(io::read_small_file(path_, 1 << 20).value_or(""));
  for (std::string line; std::getline(file, line);) {
    mending_ = line == kMendingLine;
    std::istringstream words(line);
    Case found;
    if (words >> found.at >> std::ws && std::getline(words, found.text))
      cases_.push_back({found.at, as_one_line(found.text)});
  }
}

void RepairHistory::add(std::uint64_t now, std::string text) {
  if (mending_) return;
  cases_.push_back({now, as_one_line(std::move(text))});
  if (cases_.size() > kCasesKept) cases_.erase(cases_.begin(), cases_.end() - kCasesKept);
  write_file();
}

void RepairHistory::set_mending(bool mending) {
  if (std::exchange(mending_, mending) != mending) write_file();
}

void RepairHistory::write_file() const {
  std::string lines;
  for (const Case& each : cases_) lines += std::to_string(each.at) + " " + each.text + "\n";
  if (mending_) lines += std::string(kMendingLine) + "\n";
  if (const auto file = io::File::open(path_, O_WRONLY | O_CREAT | O_TRUNC | O_NONBLOCK))
    static_cast<void>(file->write_at(0, as_bytes(lines)));
}

bool RepairHistory::has(const std::string& text) const {
  return std::ranges::count(cases_, as_one_line(text), &Case::text) > 0;
}

std::size_t RepairHistory::recent_count(std::uint64_t now) const {
  const auto is_recent = [&](const Case& each) { return is_within_days(each.at, now, 30); };
  return static_cast<std::size_t>(std::ranges::count_if(cases_, is_recent));
}

std::optional<monitor::Warning> RepairHistory::warning(std::uint64_t now) const {
  if (const std::size_t count = recent_count(now); count > 1) {
    return monitor::Warning{
        "its disk had damaged data " + std::to_string(count) + " times in 30 days",
        "replace this disk; " + path_ + " lists the cases, and must not move to the new one"};
  }
  if (unconfirmed_ && is_within_days(unconfirmed_->at, now, 1)) {
    return monitor::Warning{unconfirmed_->text,
                            "that is usual after a power failure; otherwise check the kernel's log",
                            true};
  }
  if (cases_.empty() || !is_within_days(cases_.back().at, now, 1)) return std::nullopt;
  return monitor::Warning{"found damaged data on its disk: " + cases_.back().text,
                          "the server repairs that by itself; check the kernel's log", true};
}

}  // namespace anchor::server
