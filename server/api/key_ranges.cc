#include "server/api/key_ranges.h"

#include <cstdint>
#include <limits>
#include <memory>
#include <utility>

#include "core/base/text.h"
#include "core/kv/keys/range_view.h"
#include "core/kv/types/limits.h"
#include "io/text/json_bytes.h"
#include "server/api/answer_parts.h"

namespace anchor::server {
namespace {

// A page ends at this size. Each part of it is built in one go, while the event loop waits: for
// about a millisecond.
constexpr std::size_t kPageBytes = 4 << 20;

// Starts to load the first cache lines of a value. Neighbouring keys are often far apart in memory.
[[gnu::always_inline]] inline void prefetch(ByteView value) {
  for (std::size_t at = 0; at < value.size() && at < 512; at += 64) __builtin_prefetch(&value[at]);
  if (!value.empty()) __builtin_prefetch(&value.back());
}

class Page {
 public:
  Page(kv::RangeView view, const PageOptions& options)
      : view_(std::move(view)), options_(options), reader_(view_, options.reverse) {}

  std::optional<std::string> next() {
    if (ended_) return std::nullopt;
    std::string part;
    if (begun_) part.reserve(io::kPartBytes + io::kPartBytes / 8);
    if (!std::exchange(begun_, true)) {
      part.push_back('{');
      append_number(part, "revision", view_.revision().value());
      part.append(",\"kvs\":[");
    }
    while (part.size() < io::kPartBytes && !full() && reader_.peek()) {
      if (count_++ > 0) part.push_back(',');
      last_ = reader_.next().get();
      if (reader_.peek() && !options_.keys_only) prefetch(reader_.peek()->stored_value());
      append_item(part, *last_, options_.keys_only);
      if (bytes_ + part.size() >= kPageBytes) break;
    }
    bytes_ += part.size();
    if (full() || !reader_.peek()) end(part);
    return part;
  }

 private:
  bool full() const {
    return options_.count_only || (options_.limit > 0 && count_ >= options_.limit) ||
           bytes_ >= kPageBytes;
  }

  void end(std::string& part) {
    ended_ = true;
    part.append("],");
    append_number(part, "count", view_.count());
    const bool more = reader_.peek() && !options_.count_only;
    part.append(more ? ",\"more\":true," : ",\"more\":false}");
    if (more) {
      // The next page starts at this key; in reverse order, it starts below this key.
      const kv::Item* next = options_.reverse ? last_ : reader_.peek().get();
      io::append_bytes(part, "next", "next_encoding", next->key());
      part.back() = '}';
    }
    part.push_back('\n');
  }

  const kv::RangeView view_;
  const PageOptions options_;
  kv::RangeView::Reader reader_;
  std::uint64_t count_ = 0;
  std::size_t bytes_ = 0;
  const kv::Item* last_ = nullptr;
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
        std::pair("reverse", &page_.reverse)}) {
    if (parameter.name != name) continue;
    auto error = read_flag(parameter, *flag);
    if (!error_) error_ = std::move(error);
    return true;
  }
  if (parameter.name != "limit") return false;
  constexpr std::uint64_t kMost = std::numeric_limits<std::uint64_t>::max();
  const auto limit = parse_number(parameter.value, 1, kMost);
  if (!limit && !error_) error_ = bad_parameter("limit must be " + number_from(1, kMost));
  page_.limit = limit.value_or(0);
  return true;
}

io::HttpResponse render(const RangeRead& read, const AnswerOptions& options) {
  io::HttpResponse response;
  response.add_header("Content-Type", "application/json");
  response.add_header("Cache-Control", "no-cache");
  add_read_headers(read.revision, read.applied_index, read.age, response);
  // The page's reader points into its view, so the page must not be moved.
  response.body = [page = std::make_unique<Page>(read.view, options.page)] { return page->next(); };
  return response;
}

io::HttpResponse render(const kv::RangeDeleted& done, const AnswerOptions& /*options*/) {
  return keys_deleted_answer(done.revision, done.deleted);
}

}  // namespace anchor::server
