#pragma once

// Decodes and encodes etcd's messages, as protobuf for gRPC and as JSON for the gateway.

#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/kv/types/item.h"
#include "proto/etcd.pb.h"
#include "server/etcd/messages/etcd_errors.h"

namespace anchor::etcd {

using Message = google::protobuf::Message;

// Returns what is wrong with the bytes, which may be untrusted; nullopt if `message` was filled.
std::optional<Status> decode(std::string_view bytes, Form form, Message& message);
// Splits the body of a JSON stream after each object. Does not check the parts.
std::vector<Bytes> split_json_objects(const Bytes& body);

// What a message gets of an item's value. With kSize, it gets as many bytes of any content.
enum class ValuePart : std::uint8_t { kAll, kSize, kNothing };
void set_key_value(pb::KeyValue& to, const kv::Item& item, ValuePart part = ValuePart::kAll);

// A field whose type is a message.
struct Field {
  int number = 0;
  std::string_view name{};
  bool repeated = false;
};

// Returns the next element of a list, valid until the next call; null at the end. A copy continues
// from the same place by itself. An element that is only measured gets ValuePart::kSize.
using Elements = std::function<const Message*(ValuePart)>;

// The message that such a function fills for each element. A copy is empty, because the last
// element may have a large value, and is not needed again.
template <typename Element>
struct ElementBuffer {
  ElementBuffer() = default;
  ElementBuffer(const ElementBuffer& /*other*/) {}
  ElementBuffer& operator=(const ElementBuffer&) = delete;

  Element message;
};

// A response, ready to be sent. The elements of long lists are encoded only as the client reads
// them, so a response needs little memory however large it is.
class Encoded {
 public:
  bool empty() const { return next_ == segments_.size(); }
  // Appends the next bytes to `part`, until that has about `size_bytes` or this object is empty.
  void take(std::string& part, std::size_t size_bytes);
  // Encodes about this many of the next bytes now. The next take() appends them all.
  void encode_ahead(std::size_t size_bytes);
  // Returns the answer to a call that has this one response.
  io::HttpResponse as_answer() &&;

 private:
  friend class Encoder;
  // Bytes, followed by the rest of a list, if there is one.
  struct Segment {
    std::string text{};
    Elements rest{};
    Field field{};
    bool after_element = false;
  };

  Form form_{};
  std::vector<Segment> segments_{1};
  std::size_t next_ = 0;
  // For each list that is not encoded yet, the largest element: the list keeps a copy of one.
  std::size_t element_bytes_ = 0;
};

// Builds a response from its fields, in their order.
class Encoder {
 public:
  Encoder(Form form, bool in_stream);

  // Adds the fields that are set to the current message.
  void add(const Message& fields);
  // Make a field of the current message, or the next element of that field, the current message.
  void begin(const Field& field);
  void end();
  // Adds all elements of a repeated field. Takes time for each, but keeps only the first ones.
  void add_list(const Field& field, Elements elements);

  // Returns an error if the response exceeds gRPC's limit of 2 GiB. Call once.
  std::expected<Encoded, Status> finish();

 private:
  struct Open {
    int number = 0;           // of the field
    std::size_t segment = 0;  // for protobuf: gets the tag and the length
    std::uint64_t begins_at = 0;
    bool has_fields = false;  // for JSON
    int list = 0;             // for JSON: the field whose list has not ended yet
  };

  std::string& text() { return encoded_.segments_.back().text; }
  void write(std::string_view bytes);
  // Writes the JSON that precedes the next fields, or the next value of `field`.
  void separate(const Field* field);
  void close_json();

  const Form form_;
  const bool in_stream_;
  Encoded encoded_;
  std::uint64_t size_bytes_ = 0;
  Open current_;
  std::vector<Open> enclosing_;
};

// Returns a response that consists of one message.
Encoded encode(const Message& message, Form form, bool in_stream = false);

}  // namespace anchor::etcd
