#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "io/http/http_message.h"
#include "tests/cluster/harness/http_client.h"
#include "tests/cluster/harness/json_schema.h"

namespace anchor::cluster {

struct ApiOperation {
  std::string method;  // "GET"
  std::string path;    // "/kv/{key}"
  // The operation in the document. Its parameters include those of the path, with all references
  // resolved.
  nlohmann::json definition;

  std::string name() const { return method + " " + path; }
  // The path up to its parameter: "/session/" for "/session/{id}"; the whole path if it has none.
  std::string stem() const { return path.substr(0, path.find('{')); }
  // The path with `text` in place of each parameter.
  std::string path_with(std::string_view text) const;
  bool needs_credentials() const { return !definition.contains("security"); }
  bool has_status(int status) const {
    return definition.at("responses").contains(std::to_string(status));
  }
  // Returns whether requests for `target_path`, which has no query, belong to this operation's
  // path.
  bool routes(std::string_view target_path) const;
};

// Returns the names of a request's parameters: those in the query, and headers that HTTP itself
// does not define.
std::vector<std::string> parameters_of(std::string_view target, std::string_view header_lines);

// A description of an HTTP API (OpenAPI 3.1, in YAML), with which a server is compared.
class ApiDocument {
 public:
  // Throws the exceptions of yaml-cpp and of nlohmann's JSON.
  explicit ApiDocument(const std::string& path);

  std::string version() const { return document_.at("info").at("version"); }
  const std::vector<ApiOperation>& operations() const { return operations_; }
  // Returns null if the document has no such operation.
  const ApiOperation* find(std::string_view method, std::string_view target) const;

  // Checks the status, headers and body of an answer.
  Faults faults_in(const ApiOperation& operation, const HttpAnswer& answer) const;
  // Checks the parameters and the body of a request that the server accepted.
  Faults faults_in_request(const ApiOperation& operation, std::string_view target,
                           const HttpExtra& extra) const;

 private:
  ApiOperation read_operation(const std::string& path, const std::string& method) const;
  void check_headers(const nlohmann::json& response, const HttpAnswer& answer,
                     Faults& faults) const;
  void check_body(const nlohmann::json& response, bool head, const HttpAnswer& answer,
                  Faults& faults) const;

  nlohmann::json document_;
  std::vector<ApiOperation> operations_;
};

}  // namespace anchor::cluster
