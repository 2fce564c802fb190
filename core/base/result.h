#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <utility>

namespace anchor {

// An error in the environment. The message tells the operator the cause and, if known, what to do.
// Code matches the kind, never the message.
struct Error {
  enum class Kind : std::uint8_t {
    kOther,
    kSystem,       // a system call or LMDB has failed; the stored data may be intact
    kUnreadable,   // the same, while reading the contents of a file
    kDamaged,      // a member's stored state is damaged or incomplete
    kTornCommit,   // the last commit is incomplete, from damage or only from a crash
    kMissing,      // a file or folder is not at its path
    kLimit,        // a limit of the process or the system is reached; the disk may be sound
    kUnreachable,  // a store of backups is out of reach, and the cause may pass
    kDenied,     // a store of backups refuses the request, for lack of a right or because of a lock
    kTlsFailed,  // a server is at the address, but TLS with it has failed
  };
  std::string message;
  Kind kind = Kind::kOther;
  int error_number = 0;  // the errno of an operation on a file; zero for other errors

  bool is_damage() const { return kind == Kind::kDamaged || kind == Kind::kTornCommit; }
  // Returns an error of the same kind, whose message begins with `context`.
  Error prefixed(const std::string& context) const {
    return {context + message, kind, error_number};
  }

  friend bool operator==(const Error&, const Error&) = default;
};

template <typename T>
using Result = std::expected<T, Error>;

inline std::unexpected<Error> failure(std::string message, Error::Kind kind = Error::Kind::kOther) {
  return std::unexpected(Error{std::move(message), kind});
}

// For TRY. Unlike the value of operator*, this one may be discarded.
template <typename Expected>
decltype(auto) value_of_tried(Expected&& tried) {
  return *std::forward<Expected>(tried);
}

}  // namespace anchor

// Yields the value of a std::expected, or returns its error from the enclosing function. Use it as
// a statement, or as the whole initialiser of a variable or right side of an assignment: a return
// from the middle of a larger expression may skip destructors in g++.
#define TRY(...)                                                                \
  __extension__({                                                               \
    auto&& tried = (__VA_ARGS__);                                               \
    if (!tried.has_value())                                                     \
      return ::std::unexpected(::std::forward<decltype(tried)>(tried).error()); \
    ::anchor::value_of_tried(::std::forward<decltype(tried)>(tried));           \
  })
