#include "server/api/key_routes.h"

#include <algorithm>
#include <array>
#include <utility>

#include "core/base/text.h"
#include "core/kv/types/limits.h"
#include "io/http/percent_encoding.h"
#include "io/text/append_text.h"
#include "io/text/json_bytes.h"
#include "server/api/answer_parts.h"
#include "server/api/entity_tags.h"
#include "server/api/key_ranges.h"
#include "server/api/lease_routes.h"
#include "server/api/session_routes.h"
#include "server/requests/request_parts.h"

namespace anchor::server {
namespace {

using io::HttpMethod;

struct NamedConsistency {
  std::string_view name;
  Consistency consistency;
};
constexpr auto kConsistencies = std::to_array<NamedConsistency>({
    {"linearizable", Consistency::kLinearizable},
    {"lease", Consistency::kLease},
    {"stale", Consistency::kStale},
});

bool is_read(HttpMethod method) {
  return method == HttpMethod::kGet || method == HttpMethod::kHead;
}

std::optional<kv::Revision> parse_revision(std::string_view text) {
  const auto revision = parse_number(text);
  if (!revision || *revision > io::kLastNumber) return std::nullopt;
  return kv::Revision(*revision);
}

// Parses a request in steps, up to the first error.
class KvParser {
 public:
  KvParser(const io::HttpRequest& request, const HttpTarget& target)
      : request_(request), target_(target), read_(is_read(request.method)) {}

  std::expected<ReplicaRequest, ApiError> parse() {
    for (const auto take : {&KvParser::take_key, &KvParser::take_parameters,
                            &KvParser::take_headers, &KvParser::take_body}) {
      if (auto error = (this->*take)()) return std::unexpected(std::move(*error));
    }
    return finish();
  }

 private:
  using Check = std::optional<ApiError>;

  // The key is everything after "/kv/", decoded once: "/kv/../a" is the key "../a".
  Check take_key() {
    const std::string_view text = target_.path.substr(std::string_view("/kv/").size());
    auto key = io::percent_decoded(text);
    if (!key) return bad_key("the key has a bad percent-encoding");
    if (key->size() > kv::kKeyBytes) return bad_key("a key has at most 4096 bytes");
    key_ = std::move(*key);
    return std::nullopt;
  }

  Check take_parameters() {
    for (const QueryParameter& parameter : target_.parameters) {
      if (auto error = take_parameter(parameter)) return error;
    }
    if (auto error = range_.error()) return error;
    return key_.empty() ? check_range() : check_key();
  }

  // Checks a request for "/kv/" itself, which means all keys that the parameters select.
  Check check_range() const {
    if (request_.method == HttpMethod::kPut || request_.method == HttpMethod::kPost) {
      return bad_key("the key is empty");
    }
    if (!read_ && !range_.bounded()) {
      return bad_key(
          "the key is empty; to delete many keys, say which: ?prefix=, or start and end");
    }
    if (!read_ && !range_.page_parameter().empty()) {
      return bad_parameter(range_.page_parameter() +
                           " is for lists: a delete applies to all keys of its range");
    }
    if (read_ && !range_.any()) {
      return bad_key("the key is empty; to list keys, say which: ?prefix=, or start and end");
    }
    if (!read_ && answer_.want_previous) return bad_parameter("prev is for one key");
    if (!std::holds_alternative<kv::Always>(condition_)) return bad_parameter("cas is for one key");
    return std::nullopt;
  }

  Check check_key() const {
    if (range_parameter_.empty()) return std::nullopt;
    return bad_parameter(range_parameter_ + " is for many keys, under /kv/; the path names one");
  }

  Check take_parameter(const QueryParameter& parameter) {
    const std::string& name = parameter.name;
    if (name == "redirect") return read_flag(parameter, redirect_);
    if (read_ || request_.method == HttpMethod::kDelete) {
      if (range_.take(parameter)) {
        range_parameter_ = name;
        return std::nullopt;
      }
    }
    if (name == "revision" && read_) {
      at_revision_ = parse_revision(parameter.value);
      if (at_revision_ && *at_revision_ != kv::Revision()) return std::nullopt;
      return bad_parameter("revision must be " + number_from(1));
    }
    if (name == "prev" && !read_) return read_flag(parameter, answer_.want_previous);
    if (name == "consistency" && read_) return take_consistency(parameter.value, name);
    if (name == "max_staleness" && read_) {
      const auto longest = parse_duration(parameter.value);
      if (!longest) return bad_parameter("max_staleness: " + longest.error().message);
      max_staleness_ = *longest;
      return std::nullopt;
    }
    if (name == "min_revision" && read_) {
      const auto revision = parse_revision(parameter.value);
      if (!revision) return bad_parameter("min_revision must be " + number_from(0));
      min_revision_ = *revision;
      return std::nullopt;
    }
    if (name == "cas" && !read_) {
      const auto revision = parse_revision(parameter.value);
      if (!revision) {
        return bad_parameter("cas must be " + number_from(0) +
                             "; 0 means that the key must not exist");
      }
      return add_condition(*revision == kv::Revision(0)
                               ? kv::Condition(kv::IfAbsent{})
                               : kv::Condition(kv::IfModRevision{*revision}));
    }
    const bool puts = request_.method == HttpMethod::kPut || request_.method == HttpMethod::kPost;
    if ((name == "lease" || name == "ttl") && puts) return take_lease(parameter);
    if (name == "large" && puts) return read_flag(parameter, large_);
    return unknown_parameter(parameter, io::method_name(request_.method));
  }

  // Takes the id of an existing lease, or the TTL of a lease to be granted for this key.
  Check take_lease(const QueryParameter& parameter) {
    if (lease_ != kv::LeaseId() || ttl_ != Duration()) {
      return bad_parameter("a key has one lease: lease or ttl, not both");
    }
    if (parameter.name == "ttl") {
      const auto ttl = parse_ttl(parameter.value);
      if (!ttl) return bad_parameter("ttl: " + ttl.error().message);
      ttl_ = *ttl;
      return std::nullopt;
    }
    const auto id = parse_lease_id(parameter.value);
    if (!id) return bad_parameter("lease must be a lease's id, " + number_from(1, UINT64_MAX));
    lease_ = *id;
    return std::nullopt;
  }

  // The parameter or the header may set the level, or both if they agree.
  Check take_consistency(std::string_view level, std::string_view where) {
    const auto known = std::ranges::find(kConsistencies, level, &NamedConsistency::name);
    if (known == kConsistencies.end()) {
      return bad_parameter(std::string(where) + " must be linearizable, lease or stale");
    }
    if (consistency_ && *consistency_ != known->consistency) {
      return bad_parameter("consistency and X-Consistency differ");
    }
    consistency_ = known->consistency;
    return std::nullopt;
  }

  Check check_staleness() const {
    if (!max_staleness_ || consistency_ == Consistency::kStale) return std::nullopt;
    return bad_parameter("max_staleness is for consistency=stale; other reads are never stale");
  }

  Check take_headers() {
    const auto level = single_header(request_, "X-Consistency");
    if (!level) return level.error();
    if (read_ && *level) {
      if (auto error = take_consistency(**level, "X-Consistency")) return error;
    }
    if (auto error = check_staleness()) return error;
    const auto session = session_write_of(request_);
    if (!session) return session.error();
    if (read_ && *session) {
      return bad_request("Anchor-Session is for writes: reads can be repeated without it");
    }
    session_ = *session;
    return take_conditions();
  }

  Check take_conditions() {
    const auto if_match = read_entity_tags(request_, "If-Match", TagComparison::kStrong);
    const auto if_none_match = read_entity_tags(request_, "If-None-Match", TagComparison::kWeak);
    if (!if_match && !if_none_match) return std::nullopt;
    if (key_.empty()) return bad_request("conditions are for one key");
    // In a read, a malformed If-None-Match only means that the value is sent again.
    if ((if_match && if_match->malformed) ||
        (!read_ && if_none_match && if_none_match->malformed)) {
      return bad_request(
          "If-Match and If-None-Match take *, or entity tags in double quotes: \"5\", \"7\"");
    }
    if (read_) {
      answer_.required = if_match;
      answer_.known = if_none_match.value_or(EntityTags());
      return std::nullopt;
    }
    if (if_match) {
      if (auto error = take_if_match(*if_match)) return error;
    }
    if (!if_none_match) return std::nullopt;
    if (if_none_match->any) return add_condition(kv::IfAbsent{});
    // Tags in another format than anchor's match no key.
    if (if_none_match->revisions.empty()) return std::nullopt;
    return add_tags({.revisions = if_none_match->revisions, .matches = false});
  }

  Check take_if_match(const EntityTags& tags) {
    if (tags.any) return add_condition(kv::IfPresent{});
    if (tags.revisions.size() > 1) return add_tags({.revisions = tags.revisions});
    return add_condition(
        kv::IfModRevision{tags.revisions.empty() ? kOfNoKey : tags.revisions.front()});
  }

  Check add_tags(TagCondition condition) {
    if (condition.revisions.size() > kv::kTransactionOperations) {
      return bad_request("If-Match and If-None-Match take at most " +
                         std::to_string(kv::kTransactionOperations) + " tags");
    }
    if (ttl_ != Duration()) {
      return bad_request(
          "ttl can be combined with one entity tag in If-Match, or with If-None-Match: *");
    }
    // This checks that there is no other condition.
    auto error = add_condition(kv::IfPresent{});
    if (!error) tags_ = std::move(condition);
    return error;
  }

  Check add_condition(kv::Condition condition) {
    if (!std::holds_alternative<kv::Always>(condition_)) {
      return bad_request("a write has one condition: cas, If-Match or If-None-Match");
    }
    condition_ = condition;
    return std::nullopt;
  }

  Check take_body() {
    const bool takes_body =
        request_.method == HttpMethod::kPut || request_.method == HttpMethod::kPost;
    if (takes_body && request_.body.size() > kv::kValueBytes) return take_large_value();
    if (takes_body || request_.body.empty()) return std::nullopt;
    return bad_request(std::string(io::method_name(request_.method)) + " takes no body");
  }

  // Only a transaction can put such a value, so the condition is turned into entity tags.
  Check take_large_value() {
    if (!large_) return value_too_large();
    if (request_.body.size() > kv::kLargeValueBytes) return value_too_large(kv::kLargeValueBytes);
    if (ttl_ != Duration()) return bad_parameter("a value above 1 MiB takes a lease, but no ttl");
    if (tags_) return std::nullopt;
    if (std::holds_alternative<kv::Always>(condition_)) {
      tags_ = {.revisions = {}, .matches = false};
    } else if (const auto* wanted = std::get_if<kv::IfModRevision>(&condition_)) {
      tags_ = {.revisions = {wanted->revision}};
    } else {
      // A key that does not exist has revision zero.
      tags_ = {.revisions = {kv::Revision()},
               .matches = std::holds_alternative<kv::IfAbsent>(condition_)};
    }
    return std::nullopt;
  }

  ReplicaRequest finish() {
    const bool previous = answer_.want_previous;
    answer_.writes = !read_;
    answer_.error_style = error_style(request_);
    // A list is sent in parts, except to a client of HTTP/1.0.
    answer_.large = previous || (read_ && key_.empty() && request_.version_1_0);
    ReplicaRequest parsed;
    if (read_) {
      answer_.page = range_.page();
      Read read{.of = {},
                .consistency = consistency_.value_or(Consistency::kLinearizable),
                .max_staleness = max_staleness_,
                .min_revision = min_revision_,
                .at_revision = at_revision_,
                .accepts_parts = answer_.page.folders_after.has_value()};
      if (key_.empty()) {
        read.of = range_.range();
      } else {
        read.of = std::move(key_);
      }
      parsed.body = std::move(read);
    } else if (key_.empty()) {
      parsed.body = kv::Command(kv::DeleteRange{range_.range()}, session_);
    } else if (tags_) {
      answer_.compares_tags = true;
      answer_.lease = lease_;
      parsed.body = kv::Command(write_if(*tags_, key_, operation()), session_);
    } else if (request_.method == HttpMethod::kDelete) {
      parsed.body = kv::Command(kv::Delete{std::move(key_), condition_, previous}, session_);
    } else {
      parsed.body = kv::Command(
          kv::Put{std::move(key_), request_.body, condition_, previous, lease_, ttl_}, session_);
    }
    parsed.answer = std::move(answer_);
    if (redirect_) parsed.redirect_target = target_without_redirect();
    return parsed;
  }

  kv::Operation operation() const {
    if (request_.method == HttpMethod::kDelete) {
      return kv::DeleteOperation{kv::KeyRange::of_key(key_), answer_.want_previous};
    }
    return kv::PutOperation{key_, request_.body, answer_.want_previous, lease_};
  }

  std::string target_without_redirect() const {
    std::string target(target_.path);
    char separator = '?';
    for (const QueryParameter& parameter : target_.parameters) {
      if (parameter.name == "redirect") continue;
      target.append(1, separator).append(parameter.text);
      separator = '&';
    }
    return target;
  }

  const io::HttpRequest& request_;
  const HttpTarget& target_;
  const bool read_;
  std::string key_;
  kv::Condition condition_ = kv::Always{};
  std::optional<TagCondition> tags_;  // used instead of condition_
  std::optional<Consistency> consistency_;
  std::optional<Duration> max_staleness_;
  kv::Revision min_revision_;
  std::optional<kv::Revision> at_revision_;
  RangeParameters range_;
  std::string range_parameter_;  // the last one that was given
  std::optional<kv::SessionWrite> session_;
  kv::LeaseId lease_;
  Duration ttl_{};
  bool redirect_ = false;
  bool large_ = false;
  AnswerOptions answer_{};
};

// --- Answers ------------------------------------------------------------------------------------

void add_entity_tag(kv::Revision revision, io::HttpResponse& response) {
  io::append_text(response.header_lines, "ETag: \"", revision.value(), "\"\r\n");
}

// Any client may have stored the value: a browser must neither take it for a page nor run it.
void set_value(const kv::ItemRef& item, io::HttpResponse& response) {
  // A larger value is expanded again when it is sent, and takes no memory while it waits.
  constexpr std::size_t kKeptExpandedBytes = 16 << 10;
  const kv::PlainValue value(*item);
  response.body = item;
  if (item->is_compressed() && item->value_size() <= kKeptExpandedBytes)
    response.body = std::string(value.text());
  response.add_header("Content-Type", valid_utf8(value.text()) ? "text/plain; charset=utf-8"
                                                               : "application/octet-stream");
  response.add_header("X-Content-Type-Options", "nosniff");
  response.add_header("Content-Security-Policy", "default-src 'none'; sandbox");
}

}  // namespace

std::expected<ReplicaRequest, ApiError> parse_key_request(const io::HttpRequest& request,
                                                          const HttpTarget& target) {
  if (request.method == io::HttpMethod::kPost && request.bodiless) {
    return std::unexpected(value_without_length());
  }
  return KvParser(request, target).parse();
}

io::HttpResponse render(const kv::PutDone& done, const AnswerOptions& options) {
  io::HttpResponse response;
  if (options.want_previous) {
    std::string json = "{";
    append_number(json, "revision", done.revision.value());
    append_previous(json, done.previous);
    json.push_back('}');
    response = json_answer(std::move(json));
  } else {
    response = ok_answer();
  }
  add_entity_tag(done.revision, response);
  response.add_header("Anchor-Revision", done.revision.value());
  response.add_header("Anchor-Lease", done.lease.value());
  return response;
}

io::HttpResponse render(const kv::DeleteDone& done, const AnswerOptions& options) {
  io::HttpResponse response;
  if (options.want_previous) {
    std::string json = "{";
    append_number(json, "revision", done.revision.value());
    json.append(done.deleted ? ",\"deleted\":1" : ",\"deleted\":0");
    append_previous(json, done.previous);
    json.push_back('}');
    response = json_answer(std::move(json));
  } else {
    response = ok_answer();
  }
  response.add_header("Anchor-Revision", done.revision.value());
  response.add_header("Anchor-Deleted", done.deleted ? "1" : "0");
  return response;
}

io::HttpResponse render(const kv::ConditionFailed& failed, const AnswerOptions& options) {
  io::HttpResponse response =
      render_error(condition_failed(failed.mod_revision), options.error_style);
  add_entity_tag(failed.mod_revision, response);
  response.add_header("Anchor-Revision", failed.revision.value());
  return response;
}

io::HttpResponse render_tagged_write(const kv::TransactionDone& done,
                                     const AnswerOptions& options) {
  const kv::OperationResult& result = done.results.front();
  if (const auto* put = std::get_if<kv::PutResult>(&result)) {
    return render(kv::PutDone{done.revision, put->previous, options.lease}, options);
  }
  if (const auto* erased = std::get_if<kv::DeleteResult>(&result)) {
    const kv::ItemRef previous =
        erased->previous.empty() ? kv::ItemRef() : erased->previous.front();
    return render(kv::DeleteDone{done.revision, erased->deleted > 0, previous}, options);
  }
  const auto& items = std::get<kv::GetResult>(result).items;
  const kv::Revision current = items.empty() ? kv::Revision() : items.front()->mod_revision();
  return render(kv::ConditionFailed{done.revision, current}, options);
}

io::HttpResponse render(const ReadDone& done, const AnswerOptions& options) {
  const kv::Revision current = done.item ? done.item->mod_revision() : kv::Revision();
  if (options.required && done.item && !options.required->match(current)) {
    return render(kv::ConditionFailed{done.revision, current}, options);
  }
  io::HttpResponse response;
  if (!done.item) {
    response = render_error(key_not_found(), options.error_style);
  } else {
    response.header_lines.reserve(kHeaderBytes);
    if (options.known.match(current)) {
      response.status = 304;
    } else {
      set_value(done.item, response);
    }
    add_entity_tag(current, response);
    response.add_header("Cache-Control", "no-cache");
    response.add_header("Anchor-Create-Revision", done.item->create_revision().value());
    response.add_header("Anchor-Version", done.item->version());
    response.add_header("Anchor-Lease", done.item->lease().value());
  }
  add_read_headers(done.revision, done.applied_index, done.age, response);
  return response;
}

io::HttpResponse render(const RevisionCompacted& read, const AnswerOptions& options) {
  io::HttpResponse response = render_error(revision_compacted(read.oldest), options.error_style);
  response.add_header("Anchor-Compacted-Revision", read.oldest.value());
  add_read_headers(read.revision, read.applied_index, read.age, response);
  return response;
}

io::HttpResponse render(const RevisionInFuture& future, const AnswerOptions& options) {
  io::HttpResponse response =
      render_error(revision_in_future(future.revision), options.error_style);
  response.add_header("Anchor-Revision", future.revision.value());
  response.add_header("X-Applied-Index", future.applied_index.value());
  return response;
}

}  // namespace anchor::server
