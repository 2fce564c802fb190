// Loaded before the C library by a program under test. Stands in for a bug in applying a put of the
// value "deadly" to the key "poison": only kv::Item::create() copies a value right behind its key.
// CRASH_BY is "abort", "fault", "exception" or "memory".
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <atomic>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <new>
#include <string_view>

extern "C" long real_sysconf(int name) noexcept __asm__("__sysconf");

namespace {

std::atomic<bool> memory_is_gone = false;

void crash(std::string_view how) {
  ::prctl(PR_SET_DUMPABLE, 0);
  if (how == "abort") std::abort();
  if (how == "exception") throw std::bad_alloc();
  if (how == "fault")
    *static_cast<volatile char*>(
        ::mmap(nullptr, 1, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)) = 0;
  // The machine's memory shrinks, which spares the test from filling it.
  memory_is_gone = true;
  while (true) ::pause();
}

bool follows_key(const char* place) {
  constexpr std::string_view kKey = "poison";
  const bool same_page = reinterpret_cast<std::uintptr_t>(place) % 4096 >= kKey.size();
  return same_page && std::string_view(place - kKey.size(), kKey.size()) == kKey;
}

}  // namespace

extern "C" long sysconf(int name) noexcept {
  return name == _SC_PHYS_PAGES && memory_is_gone ? 64 : real_sysconf(name);
}

extern "C" void* memcpy(void* to, const void* from, std::size_t size) noexcept {
  if (std::string_view(static_cast<const char*>(from), size) == "deadly" &&
      follows_key(static_cast<const char*>(to))) {
    crash(std::getenv("CRASH_BY"));
  }
  // The compiler may turn a direct call into one of memcpy().
  const volatile auto move = &::memmove;
  return move(to, from, size);
}
