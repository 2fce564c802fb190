#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "io/http/http_message.h"
#include "server/requests/api_errors.h"

namespace anchor::server {

// Decides which web pages may use this server from a browser.
//
// A browser lets any page send requests to any server, with a form for instance. It names the
// page's origin, "http://host:port", in the Origin header of all requests but GET and HEAD. Those
// two change nothing; any other request of a page is refused, unless the page comes from this
// server or from an allowed origin. Pages of allowed origins may also read the answers (CORS).
class WebOrigins {
 public:
  WebOrigins() = default;
  // `allowed`: as set_web_origins() makes them. `own_host`: the host that this server advertises.
  WebOrigins(std::vector<std::string> allowed, std::string own_host)
      : allowed_(std::move(allowed)), own_host_(std::move(own_host)) {}

  // Returns why the request is refused; nullopt if it is allowed.
  std::optional<ApiError> refuse(const io::HttpRequest& request) const;
  // Returns the answer to a preflight, in which a browser asks whether a page may send a request.
  // Returns nullopt for any other request. Requires: the request is not refused.
  std::optional<io::HttpResponse> answer_preflight(const io::HttpRequest& request) const;
  // Returns the header lines with which a browser lets a page read the answer to its request.
  std::string header_lines_for(const io::HttpRequest& request) const;

 private:
  bool allows(std::string_view origin) const;
  bool is_own(const std::string& origin, std::string_view host) const;

  std::vector<std::string> allowed_;
  std::string own_host_;
};

}  // namespace anchor::server
