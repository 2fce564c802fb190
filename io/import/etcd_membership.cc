#include "io/import/etcd_membership.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "core/base/text.h"
#include "io/net/url.h"

namespace anchor::io {
namespace {

// Returns the text under /0/members/ID/NAME in the store of the v2 API; empty if there is none.
std::string member_attribute(const nlohmann::json& tree, std::uint64_t id, const char* name) {
  std::string digits = hex16(id);
  digits.erase(0, digits.find_first_not_of('0'));
  const nlohmann::json* node = &tree;
  for (const char* step : {"Root", "Children", "0", "Children", "members", "Children",
                           digits.c_str(), "Children", name, "Value"}) {
    if (!node->contains(step)) return {};
    node = &node->at(step);
  }
  return node->is_string() ? node->get<std::string>() : std::string();
}

EtcdMembers members_in(const EtcdSnapshotFile& snapshot, const EtcdMembers& stored) {
  const auto tree = nlohmann::json::parse(snapshot.tree, nullptr, false);
  EtcdMembers members;
  for (const auto& [id, is_learner] : snapshot.roles) {
    EtcdMember& member = members[id] = stored.contains(id) ? stored.at(id) : EtcdMember();
    member.is_learner = is_learner;
    if (const auto part = parse_etcd_member(member_attribute(tree, id, "raftAttributes")))
      member.urls.peer = part->urls.peer;
    if (const auto part = parse_etcd_member(member_attribute(tree, id, "attributes"))) {
      member.name = part->name;
      member.urls.client = part->urls.client;
    }
  }
  return members;
}

// The log also has the changes that etcd has refused when it applied them.
Result<void> apply_member_change(const EtcdEntry& entry, const EtcdMembers& stored,
                                 EtcdMembers& members) {
  if (entry.kind == EtcdEntry::Kind::kRemoveMember) {
    members.erase(entry.subject);
    return {};
  }
  const auto given = TRY(parse_etcd_member(entry.member));
  const auto has_its_url = [&](const auto& other) {
    return other.first != entry.subject &&
           std::ranges::find_first_of(other.second.urls.peer, given.urls.peer) !=
               other.second.urls.peer.end();
  };
  if (std::ranges::any_of(members, has_its_url)) return {};
  const auto known = members.find(entry.subject);
  if (entry.kind == EtcdEntry::Kind::kUpdateMember) {
    if (known != members.end()) known->second.urls.peer = given.urls.peer;
  } else if (given.urls.peer.empty()) {
    // The record of a promotion has only the id.
    if (known != members.end()) known->second.is_learner = false;
  } else if (known == members.end() && stored.contains(entry.subject)) {
    EtcdMember& member = members[entry.subject] = stored.at(entry.subject);
    member.urls.peer = given.urls.peer;
    member.is_learner = entry.kind == EtcdEntry::Kind::kAddLearner;
  }
  return {};
}

}  // namespace

Result<EtcdMember> parse_etcd_member(std::string_view text) {
  constexpr std::size_t kMostBytes = 64 << 10;
  const auto json = nlohmann::json::parse(text.substr(0, kMostBytes), nullptr, false);
  const auto texts = [&json](const char* name) {
    const bool given = json.contains(name) && !json.at(name).is_null();
    return given ? json.at(name).get<std::vector<std::string>>() : std::vector<std::string>();
  };
  try {
    return EtcdMember{.id = json.value("id", std::uint64_t{0}),
                      .name = json.value("name", ""),
                      .urls = {texts("peerURLs"), texts("clientURLs")},
                      .is_learner = json.value("isLearner", false)};
  } catch (const nlohmann::json::exception&) {
    return failure("the record of a member is damaged");
  }
}

Result<std::vector<EtcdMember>> etcd_members_at(std::uint64_t applied,
                                                const EtcdSnapshotFile& snapshot,
                                                const EtcdLog& log, const EtcdMembers& stored) {
  const std::uint64_t base = log.base()->index;
  EtcdMembers members = members_in(snapshot, stored);
  // A member that was accepted is in the bucket until it is removed.
  EtcdMembers accepted = stored;
  for (const EtcdEntry& entry : log.entries()) {
    if (entry.kind == EtcdEntry::Kind::kRemoveMember && entry.index <= applied)
      accepted.try_emplace(entry.subject);
  }
  for (const EtcdEntry& entry : log.entries()) {
    if (!entry.changes_members() || entry.index <= base || entry.index > applied) continue;
    TRY(apply_member_change(entry, accepted, members));
  }
  std::vector<EtcdMember> result;
  for (auto& [id, member] : members) {
    const auto urls = parse_urls(member.urls.peer);
    if (!urls) return failure("the URLs of member " + hex16(id) + ": " + urls.error().message);
    member.id = id;
    member.address = dialled_address_of(*urls);
    // The member registers its own again.
    if (!parse_urls(member.urls.client, UrlsFor::kClients)) member.urls.client.clear();
    result.push_back(std::move(member));
  }
  return result;
}

}  // namespace anchor::io
