// Forced into every compilation. Cap'n Proto 0.9's headers compare a C string with a StringPtr, but
// leave that to reversed operators, which C++20 does not consider for this class.
#pragma once
#include <capnp/common.h>
#include <kj/string.h>

#if CAPNP_VERSION_MAJOR == 0
namespace kj {
inline bool operator==(const char* a, const StringPtr& b) {
  return StringPtr(a) == b;
}
inline bool operator!=(const char* a, const StringPtr& b) {
  return !(StringPtr(a) == b);
}
}  // namespace kj
#endif
