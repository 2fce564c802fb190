#pragma once

#include <concepts>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "sim/trace/names.h"
#include "sim/trace/words.h"
#include "sim/world/action.h"

namespace anchor::sim {

// Reads or writes the words of one line. One function describes each kind of line for both
// directions, so that reader and writer cannot disagree.
//
// A sentence has operands in a fixed order, and then options in any order. The describing function
// is called once for the operands, and again until all options are found.
class Syntax {
 public:
  // Thrown while reading.
  struct Mistake {
    std::string message;
  };
  // The words from `begin` up to before `end`.
  struct Span {
    std::size_t begin = 0;
    std::size_t end = 0;
  };
  // The longest duration in a trace.
  static constexpr Duration kLongest = std::chrono::hours(1);

  // Without `names`, a reader accepts every name, and a writer writes numbers.
  static Syntax reader(Words words, std::size_t servers, const Names* names) {
    return {true, std::move(words), servers, names};
  }
  static Syntax writer(const Names* names) { return {false, {}, kMostServers, names}; }

  bool reads() const { return reads_; }
  bool at_operands() const { return at_operands_; }
  const Words& words() const { return words_; }
  const Names* names() const { return names_; }
  // The parts without which the line would still be valid, each after those within it.
  const std::vector<Span>& optional_parts() const { return optional_; }
  const std::vector<std::string>& used_names() const { return used_names_; }
  // The ways in which a valid line may not mean what its writer meant.
  const std::vector<std::string>& notes() const { return notes_; }
  void note(std::string text) {
    if (reads_) notes_.push_back(std::move(text));
  }
  [[noreturn]] static void fail(std::string message) { throw Mistake{std::move(message)}; }

  template <typename Describe>
  void sentence(const Describe& describe) {
    const bool outer = std::exchange(at_operands_, true);
    const std::size_t outer_options = known_options_.size();
    Words outer_given = std::exchange(given_options_, {});
    const std::size_t begin = position();
    describe();
    const Span operands{begin, position()};
    at_operands_ = false;
    for (std::size_t before = SIZE_MAX; before != position();) {
      before = position();
      known_options_.resize(outer_options);
      describe();
      if (!reads_) break;
    }
    if (reads_) note_mixed_up_options(operands, outer_options);
    if (reads_) expect_end(outer_options);
    given_options_ = std::move(outer_given);
    at_operands_ = outer;
  }

  // --- Operands. These functions do nothing while options are due.

  void keyword(std::string_view word);
  template <typename T>
  void operand(T& value) {
    if (at_operands_) convert(value);
  }

  // --- Options. These functions do nothing while operands are due.

  // Returns whether the keyword was read or, if `present`, written. `rest` converts what follows.
  template <typename Rest>
  bool option_with(std::string_view name, bool present, const Rest& rest) {
    if (at_operands_) return false;
    if (reads_) known_options_.emplace_back(name);
    const std::size_t begin = position();
    if (!next_is(name, present)) return false;
    if (reads_) given_options_.emplace_back(name);
    rest();
    optional_.push_back({begin, position()});
    return true;
  }
  template <typename T>
  void option(std::string_view name, T& value, const std::type_identity_t<T>& usual = {}) {
    option_with(name, value != usual, [&] { convert(value); });
  }
  template <typename T>
  void option(std::string_view name, std::optional<T>& value) {
    option_with(name, value.has_value(), [&] { convert(reads_ ? value.emplace() : *value); });
  }
  template <typename T = bool>
  void flag(std::string_view name, T& value, const std::type_identity_t<T>& set = true) {
    option_with(name, value == set, [&] {
      if constexpr (!std::same_as<T, bool>) {
        if (value != T() && value != set) note_conflict(name);
      }
      value = set;
    });
  }
  // Call when this option takes the place of another one of the sentence.
  void note_conflict(std::string_view name);
  // Each element is a sentence in parentheses.
  template <typename T, typename Describe>
  void list(std::string_view name, std::vector<T>& elements, const Describe& describe) {
    option_with(name, !elements.empty(), [&] {
      if (reads_) given_options_.pop_back();  // a second list continues the first
      for (std::size_t i = reads_ ? elements.size() : 0; next_is("(", i < elements.size()); ++i) {
        const std::size_t begin = position() - 1;
        if (++depth_ > kDeepest) fail("too many parentheses are open");
        T& element = reads_ ? elements.emplace_back() : elements[i];
        sentence([&] { describe(element); });
        if (!next_is(")", true)) fail("a parenthesis is not closed");
        --depth_;
        optional_.push_back({begin, position()});
      }
    });
  }

  // --- Values

  // Reads the keyword if it comes next, or writes it if `present`. Returns whether it did.
  bool next_is(std::string_view word, bool present);
  // Converts between one of the keywords and its number.
  void choose(std::size_t& number, std::span<const std::string_view> keywords);
  template <typename Enum>
  void choose(Enum& value, std::span<const std::string_view> keywords) {
    auto number = static_cast<std::size_t>(value);
    choose(number, keywords);
    value = static_cast<Enum>(number);
  }
  void convert(std::uint64_t& number, std::uint64_t least = 0, std::uint64_t most = UINT64_MAX);
  void percent(std::uint32_t& ppm);
  void convert(Duration& time);
  void convert(Bandwidth& bandwidth);
  void convert(std::string& text);
  void convert(Bytes& value);
  void convert(kv::KeyRange& range);
  void convert(Server& server);
  void convert(Servers& servers);
  void convert(raft::ServerId& id);
  void convert(Caller& caller);
  template <typename Tag>
  void convert(Strong<Tag>& value) {
    using enum Names::Subject;
    using T = Strong<Tag>;
    if constexpr (std::same_as<T, raft::Term> || std::same_as<T, raft::Index>) {
      std::uint64_t number = value.value();
      convert(number);
      value = T(number);
    } else {
      constexpr auto kSubject = std::same_as<T, kv::LeaseId>     ? kLease
                                : std::same_as<T, kv::SessionId> ? kSession
                                : std::same_as<T, RequestId>     ? kRequest
                                                                 : kRevision;
      value = T(named(kSubject, value.value()));
    }
  }
  // Converts a number, or the name of a request that stands for it.
  std::uint64_t named(Names::Subject subject, std::uint64_t number);

 private:
  static constexpr std::size_t kDeepest = 20;

  Syntax(bool reads, Words words, std::size_t servers, const Names* names)
      : reads_(reads), words_(std::move(words)), servers_(servers), names_(names) {}

  std::size_t position() const { return reads_ ? next_ : words_.size(); }
  // `what` names the expected word for an error.
  const std::string& take(std::string_view what);
  void note_mixed_up_options(Span operands, std::size_t first_option);
  void expect_end(std::size_t first_option);
  std::size_t number_of_server(std::string_view word) const;
  void read_caller(Caller& caller);
  void write_caller(const Caller& caller);

  bool reads_;
  Words words_;
  std::size_t next_ = 0;
  std::size_t servers_;
  const Names* names_;
  bool at_operands_ = true;
  std::size_t depth_ = 0;
  std::vector<Span> optional_;
  std::vector<std::string> known_options_;
  Words given_options_;  // of the current sentence
  std::vector<std::string> used_names_;
  std::vector<std::string> notes_;
};

}  // namespace anchor::sim
