#pragma once

#include <nlohmann/json.hpp>

#include "tests/cluster/harness/http_client.h"
#include "tests/cluster/harness/test_node.h"

namespace anchor::cluster {

// Writes some of everything that a server stores: keys and their history, leases, a session, a lock
// and settings; partly before a snapshot and partly after it. Returns what is needed to read the
// sample: the IDs of the session and the lease, and the lock's token.
nlohmann::json write_data_sample(HttpClient client);

// Returns the whole sample as the server reports it. Requires: `written` is from
// write_data_sample().
nlohmann::json read_data_sample(HttpClient client, const nlohmann::json& written);

// Raises the feature level to `level`, and writes the sample above there. Access control is on, and
// there are users, roles, leases and sessions with owners, etcd's users and members, and compressed
// values, both in the snapshot and in the log after it. The node's clients then use the
// authorization that the result has in "root".
// Requires: the server is the only member of its cluster, and has a --max-txn-ops above 300.
nlohmann::json write_newest_sample(Node& node, int level);
nlohmann::json read_newest_sample(const Node& node, const nlohmann::json& written);
// Fails the test unless the server reports what a release has `found`. A level below the lowest one
// must rise to that, with compression off.
void expect_sample(const Node& node, const nlohmann::json& written, nlohmann::json found);

// Writes values that are similar to each other, and waits until the server has compressed them.
// Leaves ten keys under "similar/".
void write_compressed_sample(const Node& node);

// Returns `now` without the fields that `before` lacks: a later version may report more.
nlohmann::json without_new_fields(nlohmann::json now, const nlohmann::json& before);

// Fails the test if the lock is free or cannot be released with its token. Releases the lock.
void expect_lock_is_held(HttpClient client, const nlohmann::json& written);

}  // namespace anchor::cluster
