#include "io/system/find_program.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>

namespace anchor::io {

std::optional<std::string> find_program(std::string_view name) {
  std::array<char, 4096> self{};
  const ssize_t size = ::readlink("/proc/self/exe", self.data(), self.size());
  std::string_view places(self.data(), size > 0 ? static_cast<std::size_t>(size) : 0);
  std::string all(places.substr(0, places.rfind('/')));
  if (const char* path = std::getenv("PATH"); path != nullptr) all.append(":").append(path);
  for (places = all; !places.empty();) {
    const std::string_view place = places.substr(0, places.find(':'));
    places.remove_prefix(std::min(place.size() + 1, places.size()));
    std::string program = std::string(place).append("/").append(name);
    if (!place.empty() && ::access(program.c_str(), X_OK) == 0) return program;
  }
  return std::nullopt;
}

}  // namespace anchor::io
