#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"

namespace anchor::cli {

// Parses a list of servers as users type it (io/net/host_port.h): " A:1, http://b:2/," gives
// {"a:1", "b:2"}. Duplicates are removed.
Result<std::vector<std::string>> parse_endpoints(std::string_view list);

// Like parse_endpoints(), but also accepts https://. A scheme applies to the whole list.
struct EndpointList {
  std::vector<std::string> endpoints{};
  std::optional<bool> https{};  // nullopt if no endpoint has a scheme
};
Result<EndpointList> parse_endpoint_list(std::string_view list);

// Returns the endpoints as one comma-separated list, as --endpoints takes it.
std::string joined(const std::vector<std::string>& endpoints, const std::string& scheme = "");

}  // namespace anchor::cli
