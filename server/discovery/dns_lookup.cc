#include "server/discovery/dns_lookup.h"

#include <arpa/nameser.h>
#include <netdb.h>
#include <resolv.h>

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

namespace anchor::server {
namespace {

// Returns nullopt for other types of record, and for the target ".", which means "no service".
std::optional<io::HostPort> srv_target(const ns_msg& message, const ns_rr& record) {
  constexpr int kPortOffset = 4;
  constexpr int kTargetOffset = 6;
  if (record.type != ns_t_srv || record.rdlength <= kTargetOffset) return std::nullopt;
  std::array<char, NS_MAXDNAME> host{};
  const int used = ::dn_expand(ns_msg_base(message), ns_msg_end(message),
                               record.rdata + kTargetOffset, host.data(), NS_MAXDNAME);
  if (used < 0) return std::nullopt;
  const std::string port = std::to_string(::ns_get16(record.rdata + kPortOffset));
  auto target = io::parse_written_address(std::string(host.data()) + ":" + port);
  if (!target) return std::nullopt;
  return *std::move(target);
}

}  // namespace

Result<std::vector<io::HostPort>> look_up_srv(const std::string& name) {
  std::vector<unsigned char> answer(NS_MAXMSG);
  // In glibc, each thread has its own resolver state.
  const int size = ::res_search(name.c_str(), ns_c_in, ns_t_srv, answer.data(), NS_MAXMSG);
  if (size < 0 && h_errno != HOST_NOT_FOUND && h_errno != NO_DATA) {
    return failure("the name server failed or did not answer");
  }
  std::vector<io::HostPort> targets;
  ns_msg message{};
  if (size > 0 && ::ns_initparse(answer.data(), std::min(size, NS_MAXMSG), &message) == 0) {
    ns_rr record{};
    for (int i = 0; ::ns_parserr(&message, ns_s_an, i, &record) == 0; ++i) {
      if (auto target = srv_target(message, record)) targets.push_back(*std::move(target));
    }
  }
  if (targets.empty()) return failure("the name has no SRV records");
  return targets;
}

}  // namespace anchor::server
