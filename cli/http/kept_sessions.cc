#include "cli/http/kept_sessions.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <cerrno>
#include <sstream>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

namespace anchor::cli {
namespace {

using SteadyTime = std::chrono::steady_clock::time_point;  // comparable between processes

constexpr std::size_t kListBytes = 16'384;  // enough for kMostSessions
constexpr std::size_t kMostSessions = 64;

// Returns whether the ID can be stored as a word of the list.
bool is_cluster_id(std::string_view id) {
  const auto is_digit = [](unsigned char c) { return std::isxdigit(c) != 0; };
  return !id.empty() && id.size() <= 32 && std::ranges::all_of(id, is_digit);
}

// Locks the file. Other processes hold the lock only for a moment, but one that is paused would
// hold it for long, so this function gives up after some milliseconds.
bool lock(int file) {
  for (int tries = 0; tries < 20; ++tries) {
    if (::flock(file, LOCK_EX | LOCK_NB) == 0) return true;
    if (errno != EWOULDBLOCK) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  return false;
}

// The list of sessions in shared memory, locked by this process.
class SharedList {
 public:
  explicit SharedList(const std::string& name)
      : file_(::shm_open(name.c_str(), O_RDWR | O_CREAT, S_IRUSR | S_IWUSR)) {
    struct stat status{};
    // Another user may have created shared memory with this name.
    open_ = file_ >= 0 && ::fstat(file_, &status) == 0 && status.st_uid == ::geteuid() &&
            (status.st_mode & (S_IRWXG | S_IRWXO)) == 0 && lock(file_);
  }
  ~SharedList() {
    if (file_ >= 0) ::close(file_);  // unlocks it
  }
  SharedList(const SharedList&) = delete;
  SharedList& operator=(const SharedList&) = delete;

  bool open() const { return open_; }

  // Returns the sessions that have not expired.
  std::vector<WriteSession> read() const {
    std::array<char, kListBytes> bytes{};
    const ssize_t size = ::pread(file_, bytes.data(), bytes.size(), 0);
    std::istringstream text(
        std::string(bytes.data(), static_cast<std::size_t>(std::max<ssize_t>(size, 0))));
    std::vector<WriteSession> sessions;
    WriteSession session;
    std::int64_t expires = 0;
    while (text >> session.cluster_id >> session.id >> session.next_sequence >> expires) {
      session.expires = SteadyTime(SteadyTime::duration(expires));
      if (session.expires > std::chrono::steady_clock::now()) sessions.push_back(session);
    }
    return sessions;
  }

  // Returns false if the list could not be written; it is then empty or unchanged.
  bool write(const std::vector<WriteSession>& sessions) const {
    std::ostringstream text;
    for (const WriteSession& session : sessions) {
      text << session.cluster_id << ' ' << session.id << ' ' << session.next_sequence << ' '
           << session.expires.time_since_epoch().count() << '\n';
    }
    const std::string bytes = std::move(text).str();
    // If the process dies between the two calls the list is empty, but never holds a session in
    // use.
    return ::ftruncate(file_, 0) == 0 &&
           ::pwrite(file_, bytes.data(), bytes.size(), 0) == std::ssize(bytes);
  }

 private:
  int file_;
  bool open_ = false;
};

}  // namespace

std::string KeptSessions::default_name() {
  return "/anchorctl-" + std::to_string(::geteuid());
}

std::optional<WriteSession> KeptSessions::take(const std::string& cluster_id) {
  if (!is_cluster_id(cluster_id)) return std::nullopt;
  const SharedList list(name_);
  if (!list.open()) return std::nullopt;
  std::vector<WriteSession> sessions = list.read();
  const auto found = std::ranges::find(sessions, cluster_id, &WriteSession::cluster_id);
  if (found == sessions.end()) return std::nullopt;
  WriteSession session = std::move(*found);
  sessions.erase(found);
  if (!list.write(sessions)) return std::nullopt;
  return session;
}

bool KeptSessions::put_back(const WriteSession& session) {
  if (!is_cluster_id(session.cluster_id)) return false;
  const SharedList list(name_);
  if (!list.open()) return false;
  std::vector<WriteSession> sessions = list.read();
  if (sessions.size() >= kMostSessions) sessions.erase(sessions.begin());
  sessions.push_back(session);
  return list.write(sessions);
}

}  // namespace anchor::cli
