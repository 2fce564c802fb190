// Loaded before the C library by a program under test. Every name that ends in ".test" or ".test."
// is 127.0.0.1, and "two.test" is 127.0.0.2 before that. The file named by NAME_SERVER_FILE, if it
// exists, has the milliseconds that each such lookup takes; a negative number makes it fail after
// that time.
#include <dlfcn.h>
#include <netdb.h>

#include <chrono>
#include <cstdlib>
#include <fstream>
#include <string_view>
#include <thread>

extern "C" int getaddrinfo(const char* name, const char* service, const addrinfo* hints,
                           addrinfo** found) {
  static const auto real =
      reinterpret_cast<decltype(&getaddrinfo)>(::dlsym(RTLD_NEXT, "getaddrinfo"));
  const std::string_view host = name == nullptr ? "" : name;
  if (!host.ends_with(".test") && !host.ends_with(".test."))
    return real(name, service, hints, found);
  long delay_ms = 0;
  if (const char* file = std::getenv("NAME_SERVER_FILE")) std::ifstream(file) >> delay_ms;
  // The process may have the clock of test_clock.h, which skips.
  const auto end = std::chrono::steady_clock::now() + std::chrono::milliseconds(std::abs(delay_ms));
  while (std::chrono::steady_clock::now() < end)
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  if (delay_ms < 0) return EAI_AGAIN;
  if (host != "two.test") return real("127.0.0.1", service, hints, found);
  if (const int error = real("127.0.0.2", service, hints, found); error != 0) return error;
  addrinfo* last = *found;
  while (last->ai_next != nullptr) last = last->ai_next;
  return real("127.0.0.1", service, hints, &last->ai_next);
}
