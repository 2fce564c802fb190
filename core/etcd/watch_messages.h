#pragma once

// The requests and responses of a stream of etcd's watches.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <variant>
#include <vector>

#include "core/replica/reads/watches.h"

namespace anchor::etcd {

// A watch's name is its watch_id. This one is that of responses for the whole stream, or no watch.
inline constexpr std::int64_t kNoWatch = -1;

struct CreateWatch {
  kv::KeyRange range{};
  std::int64_t name = 0;  // zero: the server chooses one
  kv::Revision from{};    // zero: after the revision of the response
  bool hides_puts = false;
  bool hides_deletes = false;
  bool previous = false;
  bool fragments = false;
  bool notifies_progress = false;
  bool from_is_negative = false;  // then the watch is refused
};
struct CancelWatch {
  std::int64_t name = 0;
};
struct RequestProgress {};
using WatchCommand = std::variant<CreateWatch, CancelWatch, RequestProgress>;

// Changes that a watch sends, in order. A copy is cheap, and any thread may use it.
class WatchEvents {
 public:
  explicit WatchEvents(std::vector<Watches::Event> first, kv::History::Excerpt rest = {});

  bool empty() const { return next_ == first_->size() && rest_.empty(); }
  // Both require: !empty().
  const kv::Change& front() const {
    return next_ < first_->size() ? (*first_)[next_].change : rest_.front();
  }
  void pop_front();
  // Removes and returns the first event, and as many more as fit into `size_bytes` with it.
  WatchEvents take_front(std::size_t size_bytes);

  // Returns the approximate size of the events; SIZE_MAX if they include an excerpt.
  std::size_t size_bytes() const;

 private:
  std::shared_ptr<const std::vector<Watches::Event>> first_;
  std::size_t next_ = 0;
  kv::History::Excerpt rest_;
};

struct WatchResponse {
  // The watch, or each of the stream, has sent all events up to the revision.
  struct Progress {};
  struct Created {};
  enum class Invalid : std::uint8_t {
    kKeyTooLong,
    kEmptyRange,
    kNameTaken,
    kTooManyWatches,
    kNegativeRevision,
  };
  struct Refused {
    std::variant<Invalid, kv::Denied> reason;
  };
  // Whole revisions, or a fragment of them. No other response comes between fragments.
  struct Events {
    WatchEvents events;
    bool previous = false;  // the client wants the key-values before the changes
    bool continued = false;
  };
  // These two and kv::Denied end the watch.
  struct Cancelled {};
  struct Compacted {
    kv::Revision oldest;  // from which a watch can begin
  };
  using Body = std::variant<Progress, Created, Refused, Events, Cancelled, Compacted, kv::Denied>;

  std::int64_t name = kNoWatch;
  kv::Revision revision;
  Body body;
};

}  // namespace anchor::etcd
