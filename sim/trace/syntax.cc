#include "sim/trace/syntax.h"

#include <algorithm>
#include <array>
#include <iterator>

#include "core/base/similar_word.h"
#include "core/base/text.h"
#include "sim/world/unnamed_members.h"

namespace anchor::sim {
namespace {

// Texts that would be taken for a keyword without quotes.
constexpr auto kReserved =
    std::to_array<std::string_view>({"prefix", "range", "from", "keys", "server"});
constexpr auto kRoles = std::to_array<std::string_view>({"leader", "follower", "others"});

std::string shown(std::string_view word) {
  return harmless(in_quotes(word));
}

std::string unknown_word(std::string_view word, const std::vector<std::string>& known) {
  constexpr std::size_t kListedMost = 20;
  std::string message = "unexpected " + shown(word);
  if (const auto similar = similar_word(word, known))
    return message + "; did you mean '" + *similar + "'?";
  if (known.empty() || known.size() > kListedMost) return message;
  message += "; expected one of:";
  for (const std::string& each : known) message += " " + each;
  return message;
}

template <typename T>
T or_mistake(Result<T> result, std::string_view word) {
  if (result) return *result;
  const std::string message = harmless(result.error().message);
  Syntax::fail(message.contains(shown(word)) ? message : shown(word) + ": " + message);
}

std::string server_word(std::size_t number) {
  return number < kMostServers ? id_of(number).name()
                               : std::string(kRoles.at(number - kMostServers));
}

}  // namespace

const std::string& Syntax::take(std::string_view what) {
  if (next_ == words_.size() || words_[next_] == ")" || words_[next_] == "(")
    fail("expected " + std::string(what) +
         (next_ == 0 ? "" : " after " + shown(words_[next_ - 1])));
  return words_[next_++];
}

void Syntax::note_conflict(std::string_view name) {
  note(shown(name) + " replaces an earlier option; they exclude each other");
}

void Syntax::note_mixed_up_options(Span operands, std::size_t first_option) {
  const auto known = std::span(known_options_).subspan(first_option);
  // As in "put k if-absent" and "put ttl 5s". The first operand is the verb.
  for (std::size_t i = operands.begin + 1; i < operands.end; ++i) {
    if (std::ranges::count(known, words_[i]) != 0)
      note(shown(words_[i]) + " is a key, value or name here, and not the option");
  }
  std::ranges::sort(given_options_);
  if (const auto twice = std::ranges::adjacent_find(given_options_); twice != given_options_.end())
    note(shown(*twice) + " is given twice; only the last one counts");
}

void Syntax::expect_end(std::size_t first_option) {
  if (next_ < words_.size() && (depth_ == 0 || words_[next_] != ")"))
    fail(unknown_word(words_[next_],
                      {known_options_.begin() + static_cast<std::ptrdiff_t>(first_option),
                       known_options_.end()}));
  known_options_.resize(first_option);
}

bool Syntax::next_is(std::string_view word, bool present) {
  if (reads_) present = next_ < words_.size() && words_[next_] == word;
  if (present && reads_) ++next_;
  if (present && !reads_) words_.emplace_back(word);
  return present;
}

void Syntax::keyword(std::string_view word) {
  if (at_operands_ && !next_is(word, true))
    fail("expected " + shown(word) + " after " + shown(words_[next_ - 1]));
}

void Syntax::choose(std::size_t& number, std::span<const std::string_view> keywords) {
  if (!reads_) return words_.push_back(std::string(keywords[number]));
  const std::string& word = take("a word such as " + shown(keywords.front()));
  number = static_cast<std::size_t>(std::ranges::find(keywords, word) - keywords.begin());
  if (number == keywords.size()) fail(unknown_word(word, {keywords.begin(), keywords.end()}));
}

void Syntax::convert(std::uint64_t& number, std::uint64_t least, std::uint64_t most) {
  if (!reads_) return words_.push_back(std::to_string(number));
  const std::string& word = take("a number");
  if (!parse_number(word)) fail("expected a number instead of " + shown(word));
  number = or_mistake(parse_number(word, least, most), word);
}

void Syntax::percent(std::uint32_t& ppm) {
  if (!reads_) {
    std::string word =
        std::to_string(ppm / 10'000) + "." + std::to_string(10'000 + ppm % 10'000).substr(1);
    word.erase(word.find_last_not_of('0') + 1);
    if (word.back() == '.') word.pop_back();
    return words_.push_back(word + "%");
  }
  const auto parsed = parse_percent_ppm(take("a percentage"));
  if (!parsed) fail(harmless(parsed.error().message));
  ppm = *parsed;
}

void Syntax::convert(Duration& time) {
  if (!reads_) return words_.push_back(time_word(time));
  const std::string& word = take("a duration such as 300ms");
  time = or_mistake(parse_duration(word, 0s, kLongest), word);
}

void Syntax::convert(Bandwidth& bandwidth) {
  if (!reads_) return words_.push_back(bandwidth_word(bandwidth));
  const std::string& word = take("a bandwidth such as 20Mbit");
  bandwidth = or_mistake(parse_bandwidth(word), word);
}

void Syntax::convert(std::string& text) {
  if (!reads_) return words_.push_back(word_of(text, std::ranges::count(kReserved, text) != 0));
  text = bytes_of_word(take("a key or name"));
}

// "v pad 3" stands for "v...".
void Syntax::convert(Bytes& value) {
  constexpr std::size_t kFewDots = 3;
  std::string text(value.text());
  std::uint64_t dots = text.size() - (text.find_last_not_of('.') + 1);
  if (dots <= kFewDots) dots = 0;
  text.resize(text.size() - dots);
  if (reads_) {
    text = bytes_of_word(take("a value"));
  } else {
    words_.push_back(word_of(text));
  }
  const std::size_t begin = position();
  if (next_is("pad", dots != 0)) {
    convert(dots, 0, 2 * kv::kValueBytes);
    optional_.push_back({begin, position()});
  }
  if (reads_) value = Bytes::copy_of(text.append(dots, '.'));
}

void Syntax::convert(kv::KeyRange& range) {
  if (next_is("from", !range.end)) return convert(range.start);
  const bool one = !reads_ && range.is_one_key();
  if (next_is("prefix", !one && range.is_prefix())) {
    convert(range.start);
    range = kv::KeyRange::of_prefix(range.start);
  } else if (next_is("range", !one)) {
    convert(range.start);
    convert(reads_ ? range.end.emplace() : *range.end);
    if (range.empty()) note("the range is empty");
  } else {
    convert(range.start);
    range = kv::KeyRange::of_key(range.start);
  }
}

// --- Servers ------------------------------------------------------------------------------------

std::size_t Syntax::number_of_server(std::string_view word) const {
  if (const auto* role = std::ranges::find(kRoles, word); role != kRoles.end())
    return kMostServers + static_cast<std::size_t>(role - kRoles.begin());
  const auto number = word.starts_with('n') ? parse_number(word.substr(1)) : std::nullopt;
  if (!number || *number == 0)
    fail("expected a server such as n1, leader or follower instead of " + shown(word));
  if (*number > servers_)
    fail(shown(word) + " does not exist; the servers and spares are n1 to n" +
         std::to_string(servers_) +
         (*number > kMostServers ? ""
                                 : "; a server to add needs a setting such as 'spares " +
                                       std::to_string(*number - servers_) + "'"));
  return *number - 1;
}

void Syntax::convert(Server& server) {
  if (!reads_) return words_.push_back(server_word(server.number));
  server.number = number_of_server(take("a server"));
  if (server.number == Servers::kOthers) fail("expected one server instead of 'others'");
}

void Syntax::convert(raft::ServerId& id) {
  if (!reads_) return words_.push_back(id.name());
  const std::string_view word = take("a server");
  const bool unnamed = word.starts_with(kUnnamed);
  const std::size_t number = number_of_server(word.substr(unnamed ? kUnnamed.size() : 0));
  if (number >= kMostServers) fail("expected a server's name, such as n1, instead of a role");
  id = unnamed ? unnamed_id_of(number) : id_of(number);
}

void Syntax::convert(Servers& servers) {
  if (next_is("all", servers == Servers::all())) {
    servers = Servers::all();
  } else if (reads_) {
    servers = {};
    std::string_view list = take("servers such as n1,n2");
    for (std::size_t comma = 0; comma != std::string_view::npos; list.remove_prefix(comma + 1)) {
      comma = list.find(',');
      servers.add(number_of_server(list.substr(0, comma)));
    }
  } else {
    std::string list;
    for (std::size_t number = 0; number <= Servers::kOthers; ++number) {
      if (servers.has(number)) list += (list.empty() ? "" : ",") + server_word(number);
    }
    words_.push_back(list);
  }
}

// --- What clients learn -------------------------------------------------------------------------

std::uint64_t Syntax::named(Names::Subject subject, std::uint64_t number) {
  constexpr std::string_view kLatest = "latest";
  const bool counts_from_latest = subject == Names::Subject::kRevision;
  const std::uint64_t latest = names_ != nullptr ? names_->latest().value() : 1;
  if (!reads_) {
    const std::string* name = names_ != nullptr ? names_->name_of(subject, number) : nullptr;
    if (name != nullptr) {
      words_.push_back(used_names_.emplace_back(*name));
    } else if (names_ != nullptr && counts_from_latest && number > 1) {
      const std::uint64_t distance = std::max(number, latest) - std::min(number, latest);
      words_.push_back(
          std::string(kLatest) +
          (distance == 0 ? "" : (number < latest ? "-" : "+") + std::to_string(distance)));
    } else {
      words_.push_back(std::to_string(number));
    }
    return number;
  }
  const std::string& word = take("a number, or the name of a request");
  if (const auto literal = parse_number(word)) return *literal;
  if (counts_from_latest && word == kLatest) return latest;
  if (counts_from_latest && (word.starts_with("latest-") || word.starts_with("latest+"))) {
    const std::uint64_t distance =
        or_mistake(parse_number(word.substr(kLatest.size() + 1), 0, UINT32_MAX), word);
    if (word[kLatest.size()] == '-' && distance >= latest)
      note(shown(word) + " is before the first revision, and stands for revision 1");
    return word[kLatest.size()] == '+' ? latest + distance
                                       : latest - std::min(latest - 1, distance);
  }
  used_names_.push_back(word);
  const auto found =
      names_ != nullptr ? names_->number_of(subject, word) : std::optional<std::uint64_t>(1);
  constexpr std::array kSubjects{"revision", "lease", "session", "lock", "request"};
  if (!found)
    fail(shown(word) + " has no " + kSubjects.at(static_cast<std::size_t>(subject)) +
         " at this time");
  return *found;
}

void Syntax::convert(Caller& caller) {
  if (next_is("server", caller.is_server())) {
    caller = Caller::server();
  } else if (reads_) {
    read_caller(caller);
  } else {
    write_caller(caller);
  }
}

// A user's name stands for its current credentials. Those that are no longer valid have only
// numbers.
void Syntax::write_caller(const Caller& caller) {
  static const Rights kNoUsers;
  for (const auto& [name, user] : (names_ != nullptr ? names_->rights() : kNoUsers).users) {
    const auto token = user.tokens.find(caller.credential);
    const bool password = user.password != 0 && user.password == caller.credential;
    if (user.id != caller.user ||
        (!password && token == user.tokens.end() && user.id.value() != caller.credential))
      continue;
    words_.push_back(word_of(name, name == "server" || parse_number(name)));
    if (password) words_.insert(words_.end(), {"with", "password"});
    if (token != user.tokens.end())
      words_.insert(words_.end(), {"with", "token",
                                   std::to_string(1 + std::distance(user.tokens.begin(), token))});
    return;
  }
  words_.insert(words_.end(),
                {std::to_string(caller.user.value()), "with", std::to_string(caller.credential)});
}

void Syntax::read_caller(Caller& caller) {
  const std::string& word = take("a user");
  if (const auto id = parse_number(word)) {
    caller.user = UserId(*id);
    if (next_is("with", true)) convert(caller.credential);
    return;
  }
  const std::size_t begin = next_;
  std::uint64_t token = 0;
  const bool with = next_is("with", true);
  if (with && !next_is("password", true)) {
    if (!next_is("token", true)) fail("expected 'password' or 'token' after 'with'");
    convert(token, 1, kv::kMaxTokensPerUser);
  }
  if (with) optional_.push_back({begin, next_});
  if (names_ == nullptr) return;
  const auto found = names_->rights().users.find(bytes_of_word(word));
  if (found == names_->rights().users.end())
    fail("the user " + shown(word) + " does not exist at this time");
  const Rights::User& user = found->second;
  if (token > user.tokens.size() || (with && token == 0 && user.password == 0))
    fail(shown(word) + " has no such credential at this time");
  caller = {user.id, with ? user.password : user.id.value()};
  if (token != 0)
    caller.credential =
        std::next(user.tokens.begin(), static_cast<std::ptrdiff_t>(token - 1))->first;
}

}  // namespace anchor::sim
