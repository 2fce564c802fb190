#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <utility>

namespace anchor::chaos {

// The API that a client uses: anchor's own over HTTP, or etcd's over gRPC.
enum class Api : std::uint8_t { kNative, kEtcd };
inline constexpr std::array kApis{Api::kNative, Api::kEtcd};

// Returns the API of the client, watcher, holder or lock with this number.
inline Api api_of(std::uint32_t number) {
  return kApis[number % kApis.size()];
}

inline std::string describe(Api api) {
  return api == Api::kEtcd ? "etcd's API" : "anchor's API";
}

template <typename Value>
class ByApi {
 public:
  Value& operator[](Api api) { return values_[std::to_underlying(api)]; }
  const Value& operator[](Api api) const { return values_[std::to_underlying(api)]; }

 private:
  std::array<Value, kApis.size()> values_{};
};

}  // namespace anchor::chaos
