// Decodes the questions of damaged members, and the answers that they get.

#include "core/repair/repair_messages.h"

#include "fuzz/round_trip.h"

namespace anchor::fuzz {
namespace {

void check(const Bytes& frame) {
  check_round_trip(frame, repair::decode_question, repair::encode_question);
  check_round_trip(frame, repair::decode_answer, repair::encode_answer,
                   [](const repair::Answer& a, const repair::Answer& b) {
                     return repair::encode_answer(a) == repair::encode_answer(b);
                   });
}

}  // namespace
}  // namespace anchor::fuzz

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto input = anchor::fuzz::as_view(data, size);
  anchor::fuzz::check(anchor::Bytes::copy_of(input));
  anchor::fuzz::check(anchor::fuzz::mend_frame(input));
  return 0;
}
