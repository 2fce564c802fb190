#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "sim/checks/cluster_checker.h"
#include "sim/world/witness.h"

namespace anchor::sim {

// Lets a trace refer to what clients learn from answers: the name of a request stands for the
// revision, lease, session or lock token in its answer. These numbers change when a trace is
// edited.
class Names final : public Witness {
 public:
  enum class Subject : std::uint8_t { kRevision, kLease, kSession, kToken, kRequest };

  explicit Names(const ClusterChecker& checker) : checker_(checker) {}

  // Names a request. Call before it is answered.
  void give(const std::string& name, RequestId id);
  // Returns nullopt if the request was not sent or answered, or if its answer has no such subject.
  std::optional<std::uint64_t> number_of(Subject subject, const std::string& name) const;
  // Returns the name of the first request whose answer had this number; null if there is none.
  const std::string* name_of(Subject subject, std::uint64_t number) const;
  // Returns the number of the session's last write that was answered.
  std::uint64_t last_sequence(kv::SessionId session) const;
  kv::Revision latest() const { return checker_.model().revision(checker_.commit_index()); }
  const Rights& rights() const { return checker_.model().rights(checker_.commit_index()); }

  void requested(const Node& node, const ClientRequest& request) override;
  void answered(const Node& node, RequestId id, const Outcome* outcome) override;

 private:
  void bind(const std::string& name, Subject subject, std::uint64_t number);

  const ClusterChecker& checker_;
  std::map<RequestId, std::string> unanswered_;
  std::map<std::pair<Subject, std::string>, std::uint64_t> numbers_;
  std::map<std::pair<Subject, std::uint64_t>, std::string> names_;
  std::map<RequestId, kv::SessionWrite> writes_;
  std::map<kv::SessionId, std::uint64_t> sequences_;
};

}  // namespace anchor::sim
