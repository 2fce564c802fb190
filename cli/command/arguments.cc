#include "cli/command/arguments.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <ranges>
#include <utility>

#include "core/base/text.h"
#include "core/kv/users/access.h"
#include "io/tls/secrets.h"

namespace anchor::cli {
namespace {

// Returns "--output" for "-o,--output".
std::string name_in_errors(std::string_view name) {
  return std::string(name.substr(name.find(',') + 1));
}

bool is_one_of(std::string_view word, std::string_view choices) {
  return std::ranges::any_of(choices | std::views::split('|'), [&](const auto& choice) {
    return std::string_view(choice.begin(), choice.end()) == word;
  });
}

// Returns "a, b, c" for "a|b|c".
std::string listed(std::string_view choices) {
  std::string list;
  for (const char c : choices) {
    if (c == '|') {
      list += ", ";
    } else {
      list += c;
    }
  }
  return list;
}

template <typename Value, typename Target>
Result<void> store(const Result<Value>& parsed, Target& target) {
  if (!parsed) return std::unexpected(parsed.error());
  target = *parsed;
  return {};
}

}  // namespace

const Argument& Argument::required() const {
  option_.required();
  return *this;
}

const Argument& Argument::excludes(const char* other) const {
  option_.excludes(verb_.get_option(other));
  return *this;
}

const Argument& Argument::sets(bool& given) const {
  option_.each([&given](const std::string&) { given = true; });
  return *this;
}

Argument Arguments::add(const char* name, const char* kind, const char* help, Take take) {
  Value& value = values_.emplace_back(name_in_errors(name), nullptr, std::move(take));
  value.option = verb_.add_option(name, value.word, help)->type_name(kind);
  return {verb_, *value.option};
}

Argument Arguments::words(const char* name, const char* kind, const char* help,
                          std::vector<std::string>& target) {
  Value& value =
      values_.emplace_back(name, nullptr, [&target](const std::string& word) -> Result<void> {
        target.push_back(word);
        return {};
      });
  value.option = verb_.add_option(name, value.words, help)->type_name(kind);
  return {verb_, *value.option};
}

Argument Arguments::text(const char* name, const char* kind, const char* help,
                         std::string& target) {
  return add(name, kind, help, [&target](const std::string& text) -> Result<void> {
    target = text;
    return {};
  });
}

Argument Arguments::text(const char* name, const char* kind, const char* help,
                         std::optional<std::string>& target) {
  return add(name, kind, help, [&target](const std::string& text) -> Result<void> {
    target = text;
    return {};
  });
}

Argument Arguments::choice(const char* name, const char* kind, const char* help,
                           std::string& target) {
  return add(name, kind, help, [&target, kind](const std::string& text) -> Result<void> {
    if (!is_one_of(text, kind)) return failure("'" + text + "' is not one of " + listed(kind));
    target = text;
    return {};
  });
}

Argument Arguments::flag(const char* name, const char* help, bool& target) {
  return {verb_, *verb_.add_flag(name, target, help)};
}

Argument Arguments::each(const char* name, const char* kind, const char* help, Take take) {
  const Argument argument = add(name, kind, help, std::move(take));
  values_.back().option->take_all();
  return argument;
}

Argument Arguments::texts(const char* name, const char* kind, const char* help,
                          std::vector<std::string>& target) {
  return each(name, kind, help, [&target](const std::string& text) {
    target.push_back(text);
    return Result<void>();
  });
}

Argument Arguments::list(const char* name, const char* kind, const char* help, Take take) {
  return each(name, kind, help, [take = std::move(take)](const std::string& text) -> Result<void> {
    for (const auto& part : text | std::views::split(',')) {
      const std::string value(trimmed({part.begin(), part.end()}));
      if (value.empty()) continue;
      TRY(take(value));
    }
    return {};
  });
}

Argument Arguments::ranges(const char* name, const char* help, Ranges& target) {
  const CLI::callback_t take = [&target](const CLI::results_t& words) {
    for (std::string& word : target.emplace_back(words)) {
      if (word.ends_with('\0')) word.pop_back();
    }
    return true;
  };
  CLI::Option* const option = verb_.add_option(name, take, help);
  return {verb_, *option->type_name("PREFIX|START END")->expected(1, 2)->trigger_on_parse()};
}

Argument Arguments::number(const char* name, const char* help, Range range, std::uint64_t& target) {
  return add(name, "N", help, [&target, range](const std::string& text) -> Result<void> {
    return store(parse_number(text, range.low, range.high), target);
  });
}

Argument Arguments::number(const char* name, const char* help, Range range,
                           std::optional<std::uint64_t>& target) {
  return add(name, "N", help, [&target, range](const std::string& text) -> Result<void> {
    return store(parse_number(text, range.low, range.high), target);
  });
}

Argument Arguments::duration(const char* name, const char* help, Span span, Duration& target) {
  return add(name, "DURATION", help, [&target, span](const std::string& text) -> Result<void> {
    return store(parse_duration(text, span.least, span.most), target);
  });
}

Argument Arguments::duration(const char* name, const char* help, Span span,
                             std::optional<Duration>& target) {
  return add(name, "DURATION", help, [&target, span](const std::string& text) -> Result<void> {
    return store(parse_duration(text, span.least, span.most), target);
  });
}

Argument Arguments::key(std::string& target) {
  return add("key", "KEY", "the key",
             [&target](const std::string& text) -> Result<void> {
               if (text.empty()) return failure("the key is empty");
               target = text;
               return {};
             })
      .required();
}

Argument Arguments::user_name(const char* kind, const char* help, std::string& target) {
  const auto take = [&target](const std::string& text) {
    target = text;
    return kv::valid_user_name(text) ? Result<void>() : check_access_name(text);
  };
  return add("name", kind, help, take).required();
}

Argument Arguments::existing_name(const char* kind, const char* help, std::string& target) {
  const auto take = [&target](const std::string& text) {
    target = text;
    return check_existing_name(text);
  };
  return add("name", kind, help, take).required();
}

Argument Arguments::consistency(std::string& target) {
  return choice(
      "--consistency", "linearizable|lease|stale",
      "linearizable (default): includes every acknowledged write; lease: the same, if clocks "
      "are accurate; stale: the data of the server that answers, which may be old",
      target);
}

Result<void> check_access_name(const std::string& name) {
  if (kv::valid_name(name)) return {};
  return failure(
      "invalid name of a user or role: use 1 to 64 letters, digits and ._@-, beginning with a "
      "letter or digit; that of a user may also contain ':'");
}

Result<void> check_existing_name(const std::string& name) {
  const bool may_exist = kv::valid_etcd_name(name) && !io::contains_token(name);
  return may_exist ? Result<void>() : check_access_name(name);
}

std::string Arguments::escaped(std::string word) {
  // The words of a command line never contain a zero byte.
  if (word.starts_with('[') || word == "++") word += '\0';
  return word;
}

Result<void> Arguments::take() {
  for (const Value& value : values_) {
    for (std::string word : value.option->results()) {
      if (word.ends_with('\0')) word.pop_back();
      const auto taken = value.take(word);
      if (taken) continue;
      // The error for a positional does not need its name.
      const bool flag = value.name.starts_with('-');
      return failure(flag ? value.name + ": " + taken.error().message : taken.error().message);
    }
  }
  return {};
}

}  // namespace anchor::cli
