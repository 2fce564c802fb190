#include "server/api/key_ranges.h"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <memory>
#include <utility>
#include <vector>

#include "core/base/text.h"
#include "core/kv/keys/folders.h"
#include "core/kv/keys/range_view.h"
#include "core/kv/types/limits.h"
#include "io/text/json_bytes.h"
#include "server/api/answer_parts.h"

namespace anchor::server {
namespace {

// A page ends at this size. Each part of it is built in one go, while the event loop waits: for
// about a millisecond.
constexpr std::size_t kPageBytes = 4 << 20;
// It also ends after this many folders, or when they have this size. They are found in one go, and
// stay in memory until the page ends.
constexpr std::size_t kPageFolders = 1000;
constexpr std::size_t kFolderBytes = 128 << 10;

// Starts to load the first cache lines of a value. Neighbouring keys are often far apart in memory.
[[gnu::always_inline]] inline void prefetch(ByteView value) {
  for (std::size_t at = 0; at < value.size() && at < 512; at += 64) __builtin_prefetch(&value[at]);
  if (!value.empty()) __builtin_prefetch(&value.back());
}

// A cursor is one of these bytes and the key of `next`, in base64url without padding.
constexpr char kAscending = 'a';
constexpr char kDescending = 'd';

std::string cursor_of(std::string_view next, bool reverse) {
  std::string text = base64(as_bytes((reverse ? kDescending : kAscending) + std::string(next)));
  std::erase(text, '=');
  std::ranges::replace(text, '+', '-');
  std::ranges::replace(text, '/', '_');
  return text;
}

std::optional<std::string> decoded_cursor(std::string text) {
  std::ranges::replace(text, '-', '+');
  std::ranges::replace(text, '_', '/');
  text.append((4 - text.size() % 4) % 4, '=');
  auto bytes = base64_decoded(text);
  if (!bytes || bytes->size() < 2 || bytes->size() > 1 + kv::kKeyBytes) return std::nullopt;
  return bytes->front() == kAscending || bytes->front() == kDescending ? bytes : std::nullopt;
}

class Page {
 public:
  Page(const RangeRead& read, const PageOptions& options)
      : view_(read.view), readable_(read.readable), options_(options) {
    if (!options.folders_after) keys_.emplace(view_, options.reverse);
    if (!keys_) level_.emplace(view_, readable_, *options.folders_after, options.reverse);
  }

  std::optional<std::string> next() {
    if (ended_) return std::nullopt;
    std::string part;
    if (begun_) part.reserve(io::kPartBytes + io::kPartBytes / 8);
    if (!std::exchange(begun_, true)) {
      part.push_back('{');
      append_number(part, "revision", view_.revision().value());
      part.append(",\"kvs\":[");
    }
    while (part.size() < io::kPartBytes && !full() && peek() != nullptr) {
      keys_ ? take_key(part) : take_entry(part);
      if (bytes_ + part.size() >= kPageBytes) break;
    }
    bytes_ += part.size();
    if (full() || peek() == nullptr) end(part);
    return part;
  }

 private:
  const kv::Item* peek() { return keys_ ? keys_->peek().get() : level_->peek(); }

  bool full() const {
    return options_.count_only || (options_.limit > 0 && count_ >= options_.limit) ||
           bytes_ >= kPageBytes || folder_count_ >= kPageFolders || folders_.size() >= kFolderBytes;
  }

  void take_key(std::string& part) {
    const kv::Item& item = *keys_->next();
    if (keys_->peek() && !options_.keys_only) prefetch(keys_->peek()->stored_value());
    append_key(part, item);
  }

  void take_entry(std::string& part) {
    const kv::FolderReader::Entry entry = level_->next();
    if (entry.folder.empty()) return append_key(part, *entry.item);
    ++count_;
    ++folder_count_;
    last_ = entry.folder;
    folders_.append(folders_.empty() ? "{" : ",{");
    io::append_bytes(folders_, "prefix", "key_encoding", entry.folder);
    append_number(folders_, "count", entry.key_count);
    folders_.push_back('}');
  }

  void append_key(std::string& part, const kv::Item& item) {
    ++count_;
    last_ = item.key();
    if (std::exchange(has_keys_, true)) part.push_back(',');
    append_item(part, item, options_.keys_only);
  }

  void end(std::string& part) {
    ended_ = true;
    part.append("],");
    if (level_) part.append("\"folders\":[").append(folders_).append("],");
    append_number(part, "count", level_ ? kv::count_keys(view_, readable_) : view_.count());
    const bool more = !options_.count_only && peek() != nullptr;
    part.append(more ? ",\"more\":true," : ",\"more\":false}");
    if (more) {
      // The next page starts at this key; in reverse order, it starts below this key.
      const std::string_view next = options_.reverse ? last_ : peek()->key();
      io::append_bytes(part, "next", "next_encoding", next);
      part.append("\"cursor\":\"").append(cursor_of(next, options_.reverse)).append("\"}");
    }
    part.push_back('\n');
  }

  const kv::RangeView view_;
  const std::vector<kv::KeyRange> readable_;
  const PageOptions options_;
  // One of these reads the view.
  std::optional<kv::RangeView::Reader> keys_;
  std::optional<kv::FolderReader> level_;
  std::string folders_;      // as JSON; they follow the keys
  std::uint64_t count_ = 0;  // of keys and folders
  std::size_t folder_count_ = 0;
  std::size_t bytes_ = 0;
  std::string_view last_;
  bool has_keys_ = false;
  bool begun_ = false;
  bool ended_ = false;
};

}  // namespace

bool RangeParameters::take(const QueryParameter& parameter) {
  const std::string& name = parameter.name;
  for (const auto& [bound, key] :
       {std::pair("prefix", &prefix_), std::pair("start", &start_), std::pair("end", &end_)}) {
    if (name != bound) continue;
    *key = parameter.value;
    if (parameter.value.size() > kv::kKeyBytes && !error_) {
      error_ = bad_parameter(name + " has more than 4096 bytes");
    }
    return true;
  }
  if (!take_page_option(parameter)) return false;
  page_parameter_ = name;
  return true;
}

bool RangeParameters::take_page_option(const QueryParameter& parameter) {
  for (const auto& [name, flag] :
       {std::pair("keys", &page_.keys_only), std::pair("count", &page_.count_only),
        std::pair("reverse", &page_.reverse), std::pair("folders", &folders_)}) {
    if (parameter.name != name) continue;
    auto error = read_flag(parameter, *flag);
    if (!error_) error_ = std::move(error);
    return true;
  }
  if (parameter.name == "cursor") {
    // A loop over pages may begin with an empty cursor.
    if (parameter.value.empty()) return true;
    cursor_ = decoded_cursor(parameter.value);
    if (!cursor_ && !error_) error_ = bad_parameter("cursor must be the field cursor of a page");
    return true;
  }
  if (parameter.name != "limit") return false;
  constexpr std::uint64_t kMost = std::numeric_limits<std::uint64_t>::max();
  const auto limit = parse_number(parameter.value, 1, kMost);
  if (!limit && !error_) error_ = bad_parameter("limit must be " + number_from(1, kMost));
  page_.limit = limit.value_or(0);
  return true;
}

std::optional<ApiError> RangeParameters::error() const {
  if (error_ || !cursor_ || (cursor_->front() == kDescending) == page_.reverse) return error_;
  return bad_parameter("cursor is of a list in the other order; give all pages the same reverse");
}

kv::KeyRange RangeParameters::range() const {
  kv::KeyRange range = kv::KeyRange::of_bounds(prefix_, start_, end_);
  if (!cursor_) return range;
  const std::string next = cursor_->substr(1);
  return range.within(page_.reverse ? kv::KeyRange{.end = next} : kv::KeyRange{.start = next});
}

PageOptions RangeParameters::page() const {
  PageOptions page = page_;
  if (folders_) page.folders_after = prefix_.value_or("").size();
  return page;
}

io::HttpResponse render(const RangeRead& read, const AnswerOptions& options) {
  io::HttpResponse response;
  response.add_header("Content-Type", "application/json");
  response.add_header("Cache-Control", "no-cache");
  add_read_headers(read.revision, read.applied_index, read.age, response);
  // The page's reader points into its view, so the page must not be moved.
  response.body = [page = std::make_unique<Page>(read, options.page)] { return page->next(); };
  return response;
}

io::HttpResponse render(const kv::RangeDeleted& done, const AnswerOptions& /*options*/) {
  return keys_deleted_answer(done.revision, done.deleted);
}

}  // namespace anchor::server
