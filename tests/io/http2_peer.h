#pragma once

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/assert.h"

// The client's side of HTTP/2, frame by frame, so that tests can also break its rules.
namespace anchor::io::http2 {

using Fields = std::vector<std::pair<std::string, std::string>>;

inline constexpr std::size_t kFrameSize = 16 << 10;
inline constexpr std::uint32_t kLargestWindow = INT32_MAX;

inline std::string big_endian(std::size_t number, int bytes = 4) {
  std::string text;
  while (bytes-- > 0) text.push_back(static_cast<char>(number >> (8 * bytes)));
  return text;
}

inline std::uint32_t number_in(std::string_view bytes) {
  std::uint32_t number = 0;
  for (const char byte : bytes) number = number << 8 | static_cast<unsigned char>(byte);
  return number;
}

// Returns a gRPC message with its prefix.
inline std::string framed(std::string_view message) {
  return '\0' + big_endian(message.size()) + std::string(message);
}

inline std::string frame(std::uint8_t type, std::uint8_t flags, std::uint32_t stream,
                         std::string_view payload = {}) {
  return big_endian(payload.size(), 3) + big_endian(type, 1) + big_endian(flags, 1) +
         big_endian(stream) + std::string(payload);
}

inline std::string initial_window(std::uint32_t bytes) {
  return frame(NGHTTP2_SETTINGS, 0, 0,
               big_endian(NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, 2) + big_endian(bytes));
}
inline std::string window_update(std::uint32_t stream, std::uint32_t bytes) {
  return frame(NGHTTP2_WINDOW_UPDATE, 0, stream, big_endian(bytes));
}
inline std::string reset(std::uint32_t stream) {
  return frame(NGHTTP2_RST_STREAM, 0, stream, big_endian(NGHTTP2_CANCEL));
}
inline std::string ping() {
  return frame(NGHTTP2_PING, 0, 0, "12345678");
}

// Returns a string literal of HPACK (RFC 7541, 5.2).
inline std::string literal(std::string_view text) {
  std::string bytes(1, static_cast<char>(std::min<std::size_t>(text.size(), 127)));
  if (text.size() >= 127) {
    std::size_t rest = text.size() - 127;
    for (; rest >= 128; rest >>= 7) bytes.push_back(static_cast<char>(rest | 128));
    bytes.push_back(static_cast<char>(rest));
  }
  return bytes + std::string(text);
}

inline std::string header_block(const Fields& fields) {
  std::string block;
  for (const auto& [name, value] : fields) block += '\0' + literal(name) + literal(value);
  return block;
}

inline Fields call_fields(const std::string& path, const Fields& metadata = {}) {
  Fields fields{{":method", "POST"},
                {":scheme", "http"},
                {":path", path},
                {":authority", "a:1"},
                {"content-type", "application/grpc"}};
  fields.insert(fields.end(), metadata.begin(), metadata.end());
  return fields;
}

// Returns a HEADERS frame, and as many CONTINUATION frames as the block needs.
inline std::string headers(std::uint32_t stream, std::string_view block, bool ends = false) {
  std::string bytes;
  do {
    const std::string_view part = block.substr(0, kFrameSize);
    block.remove_prefix(part.size());
    const int flags = (block.empty() ? NGHTTP2_FLAG_END_HEADERS : 0) |
                      (ends && bytes.empty() ? NGHTTP2_FLAG_END_STREAM : 0);
    bytes += frame(bytes.empty() ? NGHTTP2_HEADERS : NGHTTP2_CONTINUATION,
                   static_cast<std::uint8_t>(flags), stream, part);
  } while (!block.empty());
  return bytes;
}

// Sends data as the server's windows allow, and records what the server sends. Aborts if that is
// malformed. It acknowledges settings, but answers no ping and gives no window by itself.
class Peer {
 public:
  struct Stream {
    std::string unsent{};
    bool ends_after_unsent = false;
    std::size_t window = NGHTTP2_INITIAL_WINDOW_SIZE;

    std::vector<std::map<std::string, std::string>> header_blocks{};
    std::string data{};
    bool ended = false;
    std::optional<std::uint32_t> reset{};

    // Returns the field of the last header block; "none" if there is no such field.
    std::string field(const std::string& name) const {
      const bool has = !header_blocks.empty() && header_blocks.back().contains(name);
      return has ? header_blocks.back().at(name) : "none";
    }
    std::string status() const { return field("grpc-status"); }
  };
  struct GoAway {
    std::uint32_t last_stream = 0;
    std::uint32_t error = 0;
  };

  Peer() { nghttp2_hd_inflate_new(&inflater_); }
  ~Peer() { nghttp2_hd_inflate_del(inflater_); }
  Peer(const Peer&) = delete;
  Peer& operator=(const Peer&) = delete;

  std::uint32_t next_stream() { return std::exchange(next_stream_, next_stream_ + 2); }
  std::uint32_t open(const Fields& fields) {
    const std::uint32_t stream = next_stream();
    streams[stream];
    output += headers(stream, header_block(fields));
    return stream;
  }
  std::uint32_t open(const std::string& path) { return open(call_fields(path)); }
  void send(std::uint32_t stream, std::string_view bytes, bool ends = false) {
    streams[stream].unsent += bytes;
    streams[stream].ends_after_unsent = ends;
    send_unsent(stream);
  }
  std::uint32_t call(const std::string& path, std::string_view message) {
    const std::uint32_t stream = open(path);
    send(stream, framed(message), true);
    return stream;
  }
  void open_windows() {
    output += initial_window(kLargestWindow) +
              window_update(0, kLargestWindow - NGHTTP2_INITIAL_WINDOW_SIZE);
  }
  void answer_ping() { output += frame(NGHTTP2_PING, NGHTTP2_FLAG_ACK, 0, pings.back()); }

  void receive(std::string_view bytes) {
    input_ += bytes;
    std::string_view rest = input_;
    while (rest.size() >= 9 && rest.size() >= 9 + number_in(rest.substr(0, 3))) {
      const std::string_view payload = rest.substr(9, number_in(rest.substr(0, 3)));
      take_frame(rest[3], rest[4], number_in(rest.substr(5, 4)), payload);
      rest.remove_prefix(9 + payload.size());
    }
    input_.erase(0, input_.size() - rest.size());
  }

  std::string output = NGHTTP2_CLIENT_MAGIC + frame(NGHTTP2_SETTINGS, 0, 0);
  std::map<std::uint32_t, Stream> streams;
  std::vector<GoAway> go_aways;
  std::vector<std::string> pings;
  std::size_t ping_answers = 0;

 private:
  void send_unsent(std::uint32_t id) {
    Stream& stream = streams[id];
    std::string_view rest = stream.unsent;
    while (!stream.reset) {
      const std::size_t size = std::min({rest.size(), stream.window, window_, kFrameSize});
      const bool ends = size == rest.size() && std::exchange(stream.ends_after_unsent, false);
      if (size == 0 && !ends) break;
      output += frame(NGHTTP2_DATA, ends ? NGHTTP2_FLAG_END_STREAM : 0, id, rest.substr(0, size));
      rest.remove_prefix(size);
      stream.window -= size;
      window_ -= size;
    }
    stream.unsent.erase(0, stream.unsent.size() - rest.size());
  }

  void take_frame(char type, char flags, std::uint32_t id, std::string_view payload) {
    const bool flagged = (flags & 1) != 0;  // END_STREAM or ACK
    if (type == NGHTTP2_DATA || type == NGHTTP2_HEADERS) {
      Stream& stream = streams[id];
      ANCHOR_ASSERT(!stream.ended, "a frame after the end of its stream");
      stream.ended = flagged;
      if (type == NGHTTP2_HEADERS) return stream.header_blocks.push_back(inflate(payload));
      ANCHOR_ASSERT(stream.header_blocks.size() == 1, "data before the headers");
      stream.data += payload;
    } else if (type == NGHTTP2_RST_STREAM) {
      streams[id].reset = number_in(payload);
    } else if (type == NGHTTP2_SETTINGS && !flagged) {
      output += frame(NGHTTP2_SETTINGS, NGHTTP2_FLAG_ACK, 0);
    } else if (type == NGHTTP2_PING) {
      ping_answers += flagged ? 1 : 0;
      if (!flagged) pings.emplace_back(payload);
    } else if (type == NGHTTP2_GOAWAY) {
      go_aways.push_back({number_in(payload.substr(0, 4)), number_in(payload.substr(4, 4))});
    } else if (type == NGHTTP2_WINDOW_UPDATE && id != 0) {
      streams[id].window += number_in(payload);
      send_unsent(id);
    } else if (type == NGHTTP2_WINDOW_UPDATE) {
      window_ += number_in(payload);
      for (const auto& each : streams) send_unsent(each.first);
    }
  }

  std::map<std::string, std::string> inflate(std::string_view block) {
    std::map<std::string, std::string> fields;
    for (int flags = 0; (flags & NGHTTP2_HD_INFLATE_FINAL) == 0;) {
      nghttp2_nv field{};
      const auto* bytes = reinterpret_cast<const std::uint8_t*>(block.data());
      const ssize_t used =
          nghttp2_hd_inflate_hd2(inflater_, &field, &flags, bytes, block.size(), 1);
      ANCHOR_ASSERT(used >= 0, "a malformed header block");
      block.remove_prefix(static_cast<std::size_t>(used));
      if ((flags & NGHTTP2_HD_INFLATE_EMIT) == 0) continue;
      fields[std::string(field.name, field.name + field.namelen)] =
          std::string(field.value, field.value + field.valuelen);
    }
    nghttp2_hd_inflate_end_headers(inflater_);
    return fields;
  }

  nghttp2_hd_inflater* inflater_ = nullptr;
  std::string input_;
  std::size_t window_ = NGHTTP2_INITIAL_WINDOW_SIZE;
  std::uint32_t next_stream_ = 1;
};

}  // namespace anchor::io::http2
