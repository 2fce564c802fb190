"""An address is no identity: each verb stays with the cluster that it first reached."""

import json
import threading

from harness import Cluster
from recording_proxy import RecordingProxy
from rules_case import RulesCase, cluster_state, differences, fill, report_backup
from table import ROWS

# The requests that tell which cluster a server belongs to.
PROBES = ("/livez", "/readyz", "/status", "/members")


class Identity(RulesCase):
    def test_each_verb_has_a_row(self):
        self.check_table()

    def test_advertised_addresses_lead_to_another_cluster(self):
        self.run_rows(second_endpoint=False)

    def test_second_endpoint_leads_to_another_cluster(self):
        self.run_rows(second_endpoint=True)

    def run_rows(self, second_endpoint):
        # It has the same ids, keys and users, but no access control, so it would obey any request.
        cluster = Cluster(self, "other")
        cluster.tell("up")
        other = cluster.servers[0]
        fill(other)
        report_backup(other)
        learned = [RecordingProxy(self, other.port) for _ in range(3)]
        given = RecordingProxy(self, other.port)
        self.prepare([proxy.address for proxy in learned])
        own = RecordingProxy(self, self.servers[0].port)
        endpoints = f"{own.address},{given.address}" if second_endpoint else own.address
        self.environment["ANCHOR_ENDPOINTS"] = self.names["members"] = endpoints
        state, reached = cluster_state(other), 0
        for row in ROWS:
            with self.subTest(str(row)):
                has_reached_own = threading.Event()
                own.intercept = refusing_once(learned[0].address, has_reached_own)
                given.intercept = answering_after(has_reached_own)
                outcome = self.run_row(row)
                at_learned = [request for proxy in learned for request in proxy.take_requests()]
                at_given = given.take_requests()
                asked = own.take_requests()
                before, state = state, cluster_state(other)
                reached += bool(at_learned + at_given)
                self.assertEqual(differences(before, state), [], "the other cluster has changed")
                served = [each for each in at_given if each.target != row.probe] + at_learned
                served = [each for each in served if each.status < 300 and each.path not in PROBES]
                self.assertEqual(served[:5], [], "the other cluster has served requests")
                leaks = [each for each in at_learned if each.has_credential]
                self.assertEqual(leaks[:5], [], "a credential went to a learned address")
                self.assertEqual(bool(asked), not row.offline, outcome)
                # A row with a partial_flag needs all members.
                if not row.partial_flag and not row.never_retries:
                    self.assert_success(row, outcome)
        self.assertGreater(reached, len(ROWS) // 3, "too few verbs have tried the other cluster")


def answering_after(event):
    """Verbs that ask all endpoints at once stay with the one that answers first."""

    def intercept(request):
        event.wait(10)

    return intercept


def refusing_once(leader, reached):
    """Returns a function that refuses the first attempt of each request, and names this leader."""
    refused = set()
    error = {
        "error": "this server is not the leader",
        "code": "no_leader",
        "outcome": "not_applied",
        "leader": {"id": "node2", "http_address": leader},
        "retry_after_ms": 1,
    }

    def intercept(request):
        # The agent names no cluster while it chooses one, and top asks for keys before it has one.
        if request.names_cluster or not request.path.startswith(("/livez", "/kv/")):
            reached.set()
        if request.path in PROBES or (request.method, request.path) in refused:
            return None
        refused.add((request.method, request.path))
        return 503, json.dumps(error).encode()

    return intercept
