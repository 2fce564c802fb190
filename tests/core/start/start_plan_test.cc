#include "core/start/start_plan.h"

#include <gtest/gtest.h>

#include <array>
#include <functional>
#include <map>
#include <sstream>
#include <string>
#include <vector>

namespace anchor::start::start_plan_test {
namespace {

struct Row {
  const char* directory;
  const char* options;
  // The steps and what follows them. A refusal ends with a part of its message.
  std::string plan;
};

// The server is n1. plan_for() gives the meaning of each word.
// clang-format off
const std::vector<Row> kTable{
    // Without data
    {"",                                     "",                "lock create"},
    {"",                                     "peers",           "lock token join"},
    {"",                                     "peers expect",    "lock create"},
    {"",                                     "only-self",       "options: only this server"},
    {"",                                     "other-address",   "options: make them the same"},
    {"",                                     "bad-cluster",     "options: bad cluster"},
    {"hardstate no-member",                  "",                "lock create"},
    {"snapshots",                            "",                "storage: snapshot restore"},
    {"snapshots",                            "peers expect",    "lock create"},
    {"snapshots",                            "peers",           "lock token join"},
    {"proposal",                             "peers",           "lock create"},
    {"proposal",                             "other-id",        "identity: its previous id"},
    {"newer-proposal",                       "",                "storage: a newer version"},
    {"bad-proposal",                         "",                "storage: empty the directory"},
    {"token",                                "peers expect",    "lock join"},
    {"token",                                "",                "options: about to join"},
    {"token",                                "peers other-id",  "identity: directory of n1"},
    {"bad-token",                            "peers",           "storage: empty the directory"},
    // --feature-level below the lowest
    {"",                                     "low",             "options: without --feature-level"},
    {"",                                     "low peers",       "lock token join"},
    {"",                                     "low peers expect", "lock create"},
    {"proposal",                             "low",             "lock create"},
    {"db intact unused",                     "low",             "lock count forget hosts resume"},
    {"db salvaged",                          "low force",       "lock force"},
    {"folder data",                          "low etcd",        "options: without --feature-level"},
    {"folder data open-mark",                "low etcd",        "take-over"},
    // A member
    {"db",                                   "",                "load-member"},
    {"hardstate",                            "",                "load-member"},
    {"db intact",                            "",                "lock count forget resume"},
    {"db intact proposal",                   "bad-cluster",     "lock count forget resume"},
    {"db intact",                            "other-id",        "identity: an id never changes"},
    {"db intact",                            "etcd other-id",   "lock count forget resume"},
    {"db intact unused",                     "",                "lock count forget hosts resume"},
    {"db no-members",                        "",                "storage: list of members"},
    {"db interrupted",                       "",                "lock complete again"},
    {"db unreadable",                        "",                "storage: cannot read"},
    {"db damaged",                           "",                "lock begin-repair repair"},
    {"db damaged",                           "other-id",        "identity: an id never changes"},
    {"db mendable",                          "",                "lock mend again"},
    {"db beyond-repair",                     "",                "storage: cannot be repaired"},
    {"db replacement",                       "force",           "replace again"},
    {"db intact outdated",                   "",                "identity: went on in /new"},
    {"db salvaged outdated",                 "force",           "identity: delete dir/outdated"},
    {"db intact yielded",                    "",                "identity: delete dir/yielded"},
    {"db salvaged yielded",                  "force",           "identity: delete dir/yielded"},
    // A restored or recovered directory
    {"db intact new old-here",               "",                "lock count forget ask-old"},
    {"db intact new old-elsewhere",          "",                "lock count forget resume"},
    {"db intact new old-unreadable",         "",                "storage: delete the file"},
    {"db intact old-here",                   "",                "lock count forget resume"},
    {"db intact old-unreadable",             "",                "lock count forget resume"},
    // --force-new-cluster
    {"db",                                   "force",           "load-salvaged"},
    {"db salvaged",                          "force",           "lock force"},
    {"db intact forced",                     "force",           "lock count forget resume"},
    {"db damaged forced",                    "force",           "lock begin-repair repair"},
    {"db intact forced",                     "",                "lock unnote count forget resume"},
    {"db intact salvaged alone",             "force",           "lock note count forget resume"},
    {"hardstate damaged",                    "force",           "storage: raft.db is missing"},
    {"snapshots",                            "force peers",     "storage: only its snapshots"},
    {"hardstate beyond-repair",              "force",           "storage: cannot be repaired"},
    {"hardstate damaged forced",             "force",           "lock begin-repair repair"},
    {"hardstate no-member",                  "force",           "lock note create"},
    {"",                                     "force",           "lock note create"},
    {"db salvaged gap",                      "force",           "storage: anchorctl recover dir"},
    {"db salvaged gap alone",                "force",           "storage: anchorctl recover dir"},
    {"db salvaged diverged",                 "force",           "storage: has differed"},
    {"db salvaged no-entries",               "force",           "storage: no data yet"},
    // etcd's folder
    {"folder",                               "",                "storage: the data of an etcd"},
    {"folder",                               "etcd",            "load-etcd"},
    {"folder data",                          "etcd force",      "take-over"},
    {"folder bad-data",                      "etcd",            "storage: Start etcd again"},
    {"folder data open-mark hardstate",      "etcd",            "take-over"},
    {"folder data hardstate",                "etcd",            "storage: move 'member' away"},
    {"folder data final-mark",               "etcd",            "storage: files are gone"},
    {"folder final-mark hardstate",          "etcd",            "load-member"},
    {"folder final-mark token",              "etcd peers",      "lock join"},
    {"folder final-mark db",                 "etcd",            "load-member"},
    {"folder final-mark emptied db",         "etcd",            "load-member"},
    {"folder final-mark changed db",         "etcd",            "storage: restore it again"},
    {"folder db",                            "etcd",            "storage: except 'member'"},
    {"folder db",                            "",                "load-member"},
    {"folder data no-memory",                "etcd",            "storage: 72 MiB of memory, but"},
    {"folder data no-disk",                  "etcd",            "storage: this server has 50 MiB"},
    {"folder data no-quota",                 "etcd",            "storage: --skip-size-check"},
    {"folder data no-memory",                "etcd skip",       "take-over"},
    {"folder data no-disk open-mark",        "etcd",            "take-over"},
    {"folder data restored no-quota",        "etcd",            "take-over"},
    {"folder data restored no-memory",       "etcd",            "take-over"},
    {"folder data restored too-large",       "etcd",            "storage: of memory"},
    {"folder data learner too-large",        "etcd peers",      "take-over"},
};
// The steps that follow when the server has become a member.
const std::vector<Row> kMemberSteps{
    {"",                                     "",                "force damage"},
    {"",                                     "etcd",            "force keep-etcd-out damage"},
    {"folder open-mark db intact",           "",                "force keep-etcd-out damage"},
    {"db intact",                            "older-copies",    "histories force damage"},
    {"db intact",                            "low",             "level force damage"},
};
// clang-format on

const raft::ServerId kId("n1");
const Error kDamage{"damaged", Error::Kind::kDamaged};
constexpr DataSize kSize{64 << 20, 32 << 20};
// Enough to start with that data, but not to take writes.
constexpr std::uint64_t kTooSmall = 50 << 20;

using Meanings = std::map<std::string, std::function<void()>>;

raft::SharedConfiguration members(std::uint64_t count) {
  std::vector<raft::Member> all;
  for (std::uint64_t n = 1; n <= count; ++n)
    all.push_back({.id = raft::ServerId("n" + std::to_string(n)), .number = n});
  return std::make_shared<const raft::Configuration>(raft::founding_configuration(all));
}

Meanings own_files(Contents& c) {
  const auto proposal = [&c](std::uint64_t level) {
    c.proposal = FoundingProposal{
        .cluster_id = {}, .founders = {{kId, "a:1", "a:2"}}, .feature_level = level};
  };
  const auto old_at = [&c](const char* address) {
    c.old_cluster =
        MemberStanding{.cluster_id = {},
                       .members = raft::founding_configuration({{.id = kId, .address = address}})};
  };
  return {{"db", [&] { c.has_database = c.has_hard_state = true; }},
          {"hardstate", [&] { c.has_hard_state = true; }},
          {"snapshots", [&] { c.has_snapshots = true; }},
          {"forced", [&] { c.was_forced = true; }},
          {"replacement", [&] { c.has_replacement = true; }},
          {"outdated", [&] { c.successor = "/new"; }},
          {"yielded", [&] { c.yielded = ""; }},
          {"old-here", [=] { old_at("a:1"); }},
          {"old-elsewhere", [=] { old_at("c:1"); }},
          {"old-unreadable", [&] { c.old_cluster = failure("bad"); }},
          {"new", [&] { std::get<IntactMember>(c.member).has_served = false; }},
          {"proposal", [=] { proposal(1); }},
          {"newer-proposal", [=] { proposal(kv::kFeatureLevel + 1); }},
          {"bad-proposal", [&] { c.proposal = failure("bad"); }},
          {"token", [&] { c.join_token = JoinToken{kId, 5}; }},
          {"bad-token", [&] { c.join_token = failure("bad"); }},
          {"no-member", [&] { c.member = NoMember{}; }},
          {"intact", [&] { c.member = IntactMember{kId}; }},
          {"unused", [&] { std::get<IntactMember>(c.member).is_unused_copy = true; }},
          {"no-members", [&] { c.member = IntactMember{.id = kId, .knows_members = false}; }},
          {"interrupted", [&] { c.member = InterruptedCommit{}; }},
          {"unreadable", [&] { c.member = Error{"cannot read"}; }},
          {"damaged", [&] { c.member = DamagedMember{kId, kDamage}; }},
          {"mendable", [&] { c.member = DamagedMember{kId, kDamage, {}, repair::Mended{}}; }},
          {"beyond-repair", [&] { c.member = DamagedMember{kId, kDamage, {}, repair::Refused{}}; }},
          {"salvaged", [&] { c.salvaged = SalvagedMember{kId, members(3)}; }},
          {"alone", [&] { std::get<SalvagedMember>(c.salvaged).members = members(1); }},
          {"gap", [&] { std::get<SalvagedMember>(c.salvaged).gap = "entry 8"; }},
          {"diverged", [&] { std::get<SalvagedMember>(c.salvaged).diverged = true; }},
          {"no-entries", [&] { std::get<SalvagedMember>(c.salvaged).has_entries = false; }}};
}

Meanings etcd_files(Contents& c) {
  return {
      {"folder", [&] { c.etcd_folder = EtcdFolder{.consistent_index = 50}; }},
      {"open-mark",
       [&] { c.etcd_folder->mark = TakeoverMark{50, TakeoverPlan{{}, 2, *members(2)}}; }},
      {"final-mark", [&] { c.etcd_folder->mark = TakeoverMark{50}; }},
      {"emptied", [&] { c.etcd_folder->consistent_index = 0; }},
      {"changed", [&] { c.etcd_folder->consistent_index = 3; }},
      {"data",
       [&] { c.etcd_data = EtcdData{{.member = 1, .members = {{1}, {2}}, .size = kSize}}; }},
      {"bad-data", [&] { c.etcd_data = kDamage; }},
      {"restored", [&] { std::get<EtcdData>(c.etcd_data).holdings.restored_digest = 1; }},
      {"no-memory", [&] { std::get<EtcdData>(c.etcd_data).room.memory_bytes = kTooSmall; }},
      {"too-large", [&] { std::get<EtcdData>(c.etcd_data).room.memory_bytes = kTooSmall / 2; }},
      {"learner", [&] { std::get<EtcdData>(c.etcd_data).holdings.members[0].is_learner = true; }},
      {"no-disk", [&] { std::get<EtcdData>(c.etcd_data).room.free_disk_bytes = kTooSmall; }},
      {"no-quota", [&] { std::get<EtcdData>(c.etcd_data).room.quota_bytes = kTooSmall; }}};
}

Plan plan_for(const Row& row) {
  Contents contents;
  Options o{.self = {kId, "a:1", "a:2"}, .id_given = true, .dir = "dir"};
  Meanings meanings{{"peers", [&] { o.peers = {"b:1"}; }},
                    {"only-self", [&] { o.peers = {"a:1"}; }},
                    {"expect", [&] { o.bootstrap_expect = 2; }},
                    {"other-id", [&] { o.self.id = raft::ServerId("n9"); }},
                    {"other-address", [&] { o.peer_addresses[kId] = "c:1"; }},
                    {"bad-cluster", [&] { o.first_start_error = "bad cluster"; }},
                    {"etcd", [&] { o.as_etcd = true; }},
                    {"force", [&] { o.as_etcd = o.force_new_cluster = true; }},
                    {"older-copies", [&] { o.forgets_other_histories = true; }},
                    {"low", [&] { o.feature_level = kv::kLowestLevel - 1; }},
                    {"skip", [&] { o.skip_size_check = true; }}};
  meanings.merge(own_files(contents));
  meanings.merge(etcd_files(contents));
  std::istringstream words(std::string(row.directory) + " " + row.options);
  for (std::string word; words >> word;) meanings.at(word)();
  return plan_start(contents, o);
}

// A refusal's message is shortened to `part` if it contains that.
std::string text_of(const Plan& plan, const std::string& part) {
  constexpr std::array kSteps{"replace",      "lock",  "note",   "unnote", "complete", "mend",
                              "begin-repair", "count", "forget", "token",  "hosts"};
  constexpr std::array kNext{"",       "load-",  "again", "resume",    "ask-old",
                             "repair", "create", "join",  "take-over", "force"};
  constexpr std::array kLoads{"member", "salvaged", "etcd"};
  constexpr std::array kFaults{"options: ", "storage: ", "identity: "};
  std::string text;
  for (const Step step : plan.steps) text.append(kSteps.at(std::to_underlying(step))).append(" ");
  text += kNext.at(plan.next.index());
  if (const auto* load = std::get_if<Load>(&plan.next))
    text += kLoads.at(std::to_underlying(*load));
  const auto* refusal = std::get_if<Refuse>(&plan.next);
  if (refusal == nullptr) return text;
  const std::string& message = refusal->why.message;
  return text + kFaults.at(std::to_underlying(refusal->fault)) +
         (message.contains(part) ? part : message);
}

TEST(StartPlan, FollowsTheTable) {
  for (const Row& row : kTable) {
    EXPECT_EQ(text_of(plan_for(row), row.plan.substr(row.plan.find(' ') + 1)), row.plan)
        << row.directory << " | " << row.options;
  }
}

TEST(StartPlan, VoterTellsItsRoomUnlessItsCheckIsSkipped) {
  const auto room_of = [](const char* directory, const char* options) {
    return std::get<TakeOver>(plan_for({directory, options, ""}).next).options.room;
  };
  EXPECT_TRUE(room_of("folder data", "etcd"));
  EXPECT_FALSE(room_of("folder data", "etcd skip"));
  EXPECT_FALSE(room_of("folder data open-mark", "etcd"));
  EXPECT_FALSE(room_of("folder data restored", "etcd"));
}

TEST(StartPlan, EndsWithTheMembersSteps) {
  constexpr std::array kNames{"histories ", "force ", "keep-etcd-out ", "damage ", "level "};
  for (const Row& row : kMemberSteps) {
    std::string text;
    for (const MemberStep step : plan_for(row).member_steps)
      text += kNames.at(std::to_underlying(step));
    EXPECT_EQ(text, row.plan + " ") << row.directory << " | " << row.options;
  }
}

}  // namespace
}  // namespace anchor::start::start_plan_test
