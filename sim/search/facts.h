#pragma once

#include <bitset>
#include <cstddef>
#include <vector>

#include "sim/actors/driver.h"

namespace anchor::sim {

// What is notable about one step of a server: the kinds of its inputs and outputs, the state in
// which it leaves the server, and how that server differs from the others. A fact has no index,
// term or time, so that steps of different runs can have the same facts.
inline constexpr std::size_t kFactCount = 240;
using Facts = std::bitset<kFactCount>;

// Call after the step, before its output is carried out.
Facts facts_of_step(const Driver& driver, const Node& node, const std::vector<Input>& inputs,
                    const Output& output);
// Returns the fact that etcd's layer has had an event of this kind.
Facts facts_of(const EtcdEvent& event);

}  // namespace anchor::sim
