#pragma once

#include <optional>
#include <string>

#include "core/kv/types/key_range.h"
#include "server/api/replica_request.h"
#include "server/requests/api_errors.h"
#include "server/requests/request_parts.h"

namespace anchor::server {

// Requests under /kv/ for many keys: which keys their parameters select, and how they are listed.

// Collects the parameters of a range. The range has the keys that match all of prefix, start, end
// and cursor, as far as these are given.
class RangeParameters {
 public:
  // Returns whether this is one of these parameters. An invalid value is kept as the error.
  bool take(const QueryParameter& parameter);
  // Call after the last parameter.
  std::optional<ApiError> error() const;
  bool any() const { return prefix_ || start_ || end_; }
  // Returns whether the range has a prefix, or both ends.
  bool bounded() const { return prefix_ || (start_ && end_); }
  // Returns the last parameter that says how to list the keys; empty if there was none.
  const std::string& page_parameter() const { return page_parameter_; }

  // Require: no error.
  kv::KeyRange range() const;
  PageOptions page() const;

 private:
  bool take_page_option(const QueryParameter& parameter);

  std::optional<std::string> prefix_;
  std::optional<std::string> start_;
  std::optional<std::string> end_;
  std::optional<std::string> cursor_;  // decoded
  bool folders_ = false;
  PageOptions page_;
  std::string page_parameter_;
  std::optional<ApiError> error_;
};

// Renders a page as JSON, which is produced as the client takes it. Only a part of the page is in
// memory at a time, and writes to the store continue.
io::HttpResponse render(const RangeRead& read, const AnswerOptions& options);
io::HttpResponse render(const kv::RangeDeleted& done, const AnswerOptions& options);

}  // namespace anchor::server
