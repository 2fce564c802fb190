#include "server/etcd/messages/etcd_events.h"

#include <utility>

#include "server/requests/event_values.h"

namespace anchor::etcd {
namespace {

constexpr Field kEvents{pb::WatchResponse::kEventsFieldNumber, "events", true};

void set_event_item(pb::KeyValue& to, const kv::ItemRef& item, ValuePart part) {
  set_key_value(to, *item, part == ValuePart::kAll ? ValuePart::kNothing : part);
  if (part == ValuePart::kAll) to.mutable_value()->assign(server::event_value(item));
}

void set_event(pb::Event& event, const kv::Change& change, bool previous, ValuePart part) {
  event.set_type(change.after ? pb::Event::PUT : pb::Event::DELETE);
  pb::KeyValue& current = *event.mutable_kv();
  if (change.after) {
    set_event_item(current, change.after, part);
  } else {
    current.Clear();
    current.mutable_key()->assign(change.key());
    current.set_mod_revision(static_cast<std::int64_t>(change.revision.value()));
  }
  if (previous && change.before) {
    set_event_item(*event.mutable_prev_kv(), change.before, part);
  } else {
    event.clear_prev_kv();
  }
}

}  // namespace

std::expected<Encoded, Status> encode_events(const pb::WatchResponse& head, WatchEvents events,
                                             bool previous, Form form) {
  Encoder encoder(form, true);
  encoder.add(head);
  encoder.add_list(kEvents,
                   [events = std::move(events), previous,
                    event = ElementBuffer<pb::Event>()](ValuePart part) mutable -> const Message* {
                     if (events.empty()) return nullptr;
                     set_event(event.message, events.front(), previous, part);
                     events.pop_front();
                     return &event.message;
                   });
  return encoder.finish();
}

}  // namespace anchor::etcd
