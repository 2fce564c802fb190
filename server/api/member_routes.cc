#include "server/api/member_routes.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "core/base/text.h"
#include "io/net/server_name.h"
#include "server/api/answer_parts.h"
#include "server/api/json_body.h"

namespace anchor::server {
namespace {

using OrderedJson = nlohmann::ordered_json;

// --- Requests -----------------------------------------------------------------------------------

raft::ServerId read_id(JsonFields& fields, const char* name) {
  std::string id = fields.text(name);
  fields.check(name, io::check_server_id(id));
  return raft::ServerId(std::move(id));
}

// Returns the address in the form in which it is stored.
std::string read_address(JsonFields& fields, const char* name, std::string_view text) {
  auto address = io::parse_dialled_address(text);
  if (address) return *std::move(address);
  fields.check(name, std::unexpected(address.error()));
  return {};
}

raft::AdminRequest read_join(JsonFields& fields) {
  raft::AddServer add;
  add.id = read_id(fields, "id");
  add.address = read_address(fields, "address", fields.text("address"));
  const std::string http_address = fields.optional_text("http_address");
  if (!http_address.empty()) {
    add.http_address = read_address(fields, "http_address", http_address);
  }
  add.learner = fields.flag("learner");
  return add;
}

raft::AdminRequest read_remove(JsonFields& fields) {
  raft::RemoveServer remove;
  remove.id = read_id(fields, "id");
  remove.force = fields.flag("force");
  return remove;
}

raft::AdminRequest read_promote(JsonFields& fields) {
  return raft::PromoteServer{read_id(fields, "id")};
}

raft::AdminRequest read_transfer(JsonFields& fields) {
  fields.allow_null("to");
  std::string to = fields.optional_text("to");
  if (to.empty()) return raft::TransferLeadership{};
  fields.check("to", io::check_server_id(to));
  return raft::TransferLeadership{raft::ServerId(std::move(to))};
}

// Reads a request's body with one of these functions.
std::expected<raft::AdminRequest, ApiError> parse_body(const io::HttpRequest& request,
                                                       raft::AdminRequest (*read)(JsonFields&)) {
  auto fields = TRY(read_json_body(request));
  raft::AdminRequest parsed = read(fields);
  if (auto error = fields.error()) return std::unexpected(*std::move(error));
  return parsed;
}

// --- Answers ------------------------------------------------------------------------------------

io::HttpResponse json_response(const OrderedJson& json) {
  io::HttpResponse response = json_answer(json);
  response.add_header("Cache-Control", "no-store");
  return response;
}

OrderedJson leader_hint(const std::optional<LeaderInfo>& leader) {
  return leader && !leader->http_address.empty() ? OrderedJson(leader->http_address)
                                                 : OrderedJson(nullptr);
}

io::HttpResponse render_success(const std::optional<LeaderInfo>& leader) {
  OrderedJson json{{"success", true}, {"leader_hint", leader_hint(leader)}, {"error", nullptr}};
  json["leader"] = leader_json(leader);
  return json_response(json);
}

}  // namespace

std::expected<raft::AdminRequest, ApiError> parse_join(const io::HttpRequest& request,
                                                       const HttpTarget& /*target*/) {
  return parse_body(request, read_join);
}
std::expected<raft::AdminRequest, ApiError> parse_remove(const io::HttpRequest& request,
                                                         const HttpTarget& /*target*/) {
  return parse_body(request, read_remove);
}
std::expected<raft::AdminRequest, ApiError> parse_promote(const io::HttpRequest& request,
                                                          const HttpTarget& /*target*/) {
  return parse_body(request, read_promote);
}
std::expected<raft::AdminRequest, ApiError> parse_transfer(const io::HttpRequest& request,
                                                           const HttpTarget& /*target*/) {
  return parse_body(request, read_transfer);
}

io::HttpResponse render_members(const monitor::Members& members) {
  return json_response(monitor::members_json(members));
}

io::HttpResponse render_admin(const raft::AdminRequest& request, const Outcome& outcome,
                              const std::optional<LeaderInfo>& leader) {
  if (const auto* refused = std::get_if<NotApplied>(&outcome)) {
    return render_admin_error(change_not_applied(refused->reason), leader);
  }

  const auto* done = std::get_if<AdminDone>(&outcome);
  if (done == nullptr) return render_admin_error(change_outcome_unknown(), leader);
  if (const auto* refused = std::get_if<raft::AdminRefused>(&done->answer)) {
    return render_admin_error(change_refused(request, *refused), leader);
  }
  return render_success(leader);
}

io::HttpResponse render_admin_error(const ApiError& error,
                                    const std::optional<LeaderInfo>& leader) {
  io::HttpResponse response = render_error(error, ErrorStyle::kJson, leader);
  OrderedJson json{{"success", false}, {"leader_hint", leader_hint(leader)}};
  json.update(error_json(error, leader));
  response.body = json.dump(-1, ' ', false, OrderedJson::error_handler_t::replace) + "\n";
  return response;
}

}  // namespace anchor::server
