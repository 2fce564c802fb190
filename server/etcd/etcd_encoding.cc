#include "server/etcd/etcd_encoding.h"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/util/json_util.h>

#include <algorithm>
#include <array>
#include <utility>

#include "core/base/assert.h"
#include "core/base/text.h"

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

void append_element(std::string& text, const Message& element, const Field& field, Form form,
                    bool after_element) {
  if (form == Form::kJson) {
    text.append(after_element ? "," : "").append(to_json(element));
  } else {
    text += field_head(field.number, element.ByteSizeLong());
    element.AppendToString(&text);
  }
}

}  // namespace

std::optional<Status> decode(std::string_view bytes, Form form, Message& message) {
  // The library would write a line to the server's log for each string that is not UTF-8.
  [[maybe_unused]] static auto* const kLogger = protobuf::SetLogHandler(nullptr);
  if (form == Form::kGrpc) {
    if (message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return std::nullopt;
    return Status{Code::kInvalidArgument, "the request is not a valid protobuf message"};
  }
  if (trimmed(bytes).empty()) return std::nullopt;
  // Each element takes the parser about a microsecond. No valid request has that many.
  constexpr std::ptrdiff_t kJsonElements = 50'000;
  if (std::ranges::count(bytes, ',') + std::ranges::count(bytes, '{') > kJsonElements) {
    return request_too_large();
  }
  protobuf::util::JsonParseOptions options;
  options.ignore_unknown_fields = true;
  const auto parsed =
      protobuf::util::JsonStringToMessage({bytes.data(), bytes.size()}, &message, options);
  if (parsed.ok()) return std::nullopt;
  constexpr std::size_t kShownBytes = 200;
  return Status{Code::kInvalidArgument, "the request is not valid (keys and values are base64): " +
                                            parsed.message().substr(0, kShownBytes).ToString()};
}

std::vector<Bytes> split_json_objects(const Bytes& body) {
  const std::string_view text = body.text();
  std::vector<Bytes> objects;
  std::size_t begin = 0;
  std::ptrdiff_t depth = 0;
  bool in_string = false;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (in_string && text[at] == '\\') {
      ++at;
    } else if (text[at] == '"') {
      in_string = !in_string;
    } else if (!in_string && text[at] == '{') {
      ++depth;
    } else if (!in_string && text[at] == '}' && --depth == 0) {
      objects.push_back(body.slice(begin, at + 1 - begin));
      begin = at + 1;
    }
  }
  if (!trimmed(text.substr(begin)).empty())
    objects.push_back(body.slice(begin, text.size() - begin));
  return objects;
}

void set_key_value(pb::KeyValue& to, const kv::Item& item, bool key_only) {
  to.mutable_key()->assign(item.key());
  to.mutable_value()->assign(key_only ? std::string_view() : as_text(item.value()));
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
    if (const Message* element = segment.rest ? segment.rest() : nullptr) {
      append_element(part, *element, segment.field, form_,
                     std::exchange(segment.after_element, true));
    } else {
      segment.rest = nullptr;
      ++next_;
    }
  }
}

io::HttpResponse Encoded::as_answer() && {
  io::HttpResponse response;
  if (form_ == Form::kJson) response.add_header("Content-Type", "application/json");
  if (std::ranges::none_of(segments_, [](const Segment& each) { return bool(each.rest); })) {
    take(std::get<std::string>(response.body), SIZE_MAX);
    return response;
  }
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
    fields.AppendToString(&text());
    size_bytes_ += fields.GetCachedSize();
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
    const Message* element = elements();
    if (element == nullptr) return;
    if (form_ == Form::kJson && !any) separate(&field);
    const std::size_t before = text().size();
    append_element(text(), *element, field, form_, any);
    size_bytes_ += text().size() - before;
  }
  Elements ahead = elements;
  const Message* element = ahead();
  if (element == nullptr) return;
  if (form_ == Form::kJson && !any) separate(&field);
  // Only gRPC needs the size in advance.
  for (; form_ == Form::kGrpc && element != nullptr && size_bytes_ <= kResponseBytes;
       element = ahead()) {
    const std::size_t size = element->ByteSizeLong();
    size_bytes_ += field_head(field.number, size).size() + size;
  }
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
