#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/result.h"
#include "core/base/time.h"
#include "io/text/json_bytes.h"

namespace CLI {
class App;
class Option;
}  // namespace CLI

namespace anchor::cli {

// A declared flag or positional, to which constraints can be added.
class Argument {
 public:
  Argument(CLI::App& verb, CLI::Option& option) : verb_(verb), option_(option) {}

  const Argument& required() const;
  // The flag cannot be combined with `other`, which must have been declared before.
  const Argument& excludes(const char* other) const;
  // Sets `given` if the flag is on the command line.
  const Argument& sets(bool& given) const;

 private:
  CLI::App& verb_;
  CLI::Option& option_;
};

// Declares the flags and positionals of a verb, and binds them to the verb's members, which hold
// the defaults. A name is "--flag", "-f,--flag" or, for a positional, a word; `kind` is the
// placeholder for the value in the help. CLI11 splits the command line, but values are parsed here,
// because CLI11 would read 010 as 8.
class Arguments {
 public:
  explicit Arguments(CLI::App& verb) : verb_(verb) {}

  // Called with each value that was given for the argument.
  using Take = std::function<Result<void>(const std::string&)>;
  Argument add(const char* name, const char* kind, const char* help, Take take);
  // `parse` takes the text, and returns a Result with the value for `target`.
  template <typename Parse, typename Target>
  Argument parsed(const char* name, const char* kind, const char* help, Parse parse,
                  Target& target) {
    return add(name, kind, help, [parse, &target](const std::string& text) -> Result<void> {
      target = TRY(parse(text));
      return {};
    });
  }

  Argument text(const char* name, const char* kind, const char* help, std::string& target);
  Argument text(const char* name, const char* kind, const char* help,
                std::optional<std::string>& target);
  // Accepts one of the words in `kind`, for example "table|json|raw".
  Argument choice(const char* name, const char* kind, const char* help, std::string& target);
  // Takes all remaining words.
  Argument words(const char* name, const char* kind, const char* help,
                 std::vector<std::string>& target);
  Argument flag(const char* name, const char* help, bool& target);
  // These two functions declare a repeatable flag.
  Argument each(const char* name, const char* kind, const char* help, Take take);
  Argument texts(const char* name, const char* kind, const char* help,
                 std::vector<std::string>& target);
  // Declares a repeatable flag whose values are separated by commas. Empty values are skipped.
  Argument list(const char* name, const char* kind, const char* help, Take take);
  // Declares a repeatable flag that takes a prefix, or the start and the end of a range of keys.
  using Ranges = std::vector<std::vector<std::string>>;
  Argument ranges(const char* name, const char* help, Ranges& target);

  struct Range {
    std::uint64_t low = 0;
    std::uint64_t high = io::kLastNumber;
  };
  Argument number(const char* name, const char* help, Range range, std::uint64_t& target);
  Argument number(const char* name, const char* help, Range range,
                  std::optional<std::uint64_t>& target);
  struct Span {
    Duration least{};
    Duration most = std::chrono::hours(24);
  };
  Argument duration(const char* name, const char* help, Span span, Duration& target);
  Argument duration(const char* name, const char* help, Span span, std::optional<Duration>& target);

  // Declares the required positional `key`, which must not be empty.
  Argument key(std::string& target);
  // Declares the required positional `name`, of a user or a role.
  Argument user_name(const char* kind, const char* help, std::string& target);
  // Does the same for one that exists, whose name may be of etcd's form.
  Argument existing_name(const char* kind, const char* help, std::string& target);
  // Declares --consistency, for reads.
  Argument consistency(std::string& target);

  // Returns the word in a form that CLI11 leaves alone: it would split "[a,b]" in two, and end the
  // verb at "++".
  static std::string escaped(std::string word);
  // Passes the values that CLI11 found to their targets. An error names the flag. The parser calls
  // this once.
  Result<void> take();

 private:
  struct Value {
    std::string name;
    CLI::Option* option;
    Take take;
    std::string word{};  // CLI11 stores what it finds here, and needs both members
    std::vector<std::string> words{};
  };

  CLI::App& verb_;
  std::deque<Value> values_;
};

// Checks whether the text may be the name of a user or a role.
Result<void> check_access_name(const std::string& name);
// Also accepts the names that etcd's rules allow.
Result<void> check_existing_name(const std::string& name);

}  // namespace anchor::cli
