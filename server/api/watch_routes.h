#pragma once

#include <expected>
#include <optional>
#include <string>

#include "core/kv/store/store.h"
#include "core/replica/reads/watches.h"
#include "io/http/http_message.h"
#include "server/requests/api_errors.h"
#include "server/requests/request_parts.h"

namespace anchor::server {

// GET /watch: a stream of the changes of one key, or of all keys with a prefix.
struct WatchRequest {
  WatchedKeys keys;
  // The first revision to show; nullopt: only changes after the request.
  std::optional<kv::Revision> from{};
  // The last revision to show. With it, `from` defaults to the oldest revision of the history.
  std::optional<kv::Revision> to{};
  // Whether events include the key-value before the change.
  bool previous = false;
  // Whether to send progress events, which name the revision up to which all changes were sent.
  bool progress = false;
  ErrorStyle error_style = ErrorStyle::kJson;
};

std::expected<WatchRequest, ApiError> parse_watch_request(const io::HttpRequest& request,
                                                          const HttpTarget& target);

// These functions append the output of a watch to a text, as Server-Sent Events (the HTML standard,
// 9.2).

// Appends only an id: all changes up to this revision were shown. A client that reconnects sends
// the id. It is not an event, so programs that know only events never see it.
void append_position(std::string& text, kv::Revision revision);
// Appends "put" with the new key-value, or "delete". With `previous` it includes "prev", the
// key-value before the change (null if there was none). Only the last event of a revision has an
// id: a client that reconnects with it has seen the whole revision.
void append_event(std::string& text, const Watches::Event& event, bool previous);
// Appends that all changes up to `revision` were shown. `position` is the event's id: the same
// revision, or a later one if the watch starts in the future. `stale`: other servers may be far
// ahead.
void append_progress(std::string& text, kv::Revision revision, kv::Revision position,
                     bool stale = false);
// Appends that the watch ends, because changes that it needs were compacted. The client reads the
// state, and watches from there. The id is the store's revision: otherwise an EventSource, which
// reconnects by itself, would request the compacted changes again and again.
void append_resync(std::string& text, const Watches::Resync& resync);

}  // namespace anchor::server
