#include "io/net/unix_socket.h"

#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include "io/loop/uv_support.h"

namespace anchor::io {
namespace {

std::unexpected<Error> cannot_listen_at(const std::string& path, int error) {
  return failure(describe_uv_error("cannot listen on the socket " + path, -error));
}

int new_unix_socket() {
  return ::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
}

sockaddr_un address_at(const std::string& path) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  path.copy(&address.sun_path[0], sizeof(address.sun_path) - 1);
  return address;
}

bool is_stale_socket(const sockaddr* address) {
  const int probe = new_unix_socket();
  if (probe < 0) return false;
  const bool refused = ::connect(probe, address, sizeof(sockaddr_un)) != 0 && errno == ECONNREFUSED;
  ::close(probe);
  return refused;
}

}  // namespace

Result<void> check_socket_path(const std::string& path) {
  if (path.size() >= sizeof(sockaddr_un::sun_path)) return cannot_listen_at(path, ENAMETOOLONG);
  struct stat found{};
  if (::lstat(path.c_str(), &found) == 0 && !S_ISSOCK(found.st_mode))
    return failure(path + " exists and is not a socket: move it away, or give another path");
  const std::filesystem::path folder = std::filesystem::path(path).parent_path() / ".";
  if (::access(folder.c_str(), W_OK | X_OK) != 0) return cannot_listen_at(path, errno);
  return {};
}

Result<int> listen_at_path(const std::string& path, int backlog) {
  TRY(check_socket_path(path));
  const sockaddr_un address = address_at(path);
  const auto* plain = reinterpret_cast<const sockaddr*>(&address);
  if (is_stale_socket(plain)) ::unlink(path.c_str());
  const int socket = new_unix_socket();
  if (socket < 0) return cannot_listen_at(path, errno);
  if (::bind(socket, plain, sizeof(address)) == 0 && ::listen(socket, backlog) == 0) return socket;
  const int error = errno;
  ::close(socket);
  return cannot_listen_at(path, error);
}

Result<int> connect_to_path(const std::string& path) {
  const sockaddr_un address = address_at(path);
  const int socket = new_unix_socket();
  if (socket >= 0 &&
      ::connect(socket, reinterpret_cast<const sockaddr*>(&address), sizeof(address)) == 0)
    return socket;
  const int error = errno;
  if (socket >= 0) ::close(socket);
  return failure(describe_uv_error("cannot connect to the socket " + path, -error));
}

}  // namespace anchor::io
