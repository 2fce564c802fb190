#include "server/etcd/messages/etcd_encoding.h"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/stubs/common.h>
#include <google/protobuf/util/json_util.h>
#if GOOGLE_PROTOBUF_VERSION >= 4022000
#include <absl/log/globals.h>
#endif

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <span>
#include <utility>

#include "core/base/assert.h"
#include "core/base/text.h"
#include "io/text/append_text.h"

namespace anchor::etcd {
namespace {

namespace protobuf = google::protobuf;

// A gRPC message begins with a flag for compression and its length.
constexpr std::size_t kPrefixBytes = 5;
constexpr std::uint64_t kResponseBytes = INT32_MAX;
// Lists are encoded immediately until the response has this size.
constexpr std::uint64_t kImmediateBytes = 128 << 10;

// Returns the tag and the length that precede a field's message.
std::string field_head(int number, std::uint64_t size_bytes) {
  using Stream = protobuf::io::CodedOutputStream;
  constexpr std::uint32_t kLengthDelimited = 2;
  std::array<std::uint8_t, 16> head{};
  std::uint8_t* end = Stream::WriteTagToArray(number << 3 | kLengthDelimited, head.data());
  return {head.data(), Stream::WriteVarint64ToArray(size_bytes, end)};
}

std::string to_json(const Message& message) {
  protobuf::util::JsonPrintOptions options;
  options.preserve_proto_field_names = true;
  std::string json;
  const bool printed = protobuf::util::MessageToJsonString(message, &json, options).ok();
  ANCHOR_ASSERT(printed, "every message has a JSON form");
  return json;
}

// The library needs several microseconds for the JSON of one message, so these functions write that
// of the messages in long lists.
void append_json(std::string& json, const pb::KeyValue& item) {
  const auto append_number = [&](std::string_view name, std::int64_t number) {
    if (number != 0) io::append_text(json, ",\"", name, "\":\"", std::to_string(number), "\"");
  };
  io::append_text(json, R"({"key":")", base64(as_bytes(item.key())), "\"");
  append_number("create_revision", item.create_revision());
  append_number("mod_revision", item.mod_revision());
  append_number("version", item.version());
  if (!item.value().empty())
    io::append_text(json, R"(,"value":")", base64(as_bytes(item.value())), "\"");
  append_number("lease", item.lease());
  json += '}';
}

void append_json(std::string& json, const Message& element) {
  if (const auto* item = dynamic_cast<const pb::KeyValue*>(&element))
    return append_json(json, *item);
  const auto* event = dynamic_cast<const pb::Event*>(&element);
  if (event == nullptr) {
    json += to_json(element);
    return;
  }
  json += event->type() == pb::Event::DELETE ? R"({"type":"DELETE","kv":)" : R"({"kv":)";
  append_json(json, event->kv());
  if (event->has_prev_kv()) append_json(json += R"(,"prev_kv":)", event->prev_kv());
  json += '}';
}

// Requires: `size_bytes` is what the message's ByteSizeLong() has just returned.
void append_binary(std::string& text, const Message& message, std::size_t size_bytes) {
  ANCHOR_ASSERT(size_bytes <= kResponseBytes, "a single message is smaller than 2 GiB");
  // The few fields that follow a large message must not cause a copy of it.
  constexpr std::size_t kFollowingBytes = 32;
  const std::size_t begin = text.size();
  text.resize_and_overwrite(begin + size_bytes + kFollowingBytes, [&](char* data, std::size_t) {
    message.SerializeWithCachedSizesToArray(reinterpret_cast<std::uint8_t*>(data + begin));
    return begin + size_bytes;
  });
}

void append_element(std::string& text, const Message& element, const Field& field, Form form,
                    bool after_element) {
  if (form == Form::kJson) {
    append_json(text.append(after_element ? "," : ""), element);
  } else {
    const std::size_t size_bytes = element.ByteSizeLong();
    append_binary(text += field_head(field.number, size_bytes), element, size_bytes);
  }
}

// Calls `visit` with the position of each character that is not in a string, and the number of
// objects and arrays that are open after it.
template <typename Visit>
void scan_json(std::string_view text, Visit visit) {
  std::ptrdiff_t depth = 0;
  bool in_string = false;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    if (in_string && c == '\\') {
      ++at;
    } else if (c == '"') {
      in_string = !in_string;
    } else if (!in_string) {
      depth += (c == '{' || c == '[') - (c == '}' || c == ']');
      visit(at, depth);
    }
  }
}

// Each element takes the parser about a microsecond. No valid request comes near these limits.
bool is_too_complex(std::string_view json) {
  constexpr std::size_t kElements = 50'000;
  constexpr std::ptrdiff_t kDepth = 100;
  std::size_t elements = 0;
  std::ptrdiff_t deepest = 0;
  scan_json(json, [&](std::size_t at, std::ptrdiff_t depth) {
    elements += json[at] == ',' || json[at] == '{' || json[at] == '[';
    deepest = std::max(deepest, depth);
  });
  return elements > kElements || deepest > kDepth;
}

// Removes what etcd ignores and the library refuses: unknown fields, and line breaks in base64.
void remove_ignored_parts(nlohmann::json& value, const protobuf::Descriptor& type) {
  if (value.is_array()) {
    for (nlohmann::json& element : value) remove_ignored_parts(element, type);
  }
  if (!value.is_object()) return;
  for (auto member = value.begin(); member != value.end();) {
    const protobuf::FieldDescriptor* field = type.FindFieldByName(member.key());
    for (int i = 0; field == nullptr && i < type.field_count(); ++i) {
      if (type.field(i)->json_name() == member.key()) field = type.field(i);
    }
    if (field != nullptr && field->message_type() != nullptr) {
      remove_ignored_parts(*member, *field->message_type());
    }
    if (field != nullptr && field->type() == protobuf::FieldDescriptor::TYPE_BYTES &&
        member->is_string()) {
      *member = without_line_breaks(member->get_ref<const std::string&>());
    }
    member = field == nullptr ? value.erase(member) : std::next(member);
  }
}

// Ignores unknown fields. The library's option for that would also take a misspelt name in an
// enumeration for zero, which could turn a comparison into its opposite.
auto parse_json(std::string_view json, Message& message) {
  auto parsed = protobuf::util::JsonStringToMessage({json.data(), json.size()}, &message);
  if (parsed.ok()) return parsed;
  nlohmann::json value = nlohmann::json::parse(json, nullptr, false);
  if (value.is_discarded()) return parsed;
  remove_ignored_parts(value, *message.GetDescriptor());
  return protobuf::util::JsonStringToMessage(value.dump(), &message);
}

// The library would write a line to the server's log for each string that is not UTF-8.
bool silence_library() {
#if GOOGLE_PROTOBUF_VERSION >= 4022000
  absl::SetMinLogLevel(absl::LogSeverityAtLeast::kFatal);
#else
  protobuf::SetLogHandler(nullptr);
#endif
  return true;
}

}  // namespace

std::optional<Status> decode(std::string_view bytes, Form form, Message& message) {
  [[maybe_unused]] static const bool kSilent = silence_library();
  if (form == Form::kGrpc) {
    if (message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return std::nullopt;
    return Status{Code::kInvalidArgument, "the request is not a valid protobuf message"};
  }
  if (trimmed(bytes).empty()) return std::nullopt;
  if (is_too_complex(bytes)) return request_too_large();
  const auto parsed = parse_json(bytes, message);
  if (parsed.ok()) return std::nullopt;
  constexpr std::size_t kShownBytes = 200;
  return Status{Code::kInvalidArgument, "the request is not valid (keys and values are base64): " +
                                            std::string(parsed.message().substr(0, kShownBytes))};
}

std::vector<Bytes> split_json_objects(const Bytes& body) {
  const std::string_view text = body.text();
  std::vector<Bytes> objects;
  std::size_t begin = 0;
  scan_json(text, [&](std::size_t at, std::ptrdiff_t depth) {
    if (text[at] != '}' || depth != 0) return;
    objects.push_back(body.slice(begin, at + 1 - begin));
    begin = at + 1;
  });
  if (!trimmed(text.substr(begin)).empty())
    objects.push_back(body.slice(begin, text.size() - begin));
  return objects;
}

void set_key_value(pb::KeyValue& to, const kv::Item& item, ValuePart part) {
  to.mutable_key()->assign(item.key());
  if (part == ValuePart::kAll) {
    item.copy_value_to(*to.mutable_value());
  } else {
    to.mutable_value()->resize(part == ValuePart::kSize ? item.value_size() : 0);
  }
  to.set_create_revision(static_cast<std::int64_t>(item.create_revision().value()));
  to.set_mod_revision(static_cast<std::int64_t>(item.mod_revision().value()));
  to.set_version(static_cast<std::int64_t>(item.version()));
  to.set_lease(kv::etcd_id_of(item.lease()));
}

// --- Encoded ------------------------------------------------------------------------------------

void Encoded::take(std::string& part, std::size_t size_bytes) {
  while (!empty() && part.size() < size_bytes) {
    Segment& segment = segments_[next_];
    if (part.empty()) {
      part.swap(segment.text);
    } else {
      part += std::exchange(segment.text, {});
    }
    if (const Message* element = segment.rest ? segment.rest(ValuePart::kAll) : nullptr) {
      append_element(part, *element, segment.field, form_,
                     std::exchange(segment.after_element, true));
    } else {
      // `rest` stays until this object is destroyed on another thread: it may be the last holder of
      // many deleted keys.
      ++next_;
    }
  }
}

void Encoded::encode_ahead(std::size_t size_bytes) {
  Segment ahead;
  take(ahead.text, size_bytes);
  segments_.insert(segments_.begin() + static_cast<std::ptrdiff_t>(next_), std::move(ahead));
}

io::HttpResponse Encoded::as_answer() && {
  io::HttpResponse response;
  if (form_ == Form::kJson) response.add_header("Content-Type", "application/json");
  if (std::ranges::none_of(std::span(segments_).subspan(next_),
                           [](const Segment& each) { return bool(each.rest); })) {
    take(std::get<std::string>(response.body), SIZE_MAX);
    return response;
  }
  response.parts_hold_bytes = element_bytes_;
  for (const Segment& segment : segments_) response.parts_hold_bytes += segment.text.size();
  response.body = [rest = std::move(*this)]() mutable -> std::optional<std::string> {
    std::string part;
    rest.take(part, io::kPartBytes);
    if (part.empty()) return std::nullopt;
    return part;
  };
  return response;
}

// --- Encoder ------------------------------------------------------------------------------------

Encoder::Encoder(Form form, bool in_stream) : form_(form), in_stream_(in_stream) {
  encoded_.form_ = form;
  if (form == Form::kJson) {
    write(in_stream ? R"({"result":{)" : "{");
  } else {
    text().reserve(64);
    text().resize(kPrefixBytes);
  }
}

void Encoder::write(std::string_view bytes) {
  text() += bytes;
  size_bytes_ += bytes.size();
}

void Encoder::separate(const Field* field) {
  if (field != nullptr && current_.list == field->number) return write(",");
  if (std::exchange(current_.list, 0) != 0) write("]");
  if (std::exchange(current_.has_fields, true)) write(",");
  if (field == nullptr) return;
  write("\"" + std::string(field->name) + (field->repeated ? "\":[" : "\":"));
  if (field->repeated) current_.list = field->number;
}

void Encoder::close_json() {
  write(current_.list != 0 ? "]}" : "}");
}

void Encoder::add(const Message& fields) {
  if (form_ == Form::kGrpc) {
    const std::size_t size_bytes = fields.ByteSizeLong();
    append_binary(text(), fields, size_bytes);
    size_bytes_ += size_bytes;
    return;
  }
  const std::string object = to_json(fields);
  if (object == "{}") return;
  separate(nullptr);
  write(std::string_view(object).substr(1, object.size() - 2));
}

void Encoder::begin(const Field& field) {
  std::vector<Encoded::Segment>& segments = encoded_.segments_;
  if (form_ == Form::kJson) {
    separate(&field);
    write("{");
  } else {
    segments.emplace_back();
  }
  const Open opened{field.number, segments.size() - 1, size_bytes_};
  enclosing_.push_back(std::exchange(current_, opened));
}

void Encoder::end() {
  if (form_ == Form::kJson) {
    close_json();
  } else {
    const std::string head = field_head(current_.number, size_bytes_ - current_.begins_at);
    encoded_.segments_[current_.segment].text.insert(0, head);
    size_bytes_ += head.size();
  }
  current_ = enclosing_.back();
  enclosing_.pop_back();
}

void Encoder::add_list(const Field& field, Elements elements) {
  bool any = false;
  for (; size_bytes_ < kImmediateBytes; any = true) {
    const Message* element = elements(ValuePart::kAll);
    if (element == nullptr) return;
    if (form_ == Form::kJson && !any) separate(&field);
    const std::size_t before = text().size();
    append_element(text(), *element, field, form_, any);
    size_bytes_ += text().size() - before;
  }
  Elements ahead = elements;
  const Message* element = ahead(ValuePart::kSize);
  if (element == nullptr) return;
  if (form_ == Form::kJson && !any) separate(&field);
  // Only gRPC needs the size in advance.
  std::size_t largest = element->ByteSizeLong();
  for (; form_ == Form::kGrpc && element != nullptr && size_bytes_ <= kResponseBytes;
       element = ahead(ValuePart::kSize)) {
    const std::size_t size = element->ByteSizeLong();
    size_bytes_ += field_head(field.number, size).size() + size;
    largest = std::max(largest, size);
  }
  encoded_.element_bytes_ += largest;
  Encoded::Segment& segment = encoded_.segments_.back();
  segment.rest = std::move(elements);
  segment.field = field;
  segment.after_element = any;
  encoded_.segments_.emplace_back();
}

std::expected<Encoded, Status> Encoder::finish() {
  if (size_bytes_ > kResponseBytes) {
    return std::unexpected(
        Status{Code::kResourceExhausted,
               "the response exceeds 2 GiB: set a limit, or use smaller ranges"});
  }
  if (form_ == Form::kJson) {
    close_json();
    if (in_stream_) write("}\n");
  } else {
    std::string& prefix = encoded_.segments_.front().text;
    for (std::size_t i = 1; i < kPrefixBytes; ++i) {
      prefix[i] = static_cast<char>(size_bytes_ >> (8 * (kPrefixBytes - 1 - i)));
    }
  }
  return std::move(encoded_);
}

Encoded encode(const Message& message, Form form, bool in_stream) {
  Encoder encoder(form, in_stream);
  encoder.add(message);
  return *encoder.finish();
}

}  // namespace anchor::etcd
