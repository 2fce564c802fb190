"""Long runs while addresses change their cluster, members change, and tokens are replaced."""

import http.client
import json
import os
import random
import re
import signal
from pathlib import Path

from address import Address
from config_case import ConfigCase
from harness import Cluster, ask, eventually

SEED = int(os.environ.get("SEED", "1"))


def value_at(server, key, token=None):
    status, body = ask(server.port, "GET", f"/kv/{key}", token=token)
    return body.decode() if status == 200 else None


def set_at(server, key, value):
    assert ask(server.port, "PUT", f"/kv/{key}", value)[0] == 200


def id_of(server):
    return ask(server.port, "GET", "/livez")[1].decode().split()[-1]


class IdentityCase(ConfigCase):
    def start_cluster(self, count=1, options=(), name="cluster"):
        """The first server is `own`. A lone one advertises the address `advertised`."""
        self.advertised = Address(self)
        if count == 1:
            options = ["--http-advertise", self.advertised.endpoint]
        super().start_cluster(count, options, name)
        self.own = self.servers[0]
        self.put("app/db", "own")

    def unrelated(self):
        cluster = Cluster(self, "unrelated", prefix="u")
        cluster.tell("up")
        set_at(cluster.servers[0], "app/db", "unrelated")
        return cluster.servers[0]

    def successor(self, name="successor"):
        """Returns a server that is restored from a snapshot of the own cluster."""
        self.ctl("snapshot", "save", self.path(f"{name}.snap"))
        server = self.restored(name)
        set_at(server, "app/db", name)
        return server

    def restored(self, name):
        cluster = Cluster(self, name, prefix=name)
        server = cluster.servers[0]
        self.ctl(
            *("snapshot", "restore", self.path(f"{name}.snap"), "--dir", server.directory),
            *("--id", server.id, "--advertise", server.tell("peer")),
            *("--http-advertise", server.tell("http")),
        )
        cluster.tell("up")
        return server

    def start(self, addresses, *arguments, **options):
        endpoints = ",".join(address.endpoint for address in addresses)
        return self.background("--endpoints", endpoints, *arguments, **options)

    def mirror(self, *addresses, **options):
        mirror = self.start(addresses, "mirror", "app", self.path("conf"), **options)
        self.delivers("own")
        return mirror

    def mirrored(self):
        return self.path("conf/current/db").read_text()

    def delivers(self, value):
        eventually(lambda: self.mirrored() == value)

    def lock(self, *addresses, ttl="1h"):
        started = self.path("locked")
        command = ["sh", "-c", f"touch {started}; exec sleep 600"]
        lock = self.start(addresses, "lock", "job", "--ttl", ttl, "--", *command)
        eventually(lambda: lock.runs() and started.exists())
        return lock

    def register(self, *addresses):
        words = ["run", "--register", "hosts/a=here", "--ttl", "3s"]
        service = self.start(addresses, *words, "--", "sh", "-c", "echo started; exec sleep 600")
        # The key is there before its write is answered, and the command starts after that.
        service.says("started")
        return service


class Servers(IdentityCase):
    def request(self, method, path, headers):
        connection = http.client.HTTPConnection("127.0.0.1", self.own.port, timeout=20)
        self.addCleanup(connection.close)
        connection.request(method, path, headers={"Accept": "application/json"} | headers)
        reply = connection.getresponse()
        return reply.status, reply.getheader("Anchor-Cluster-Id"), reply.read()

    def test_livez_shows_the_id(self):
        own = self.own.status()["cluster_id"]
        self.assertEqual(id_of(self.own), own)
        self.assertEqual(self.request("GET", "/livez", {})[:2], (200, own))

    def test_request_for_another_cluster_is_refused_before_its_credentials(self):
        own = id_of(self.own)
        self.assertEqual(self.request("GET", "/kv/app/db", {"Anchor-Cluster": own})[0], 200)
        other = {"Anchor-Cluster": "0123456789abcdef"}
        status, shown, body = self.request("DELETE", "/kv/app/db", other)
        self.assertEqual((status, shown, json.loads(body)["code"]), (421, own, "other_cluster"))
        self.assertEqual(value_at(self.own, "app/db"), "own")
        self.protect()
        self.assertEqual(self.request("GET", "/kv/app/db", other)[0], 421)


class UnrelatedCluster(IdentityCase):
    def test_learned_address_gets_no_token_after_it_has_changed_its_cluster(self):
        other, given = self.unrelated(), Address(self, self.own)
        self.advertised.lead_to(self.own)
        user = self.user_with("--read", "app/")
        mirror = self.mirror(given, environment=user)
        given.lead_to(None)
        self.put("app/db", "through the learned address")
        self.delivers("through the learned address")
        self.advertised.lead_to(other)
        mirror.says(id_of(other))
        self.assertIn(b"/livez", self.advertised.sent_to(other))
        self.assertNotIn(user["ANCHOR_TOKEN"].encode(), self.advertised.sent_to(other))
        self.assertEqual(self.mirrored(), "through the learned address")

    def test_mirror_and_run_keep_what_they_have_and_repeat_the_warning(self):
        other, given = self.unrelated(), Address(self, self.own)
        programs = self.mirror(given), self.register(given)
        given.lead_to(other)
        for program in programs:
            program.says(f"{id_of(other)}, and not to {id_of(self.own)}", 2)
            self.assertIn("restart", program.output())
            program.runs()
        self.assertEqual(self.mirrored(), "own")
        self.assertIsNone(value_at(other, "hosts/a"))
        given.lead_to(self.own)
        self.put("app/db", "back")
        self.delivers("back")

    def test_request_travels_on_the_connection_that_was_probed(self):
        other, given = self.unrelated(), Address(self, self.own)
        lease = self.ctl("lease", "grant", "1h").out.strip()
        given.after_next_connection = other
        self.ctl("--endpoints", given.endpoint, "lease", "revoke", lease)
        self.assertEqual(given.sent_to(other), b"")

    def test_watch_fails_with_both_ids(self):
        other, given = self.unrelated(), Address(self, self.own)
        watch = self.start([given], "watch", "app/db", "--rev", "2")
        watch.says("own")
        given.lead_to(other)
        self.assertEqual(watch.wait(), 6)
        self.assertIn(f"{id_of(other)}, and not to {id_of(self.own)}", watch.output())
        self.assertNotIn("unrelated", watch.output())


class Successor(IdentityCase):
    def test_is_followed_only_while_the_own_cluster_is_gone(self):
        staging = self.successor()
        first, second = Address(self, self.own), Address(self, staging)
        self.advertised.lead_to(self.own)
        self.mirror(first, second)
        first.lead_to(None)
        self.put("app/db", "through the learned address")
        self.delivers("through the learned address")
        self.assertNotIn(b"/kv/", second.sent_to(staging))
        self.advertised.lead_to(None)
        self.delivers("successor")
        self.advertised.lead_to(self.own)
        self.delivers("through the learned address")

    def test_is_not_followed_at_a_learned_address(self):
        staging, given = self.successor(), Address(self, self.own)
        mirror = self.mirror(given)
        eventually(lambda: b"/members" in given.sent_to(self.own))
        self.advertised.lead_to(staging)
        given.lead_to(None)
        mirror.says(id_of(staging))
        eventually(lambda: self.advertised.sent_to(staging).count(b"/livez") > 3)
        self.assertEqual(self.mirrored(), "own")

    def test_that_refuses_the_token_does_not_end_the_mirror(self):
        self.protect()
        self.ctl("snapshot", "save", self.path("early.snap"))
        self.ctl("role", "set", "app", "--read", "app/")
        user = {"ANCHOR_TOKEN": self.ctl("user", "add", "anna", "--role", "app").out.strip()}
        staging, given = self.restored("early"), Address(self, self.own)
        mirror = self.mirror(given, environment=user)
        given.lead_to(staging)
        mirror.says(f"in cluster {id_of(staging)}")
        given.lead_to(self.own)
        self.put("app/db", "back")
        self.delivers("back")

    def test_second_restore_is_followed_too(self):
        first, second = self.successor("first"), self.successor("second")
        given = Address(self, self.own)
        self.mirror(given)
        for server in first, second:
            given.lead_to(server)
            self.delivers(server.cluster.prefix)
            server.tell("kill")

    def test_ends_the_command_of_a_lock_and_leaves_its_copy_of_the_lock_alone(self):
        given = Address(self, self.own)
        lock = self.lock(given)
        restored = self.successor()
        given.lead_to(restored)
        self.assertEqual(lock.wait(), 1)
        self.assertIn("has taken the place", lock.output())
        self.assertNotIn(b"/lease", given.sent_to(restored))
        self.assertNotIn(b"/lock", given.sent_to(restored))

    def test_gets_the_keys_of_a_registration(self):
        restored, given = self.successor(), Address(self, self.own)
        service = self.register(given)
        given.lead_to(restored)
        eventually(lambda: service.runs() and value_at(restored, "hosts/a") == "here")

    def test_ends_a_watch(self):
        restored, given = self.successor(), Address(self, self.own)
        watch = self.start([given], "watch", "app/db", "--rev", "2")
        watch.says("own")
        given.lead_to(restored)
        self.assertEqual(watch.wait(), 1)
        self.assertIn("has taken the place", watch.output())


class SwappedAddresses(IdentityCase):
    def test_each_program_stays_with_its_cluster(self):
        chance, other = random.Random(SEED), self.unrelated()
        given = [Address(self, self.own), Address(self, self.own)]
        self.advertised.lead_to(self.own)
        self.environment["ANCHOR_ENDPOINTS"] = ",".join(each.endpoint for each in given)
        agent = self.start_agent()
        agent.catch_up()
        del self.environment["ANCHOR_ENDPOINTS"]
        seen = self.path("seen")
        record = ["sh", "-c", f'echo "$APP_DB" >> {seen}; exec sleep 600']
        programs = [
            agent,
            self.mirror(*given),
            self.register(*given),
            self.lock(*given, ttl="20s"),
            self.start(given, "run", "--env", "app", "--restart", "--", *record),
        ]
        eventually(seen.exists)
        before = other.keys()
        for step in range(12):
            # The agent uses only given endpoints, and would take a cluster that answers at both.
            servers = [self.own, chance.choice([self.own, other, other, None])]
            chance.shuffle(servers)
            servers.append(chance.choice([self.own, other, None]))
            for address, server in zip([*given, self.advertised], servers):
                address.lead_to(server)
            value = f"own {step}"
            set_at(self.own, "app/db", value)
            eventually(lambda: self.assertIn("own", self.mirrored()) or self.mirrored() == value)
            eventually(lambda: value in seen.read_text().splitlines())
            for program in programs:
                program.runs()
        agent.catch_up()
        self.assertNotIn("unrelated", seen.read_text())
        self.assertEqual(other.keys(), before)
        self.assertEqual(json.loads(ask(other.port, "GET", "/lease")[1])["leases"], [])
        for address in [*given, self.advertised]:
            self.assertNotIn(b"/keepalive", address.sent_to(other))
        self.assertEqual([path.name for path in Path(self.url).iterdir()], [id_of(self.own)])
        self.assertEqual(self.exported()["app/db"], value)
        eventually(lambda: value_at(self.own, "hosts/a"))


class Members(IdentityCase):
    servers_count = 3

    def test_mirror_reaches_a_member_that_has_joined_since_its_start(self):
        self.mirror(Address(self, self.own))
        self.cluster.tell("add")
        self.cluster.tell("start", 4)
        new = self.cluster.tell("http", 4)
        asked = self.requests_for_members()
        eventually(lambda: self.requests_for_members() > asked + 1)
        for server in self.servers[1:]:
            self.ctl("member", "remove", server.id, "--yes", "--timeout", "60s")
            server.tell("kill")
        self.ctl("member", "remove", self.own.id, "--yes", "--timeout", "60s")
        self.own.tell("kill")
        self.environment["ANCHOR_ENDPOINTS"] = new
        self.put("app/db", "new")
        self.delivers("new")

    def requests_for_members(self):
        """Counts at all servers, because a mirror leaves one whose data may be old."""
        metrics = b"".join(ask(server.port, "GET", "/metrics")[1] for server in self.servers)
        counts = re.findall(rb'_requests_total{method="GET",route="/members".* (\d+)', metrics)
        return sum(map(int, counts))

    def await_current_data(self):
        """Just after its start, a server sends watchers away because its data may be old."""
        connection = http.client.HTTPConnection("127.0.0.1", self.own.port, timeout=60)
        self.addCleanup(connection.close)
        connection.request("GET", "/watch?key=none&progress=true")
        events = (line[5:] for line in connection.getresponse() if line.startswith(b"data:"))
        next(event for event in events if not json.loads(event).get("stale"))

    def test_watchers_leave_a_frozen_server(self):
        self.await_current_data()
        given = Address(self, self.own)
        self.mirror(given)
        watch = self.start([given], "watch", "app/db", "--rev", "2")
        watch.says("own")
        eventually(lambda: given.sent_to(self.own).count(b"/members") >= 2)
        probes = given.sent_to(self.own).count(b"/livez")
        process = int(self.own.tell("pid"))
        os.kill(process, signal.SIGSTOP)
        self.addCleanup(os.kill, process, signal.SIGCONT)
        self.environment["ANCHOR_ENDPOINTS"] = self.servers[1].tell("http")
        self.put("app/db", "later")
        self.delivers("later")
        watch.says("later")
        # They have asked the server, and not waited for the longest silence of a stream.
        self.assertGreaterEqual(given.sent_to(self.own).count(b"/livez"), probes + 2)


class Tokens(IdentityCase):
    def rotate(self, write, environment):
        write(self.user_with("--read", "app/")["ANCHOR_TOKEN"])
        root = self.environment.pop("ANCHOR_TOKEN")
        mirror = self.mirror(Address(self, self.own), environment=environment)
        self.environment["ANCHOR_TOKEN"] = root
        old = json.loads(self.ctl("user", "show", "anna", "-o", "json").out)["token_ids"][0]
        new = self.ctl("user", "token", "anna", "--add").out.strip()
        self.ctl("user", "token", "anna", "--revoke", old)
        mirror.says("will keep trying")
        write(new)
        self.put("app/db", "later")
        self.delivers("later")
        mirror.runs()

    def test_token_file_is_read_again(self):
        file = self.path("token")
        self.rotate(
            lambda token: file.write_text(f"\ufeff{token}\r\n"), {"ANCHOR_TOKEN_FILE": str(file)}
        )

    def test_configuration_file_is_read_again(self):
        file = self.path("anchor/config.toml")
        file.parent.mkdir()
        file.touch(0o600)
        self.rotate(
            lambda token: file.write_text(f'token = "{token}"\n'),
            {"XDG_CONFIG_HOME": str(self.directory)},
        )

    def test_watch_and_registration_name_a_denial_and_go_on_with_the_new_token(self):
        file, given = self.path("token"), Address(self, self.own)
        rights = ("--read", "app/", "--read", "hosts/", "--write", "hosts/")
        file.write_text(self.user_with(*rights)["ANCHOR_TOKEN"])
        root = self.environment["ANCHOR_TOKEN"]
        register = ("run", "--register", "hosts/a=here", "--ttl", "1h", "--", "sleep", "600")
        watch = self.start([given], "--token-file", file, "watch", "app/db", "--rev", "2")
        service = self.start([given], "--token-file", file, *register)
        watch.says("own")
        eventually(lambda: value_at(self.own, "hosts/a", root))
        old = json.loads(self.ctl("user", "show", "anna", "-o", "json").out)["token_ids"][0]
        new = self.ctl("user", "token", "anna", "--add").out
        self.ctl("user", "token", "anna", "--revoke", old)
        for program in watch, service:
            program.says("revoked")
        self.ctl("del", "hosts/a")
        file.write_text(new)
        self.put("app/db", "later")
        watch.says("later")
        eventually(lambda: value_at(self.own, "hosts/a", root))

    def test_unusable_token_file_is_named(self):
        file = self.path("token")
        for text, cause in (None, "No such file"), ("\n", "is empty"), ("a b", "one token"):
            if text:
                file.write_text(text)
            self.assertIn(cause, self.ctl("--token-file", file, "get", "app/db", code=10).error)
        self.ctl("--token-file", file, "--token", "a", "get", "app/db", code=2)
