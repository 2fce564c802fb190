#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

namespace anchor::cluster {

// Descriptions of what is wrong; empty if nothing is.
using Faults = std::vector<std::string>;

// Returns `node`, or the part of the document to which its "$ref" points.
const nlohmann::json& resolve(const nlohmann::json& document, const nlohmann::json& node);

// Checks JSON values against the schemas of one document. Supports only the keywords that this
// document uses; any other is reported as a fault. So is a property that is not described.
class JsonSchema {
 public:
  // `document` must outlive this object.
  explicit JsonSchema(const nlohmann::json& document) : document_(document) {}

  Faults faults_in(const nlohmann::json& value, const nlohmann::json& schema,
                   const std::string& name) const;

 private:
  void check_type(const nlohmann::json& value, const nlohmann::json& schema,
                  const std::string& name, Faults& faults) const;
  void check_alternatives(const nlohmann::json& value, const nlohmann::json& schema,
                          const std::string& name, Faults& faults) const;
  void check_properties(const nlohmann::json& value, const nlohmann::json& schema,
                        const std::string& name, Faults& faults) const;

  const nlohmann::json& document_;
};

}  // namespace anchor::cluster
