#include "core/start/start_plan.h"

#include <algorithm>
#include <utility>

#include "core/base/hash.h"

namespace anchor::start {
namespace {

using enum Refuse::Fault;
using enum Step;

Plan refuse(Refuse::Fault fault, std::string why) {
  return {.next = Refuse{fault, {std::move(why)}}};
}

// Only the whole log could say that a member's cluster accepts no certificates for hosts.
Plan undecided(const Contents& contents, const Options& options, Plan plan) {
  plan.id = contents.id_in_hard_state.value_or(options.self.id);
  if (contents.id_in_hard_state) plan.accepts_hosts = true;
  return plan;
}

bool has_low_level(const Options& options) {
  return options.feature_level < kv::kLowestLevel;
}

Plan refuse_low_level(const Options& options) {
  return refuse(kOptions, low_level_refusal(options.self.id, options.feature_level));
}

// etcd's --name is often the host's name, and only a label.
bool names_other_id(const Options& options, const raft::ServerId& id) {
  return options.id_given && !options.as_etcd && options.self.id != id;
}

// --- Without data -------------------------------------------------------------------------------

Founding::Options founding_options(const Options& options) {
  // Tests run many sole members that all advertise etcd's default URL, and listen elsewhere.
  const bool is_sole = options.as_etcd && options.founders == std::vector{options.self.id};
  return {.self = options.self,
          .expect = static_cast<std::uint32_t>(options.bootstrap_expect.value_or(1)),
          .peers = is_sole ? std::vector<std::string>() : options.peers,
          .seed = options.seed,
          .founders = options.founders,
          .feature_level = options.feature_level,
          .addresses = options.peer_addresses};
}

Plan refuse_request_file(const Options& options, const char* name, const Error& error) {
  if (error.kind == Error::Kind::kSystem) return {.next = Refuse{kStorage, error}};
  return refuse(kStorage, options.dir + "/" + name + ": " + error.message +
                              "; this server has stored nothing else: empty the directory");
}

// Continues with the proposal that this server has accepted, whatever the options say now.
Plan continue_bootstrap(const Result<FoundingProposal>& proposal, const Options& options) {
  if (!proposal) return refuse_request_file(options, "founding", proposal.error());
  if (proposal->feature_level > kv::kFeatureLevel) {
    return refuse(kStorage,
                  options.dir +
                      "/founding: a newer version was creating a cluster at feature level " +
                      std::to_string(proposal->feature_level) + "; start that version");
  }
  if (std::ranges::count(proposal->founders, options.self.id, &Founder::id) == 0) {
    return refuse(kIdentity, "--id: " + options.dir +
                                 " belongs to a server that was creating a cluster without " +
                                 options.self.id.name() + "; start it with its previous id");
  }
  Create create{founding_options(options), *proposal};
  create.options.expect = static_cast<std::uint32_t>(proposal->founders.size());
  return {{}, std::move(create), options.self.id, proposal->accepts_hosts};
}

Plan join_with(const JoinToken& token, const Options& options, std::vector<Step> steps) {
  std::vector<std::string> peers = options.peers;
  std::erase(peers, options.self.address);
  if (peers.empty() && options.as_etcd) {
    return refuse(kOptions,
                  "--initial-cluster names only this server, or cannot be read; to join a "
                  "cluster, it must name the other members");
  }
  if (options.peers.empty()) {
    return refuse(kOptions, "--peers: " + options.dir +
                                " belongs to a server that was about to join a cluster; name "
                                "members of that cluster, or empty the directory");
  }
  if (peers.empty())
    return refuse(kOptions, "--peers names only this server; to join a cluster, name its members");
  const raft::AddServer request{.id = token.id,
                                .address = options.self.address,
                                .http_address = options.self.http_address,
                                .join_token = token.token};
  Joining::Options joining{
      .request = {.cluster_id = {}, .request = request, .feature_level = kv::kFeatureLevel},
      .peers = std::move(peers),
      .seed = options.seed};
  return {std::move(steps), Join{std::move(joining), token}, token.id};
}

// Continues with the same token, by which the members know this server.
Plan continue_joining(const Result<JoinToken>& token, const Options& options) {
  if (!token) return refuse_request_file(options, "joining", token.error());
  if (!names_other_id(options, token->id)) return join_with(*token, options, {});
  return refuse(kIdentity, "--id: " + options.dir + " is the directory of " + token->id.name() +
                               ", which is about to join a cluster; start it with that id, or "
                               "empty the directory");
}

Plan plan_without_data(const Contents& contents, const Options& options) {
  if (contents.proposal) return continue_bootstrap(*contents.proposal, options);
  if (contents.join_token) return continue_joining(*contents.join_token, options);
  if (!options.first_start_error.empty()) return refuse(kOptions, options.first_start_error);
  if (!options.peers.empty() && !options.bootstrap_expect) return plan_join(options);
  const auto listed = options.peer_addresses.find(options.self.id);
  if (listed != options.peer_addresses.end() && listed->second != options.self.address) {
    return refuse(kOptions, "this server advertises " + options.self.address +
                                ", but --initial-cluster or --peer-addresses has " +
                                listed->second + " for it: make them the same");
  }
  Create create{founding_options(options)};
  // A new cluster deletes them, and no other server has their data.
  if (contents.has_snapshots && create.options.expect == 1) {
    return refuse(kStorage,
                  options.dir +
                      " has snapshots, but raft.db is missing. Nothing was changed. If other "
                      "members run, remove this one there, empty the directory, and join them as a "
                      "new member. Otherwise put the files back, or give the newest file in " +
                      options.dir +
                      "/snapshots to 'anchorctl snapshot restore'. An empty directory starts a "
                      "cluster without data");
  }
  // With peers, the cluster may exist, and this server may join it.
  if (has_low_level(options) && create.options.expect == 1 && create.options.peers.empty())
    return refuse_low_level(options);
  return {{}, std::move(create), options.self.id};
}

// --- A member's files ---------------------------------------------------------------------------

Plan refuse_other_id(const Options& options, const raft::ServerId& id) {
  return refuse(kIdentity, "--id: " + options.dir + " is the directory of " + id.name() +
                               ", not of " + options.self.id.name() + "; an id never changes");
}

// Changes the plan for the first start of a restored or recovered directory. At another address
// than an old member's it takes no member's place, as in a rehearsal.
Plan with_old_cluster(Plan plan, const Result<MemberStanding>& old, const Options& options) {
  if (!old) {
    return refuse(kStorage,
                  options.dir + "/old-members: " + old.error().message +
                      ". Make sure that the old servers are stopped, and delete the file");
  }
  if (std::ranges::count(old->members.members, options.self.address, &raft::Member::address) > 0)
    plan.next = ResumeCopy{*old};
  return plan;
}

Plan plan_intact(const IntactMember& member, const Contents& contents, const Options& options) {
  if (!member.knows_members) {
    const auto why = storage::refusal(
        "the list of members is missing: no entry of the log and no snapshot contains it");
    return {.next = Refuse{kStorage, why.error()}};
  }
  if (names_other_id(options, member.id)) return refuse_other_id(options, member.id);
  Plan plan{{kCountStart, kForgetRequests}, Resume{}, member.id, member.accepts_hosts};
  if (member.is_unused_copy) {
    plan.accepts_hosts.reset();
    plan.steps.push_back(kStoreAcceptsHosts);
  }
  if (!contents.old_cluster || member.has_served) return plan;
  return with_old_cluster(std::move(plan), *contents.old_cluster, options);
}

Plan plan_damaged(const DamagedMember& member, const Options& options) {
  if (names_other_id(options, member.id)) return refuse_other_id(options, member.id);
  if (!member.outcome) {
    return {{kBeginRepair},
            AskForRepair{},
            member.id,
            member.members ? std::optional(member.members->accepts_hosts) : std::nullopt};
  }
  if (const auto* refused = std::get_if<repair::Refused>(&*member.outcome))
    return {.next = refusal_of_repair(storage::cause_of(member.cause), *refused)};
  // Without damage the disk has failed, and nothing is tried again in this process.
  if (!member.cause.is_damage()) return {.next = Refuse{kStorage, member.cause}};
  return {{kMend}, PlanAgain{}, member.id, true};
}

Plan plan_member(const Contents& contents, const Options& options) {
  const MemberData& data = contents.member;
  if (const auto* error = std::get_if<Error>(&data)) return {.next = Refuse{kStorage, *error}};
  if (const auto* intact = std::get_if<IntactMember>(&data))
    return plan_intact(*intact, contents, options);
  if (const auto* damaged = std::get_if<DamagedMember>(&data))
    return plan_damaged(*damaged, options);
  if (std::holds_alternative<InterruptedCommit>(data))
    return undecided(contents, options, {{kCompleteCommit}, PlanAgain{}});
  if (std::holds_alternative<Unknown>(data) && (contents.has_database || contents.has_hard_state))
    return undecided(contents, options, {.next = Load::kMember});
  return plan_without_data(contents, options);
}

// --- --force-new-cluster ------------------------------------------------------------------------

// Returns nullopt if the flag is absent or has no effect.
std::optional<Plan> plan_force(const Contents& contents, const Options& options) {
  if (!options.force_new_cluster || contents.was_forced) return std::nullopt;
  const auto unusable = [&](const std::string& cause) {
    return refuse(kStorage, "--force-new-cluster: " + options.dir + ": " + cause +
                                ". Nothing was changed. Use another member, or restore a backup");
  };
  if (!contents.has_database) {
    const bool has_begun = contents.has_hard_state || contents.join_token || contents.proposal;
    if (contents.has_snapshots && !has_begun) {
      return unusable(
          "only its snapshots are left; 'anchorctl snapshot restore' takes the newest file in "
          "snapshots/ as a backup");
    }
    // A repair that is refused by itself has its own advice.
    const auto* damaged = std::get_if<DamagedMember>(&contents.member);
    if (damaged == nullptr || damaged->outcome) return std::nullopt;
    return unusable("raft.db is missing; without the flag, a leader would repair that");
  }
  if (const auto* error = std::get_if<Error>(&contents.salvaged)) return unusable(error->message);
  const auto* data = std::get_if<SalvagedMember>(&contents.salvaged);
  if (data == nullptr) return undecided(contents, options, {.next = Load::kSalvaged});
  if (!data->has_entries) return unusable("this member has no data yet");
  const bool is_alone =
      data->members->members.size() == 1 && data->members->find(data->id) != nullptr;
  if (is_alone && data->gap.empty()) return std::nullopt;
  if (data->diverged) return unusable("its data has differed from the majority's");
  // The missing entries may be most keys, or the one that switched access control on.
  if (!data->gap.empty()) {
    return refuse(
        kStorage,
        "--force-new-cluster: " + options.dir + " is incomplete: " + data->gap +
            ". Nothing was changed. Use another member or a backup, or run 'anchorctl recover " +
            options.dir + "', which shows what would be lost");
  }
  if (data->unsound_value) return unusable(data->unsound_value->message);
  return Plan{{kLock}, Force{}, data->id, data->members->accepts_hosts};
}

// --- etcd's folder ------------------------------------------------------------------------------

Plan refuse_etcd_folder(const std::string& why) {
  return refuse(kStorage, why + kSeeEtcdPage);
}

Plan refuse_both_data(const EtcdFolder& folder, const Options& options) {
  // A restore that was copied over the folder is mixed with older files.
  const char* restore = folder.has_mark() ? "restore it again, into an empty directory"
                                          : "move everything except 'member' out of the directory";
  return refuse_etcd_folder(
      options.dir +
      " has anchor's data, and beside it a folder 'member' that a restore or an etcd has "
      "written. To serve a restored backup, " +
      restore + ", on all members. To keep anchor's data, move 'member' away");
}

bool is_learner(const EtcdHoldings& held) {
  const auto self = std::ranges::find(held.members, held.member, &EtcdMember::id);
  return self != held.members.end() && self->is_learner;
}

std::optional<Refuse> foresee(const TakeOver& takeover, const Options& options) {
  if (is_learner(takeover.options.holdings)) {
    const Plan join = plan_join(options);
    const auto* refusal = std::get_if<Refuse>(&join.next);
    return refusal != nullptr ? std::optional(*refusal) : std::nullopt;
  }
  const auto outcome = Takeover(takeover.options, takeover.marked).step({}).outcome;
  const auto* refusal = outcome ? std::get_if<Takeover::Refuse>(&*outcome) : nullptr;
  if (refusal == nullptr) return std::nullopt;
  return Refuse{kStorage, {"cannot take over from etcd: " + refusal->why}};
}

// Has no steps: nothing changes until all voters have answered.
Plan plan_takeover(const EtcdData& data, const std::optional<TakeoverPlan>& marked,
                   const Options& options) {
  const EtcdHoldings& held = data.holdings;
  if (marked && marked->find(held.member) == nullptr) {
    return refuse_etcd_folder(options.dir +
                              "/member has the mark of another member: delete that file");
  }
  if (has_low_level(options) && !marked && !is_learner(held)) return refuse_low_level(options);
  // A voter that refuses never answers, so no directory gets a mark. With a mark it is too late,
  // since the cluster may exist. A restore has no working etcd to return to, so it only has to
  // start.
  const bool must_fit = !marked && !is_learner(held) && !options.skip_size_check;
  const std::string shortage = shortage_of(
      held.size, data.room, held.restored_digest ? DataNeed::kToStart : DataNeed::kToTakeWrites);
  if (must_fit && !shortage.empty())
    return refuse_etcd_folder("cannot take over from etcd: " + shortage + kGiveMoreRoom);
  Founder self = options.self;
  if (marked) self.id = marked->find(held.member)->id;
  const auto is_other = [&](const EtcdMember& each) { return each.id != held.member; };
  TakeOver takeover{{self, held, data.predecessor, data.has_access_control, options.seed},
                    marked,
                    options.force_new_cluster && std::ranges::any_of(held.members, is_other)};
  if (must_fit && !held.restored_digest) takeover.options.room = data.room;
  takeover.shortage = shortage_of(held.size, data.room, DataNeed::kToTakeWrites);
  takeover.foreseen = foresee(takeover, options);
  return {{}, std::move(takeover), self.id, true};
}

// Returns nullopt if the start goes on as without the folder.
//
// etcd's data lacks all that anchor has acknowledged, so a member must never return to it. The mark
// loses its plan before the member sends a message, and only a folder whose mark is absent or has a
// plan is taken over.
std::optional<Plan> plan_etcd_folder(const Contents& contents, const Options& options) {
  if (!contents.etcd_folder) return std::nullopt;
  const EtcdFolder& folder = *contents.etcd_folder;
  // A server that was about to join is not a member yet, and a learner's folder has no mark then.
  if (contents.has_database || (contents.join_token && folder.has_mark())) {
    if (options.as_etcd && folder.is_foreign()) return refuse_both_data(folder, options);
    return std::nullopt;
  }
  const auto marked = folder.mark.value_or(std::nullopt).value_or(TakeoverMark()).plan;
  if (folder.has_mark() && !marked) {
    // A repair judges the rest of anchor's files.
    if (contents.has_hard_state) return std::nullopt;
    return refuse_etcd_folder(
        options.dir +
        " was the directory of a member of anchor, but that member's files are gone. "
        "etcd's data in it is older. Put the files back, or remove the member from its "
        "cluster and empty the directory");
  }
  if (!options.as_etcd) {
    return refuse_etcd_folder(
        options.dir +
        " holds the data of an etcd, and was left as it is. To take it over, start all "
        "members as 'anchor etcd' with etcd's flags. Or write another directory with "
        "'anchorctl import'");
  }
  if (!marked && contents.has_hard_state) return refuse_both_data(folder, options);
  if (const auto* error = std::get_if<Error>(&contents.etcd_data)) {
    return refuse_etcd_folder(
        "cannot take over from etcd: " + error->message +
        ". Nothing was changed. Start etcd again on all members, replace this member if "
        "its files are damaged, and stop all with SIGTERM");
  }
  const auto* data = std::get_if<EtcdData>(&contents.etcd_data);
  if (data == nullptr) return undecided(contents, options, {.next = Load::kEtcdData});
  return plan_takeover(*data, marked, options);
}

// --- The order of the decisions -----------------------------------------------------------------

Plan plan_beginning(const Contents& contents, const Options& options) {
  if (contents.successor) {
    return refuse(
        kIdentity,
        options.dir +
            " is outdated: it was moved away while its server ran, and that server went on in " +
            (contents.successor->empty() ? "a new directory at the original path"
                                         : *contents.successor) +
            ". Use that directory, and move it only while the server is stopped. If it is lost, "
            "delete " +
            options.dir + "/outdated to start without the later writes");
  }
  if (contents.yielded) return {.next = refusal_after_yield(options.dir, *contents.yielded)};
  if (contents.has_replacement)
    return undecided(contents, options, {{kFinishReplacement}, PlanAgain{}});
  if (auto plan = plan_etcd_folder(contents, options)) return *std::move(plan);
  if (auto plan = plan_force(contents, options)) return *std::move(plan);
  Plan plan = plan_member(contents, options);
  if (std::holds_alternative<Refuse>(plan.next) || std::holds_alternative<Load>(plan.next))
    return plan;
  // The note comes before the database, or the next start would find a flag that acts.
  if (options.force_new_cluster != contents.was_forced)
    plan.steps.insert(plan.steps.begin(), options.force_new_cluster ? kNoteForce : kForgetForce);
  plan.steps.insert(plan.steps.begin(), kLock);
  return plan;
}

}  // namespace

Plan plan_start(const Contents& contents, const Options& options) {
  using enum MemberStep;
  Plan plan = plan_beginning(contents, options);
  if (has_low_level(options)) plan.member_steps.push_back(kIgnoreLevel);
  if (options.forgets_other_histories) plan.member_steps.push_back(kForgetOtherHistories);
  plan.member_steps.push_back(kRecordForce);
  if (options.as_etcd || contents.etcd_folder) plan.member_steps.push_back(kKeepEtcdOut);
  plan.member_steps.push_back(kRecordDamage);
  return plan;
}

Plan plan_join(const Options& options) {
  // The token is never zero, which stands for a request by an operator.
  return join_with({options.self.id, mix64(options.seed) | 1}, options, {kStoreJoinToken});
}

Refuse refusal_after_yield(const std::string& dir, const std::string& reason) {
  const std::string known =
      reason.empty() ? "see 'Old servers that return' in docs/operate/moving-data.md. To continue "
                       "this server's cluster, stop all servers of the other one"
                     : reason;
  return {kIdentity,
          {"not serving, because this server has yielded to another cluster; its data is kept: " +
           known + ", delete " + dir + "/yielded, and start this server again"}};
}

Refuse refusal_of_repair(const std::string& cause, const repair::Refused& refused) {
  const std::string what = cause + ". It cannot be repaired: " + refused.reason;
  using enum repair::Refused::WayOut;
  if (refused.way_out == kJoinAgain) return {kStorage, storage::refusal(what).error()};
  if (refused.way_out == kRestart) return {kStorage, {what, Error::Kind::kSystem}};
  return {
      kStorage,
      {what + ". If the undamaged files still exist, put them back. Otherwise restore a backup, "
              "or save what is left with 'anchorctl recover DIR'"}};
}

}  // namespace anchor::start
