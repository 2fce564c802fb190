#include "core/base/crc32c.h"

#include <array>

#if defined(__x86_64__)
#define ANCHOR_CRC_TARGET "sse4.2"
#elif defined(__aarch64__)
#include <arm_acle.h>
#include <sys/auxv.h>
#define ANCHOR_CRC_TARGET "+crc"
#endif

namespace anchor {
namespace {

// The reversed Castagnoli polynomial.
constexpr std::uint32_t kPolynomial = 0x82f63b78;

constexpr std::array<std::uint32_t, 256> kTable = [] {
  std::array<std::uint32_t, 256> table{};
  for (std::uint32_t byte = 0; byte < 256; ++byte) {
    std::uint32_t crc = byte;
    for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1) ^ ((crc & 1) != 0 ? kPolynomial : 0);
    table[byte] = crc;
  }
  return table;
}();

#ifdef ANCHOR_CRC_TARGET
// The instruction takes up to three cycles, but a new one can start in each. So three adjacent
// stripes are computed together, and then combined.
constexpr std::size_t kStripeBytes = 256;

// For each byte of a state and each of its values: the state after a stripe of zeros.
constexpr auto kAfterStripe = [] {
  std::array<std::array<std::uint32_t, 256>, 4> tables{};
  for (std::size_t bit = 0; bit < 32; ++bit) {
    std::uint32_t state = 1U << bit;
    for (std::size_t i = 0; i < kStripeBytes; ++i) state = (state >> 8) ^ kTable[state & 0xff];
    // The function is linear.
    for (std::size_t byte = 0; byte < 256; ++byte) {
      if ((byte >> bit % 8 & 1) != 0) tables[bit / 8][byte] ^= state;
    }
  }
  return tables;
}();

std::uint64_t after_stripe(std::uint64_t state) {
  return kAfterStripe[0][state & 0xff] ^ kAfterStripe[1][state >> 8 & 0xff] ^
         kAfterStripe[2][state >> 16 & 0xff] ^ kAfterStripe[3][state >> 24 & 0xff];
}

bool has_instructions() {
#if defined(__x86_64__)
  return __builtin_cpu_supports("sse4.2");
#else
  return (::getauxval(AT_HWCAP) & HWCAP_CRC32) != 0;
#endif
}

[[gnu::target(ANCHOR_CRC_TARGET)]] std::uint64_t with_word(std::uint64_t state,
                                                           const std::byte* at) {
  std::uint64_t word = 0;
  std::memcpy(&word, at, sizeof(word));
#if defined(__x86_64__)
  return __builtin_ia32_crc32di(state, word);
#else
  return __crc32cd(static_cast<std::uint32_t>(state), word);
#endif
}

[[gnu::target(ANCHOR_CRC_TARGET)]] std::uint32_t with_byte(std::uint32_t state, std::byte byte) {
#if defined(__x86_64__)
  return __builtin_ia32_crc32qi(state, static_cast<std::uint8_t>(byte));
#else
  return __crc32cb(state, static_cast<std::uint8_t>(byte));
#endif
}

[[gnu::target(ANCHOR_CRC_TARGET)]] std::uint32_t with_instructions(ByteView bytes,
                                                                   std::uint32_t crc) {
  std::uint64_t state = ~crc;
  const std::byte* at = bytes.data();
  std::size_t left = bytes.size();
  for (; left >= 3 * kStripeBytes; at += 3 * kStripeBytes, left -= 3 * kStripeBytes) {
    std::uint64_t second = 0;
    std::uint64_t third = 0;
    for (std::size_t i = 0; i < kStripeBytes; i += 8) {
      state = with_word(state, at + i);
      second = with_word(second, at + kStripeBytes + i);
      third = with_word(third, at + 2 * kStripeBytes + i);
    }
    state = after_stripe(after_stripe(state) ^ second) ^ third;
  }
  for (; left >= 8; at += 8, left -= 8) state = with_word(state, at);
  auto low = static_cast<std::uint32_t>(state);
  for (; left > 0; ++at, --left) low = with_byte(low, *at);
  return ~low;
}
#endif

}  // namespace

std::uint32_t crc32c_portable(ByteView bytes, std::uint32_t crc) {
  crc = ~crc;
  for (const std::byte byte : bytes) {
    crc = (crc >> 8) ^ kTable[(crc ^ static_cast<std::uint32_t>(byte)) & 0xff];
  }
  return ~crc;
}

std::uint32_t crc32c(ByteView bytes, std::uint32_t crc) {
#ifdef ANCHOR_CRC_TARGET
  if (has_instructions()) return with_instructions(bytes, crc);
#endif
  return crc32c_portable(bytes, crc);
}

}  // namespace anchor
