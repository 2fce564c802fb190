#pragma once

#include <optional>
#include <string>

#include "core/kv/types/key_range.h"
#include "server/api/replica_request.h"
#include "server/requests/api_errors.h"
#include "server/requests/request_parts.h"

namespace anchor::server {

// Requests under /kv/ for many keys: which keys their parameters select, and how they are listed.

// Collects the parameters of a range. The range has the keys that match all of prefix, start and
// end, as far as these are given.
class RangeParameters {
 public:
  // Returns whether this is one of these parameters. An invalid value is kept as the error.
  bool take(const QueryParameter& parameter);
  std::optional<ApiError> error() const { return error_; }
  bool any() const { return prefix_ || start_ || end_; }
  // Returns whether the range has a prefix, or both ends.
  bool bounded() const { return prefix_ || (start_ && end_); }
  // Returns the last parameter that says how to list the keys; empty if there was none.
  const std::string& page_parameter() const { return page_parameter_; }

  // Require: no error.
  kv::KeyRange range() const { return kv::KeyRange::of_bounds(prefix_, start_, end_); }
  const PageOptions& page() const { return page_; }

 private:
  bool take_page_option(const QueryParameter& parameter);

  std::optional<std::string> prefix_;
  std::optional<std::string> start_;
  std::optional<std::string> end_;
  PageOptions page_;
  std::string page_parameter_;
  std::optional<ApiError> error_;
};

// Renders a page as JSON, which is produced as the client takes it. Only a part of the page is in
// memory at a time, and writes to the store continue.
io::HttpResponse render(const RangeRead& read, const AnswerOptions& options);
io::HttpResponse render(const kv::RangeDeleted& done, const AnswerOptions& options);

}  // namespace anchor::server
