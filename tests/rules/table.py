"""How each verb of anchorctl is run, and what the rules allow it to do.

The rows run in this order, in the cluster and the folder that rules_case.py prepares.
"""

from dataclasses import dataclass, field


@dataclass
class Row:
    verb: str
    # The rest of a command line that succeeds. RulesCase.names has the words in braces.
    words: str = ""
    environment: dict = field(default_factory=dict)
    # The verb contacts no server.
    offline: bool = False
    # The verb does not end by itself, and is stopped after it has printed this text.
    until: str = ""
    # Why the verb may fail if a server refuses a request once.
    never_retries: str = ""
    # A request that is no probe for other verbs, with which this one tells clusters apart.
    probe: str = ""

    # The result covers all members, and this flag accepts it without some; "-" if no flag does.
    partial_flag: str = ""
    # This flag accepts a result without a quorum.
    stale_flag: str = ""
    # Why the result is right without a quorum.
    needs_no_quorum: str = ""
    # The file or folder that the verb reads, whose damage must make it fail.
    reads: str = ""

    # Patterns for what changes, in the names of RulesCase.state().
    changes: str = ""
    # The verb reads this key, and then writes it.
    contested: str = ""

    # Why the output has values of keys.
    prints_values: str = ""
    # Standard output has a new token.
    prints_token: bool = False
    # A pattern for the new files that other users may read.
    public: str = ""

    def __str__(self):
        return f"{self.verb} {self.words}".strip()


PARTIAL, STALE = "--allow-partial", "--allow-stale"
PURPOSE = "showing them is the verb's purpose"
COMMAND = "-- sh -c 'env >$TMPDIR/environment'"
NEW_CLUSTER = "--id new1 --advertise {unused}"
PAST = "past revisions are the same on all servers"

ROWS = [
    # Keys
    Row("get", "web/port", prints_values=PURPOSE),
    Row("get", "web/ --prefix", prints_values=PURPOSE),
    Row("ls", "web/"),
    Row("count", "web/"),
    Row("put", "web {value}", changes="key:web"),
    Row("put", "leased {value} --keep-lease", changes="key:leased", contested="leased"),
    Row("cas", "swap {stored} {value}", changes="key:swap"),
    Row("del", "web", changes="key:web"),
    Row("del", "trash/ --prefix", changes="key:trash/*"),
    Row("txn", "-f txn.json", changes="key:swap", reads="txn.json"),
    Row("watch", "old/a --rev {first} --count 1", prints_values=PURPOSE, needs_no_quorum=PAST),
    Row("watch", "old/a --rev {first} --count 1 " + COMMAND, needs_no_quorum=PAST),
    # Configuration
    Row("mirror", "web mirrored --once " + COMMAND, changes="file:mirrored"),
    Row("run", "--env web " + COMMAND),
    Row("run", "--register services/web={value} " + COMMAND),
    Row("sync", "conf web --yes", changes="key:web/*", contested="web/port"),
    Row(
        "edit",
        "web/host",
        environment={"VISUAL": "sed -i s/$/-edited/"},
        changes="key:web/host",
        contested="web/host",
    ),
    # Leases, locks and sessions
    Row("lease grant", "1h", changes="lease:*"),
    Row("lease keepalive", "{lease}"),
    Row("lease list"),
    Row("lease show", "{lease}"),
    Row("lease revoke", "{lease}", changes="lease:{lease} key:leased"),
    Row("lock", "job " + COMMAND),
    Row("lock", "list"),
    Row("session open"),
    Row("session close", "{session}"),
    # Backups and undo
    Row("history", "old/a", prints_values=PURPOSE),
    Row("history", "old/a --from backup", offline=True, reads="backup", prints_values=PURPOSE),
    Row("diff", "old/ --rev {first}", prints_values=PURPOSE),
    Row("revert", "old --to {before} --yes", changes="key:old/a", contested="old/a"),
    Row("backup list", "--from backup", offline=True),
    Row("backup verify", "--from backup", offline=True, reads="backup"),
    Row(
        "backup restore",
        "--from backup --dir from-backup " + NEW_CLUSTER,
        offline=True,
        reads="backup",
        changes="file:from-backup",
    ),
    Row("backup prune", "--from backup", offline=True),
    Row(
        "backup retire",
        "s3://bucket/retired",
        changes="backup:s3://bucket/retired*",
        needs_no_quorum="each server keeps the reports of backups by itself",
    ),
    Row(
        "backup run",
        "--to second-backup",
        until="stored a snapshot",
        probe="/backup/log",
        changes="file:second-backup",
    ),
    # Moving data
    Row(
        "snapshot save",
        "new.snap",
        never_retries="a server sends its snapshot without a leader too",
        stale_flag=STALE,
        changes="file:new.snap",
    ),
    Row("snapshot inspect", "saved.snap", offline=True, reads="saved.snap"),
    Row(
        "snapshot restore",
        "saved.snap --dir from-snapshot " + NEW_CLUSTER,
        offline=True,
        reads="saved.snap",
        changes="file:from-snapshot",
    ),
    Row(
        "recover",
        "stopped --keep stopped --rehearsal --yes",
        offline=True,
        reads="stopped",
        changes="file:stopped.recovered",
    ),
    Row("log", "stopped", offline=True, reads="stopped"),
    Row("export", "web/", prints_values=PURPOSE),
    Row("export", "web/ -o keys.csv", changes="file:keys.csv"),
    Row("export", "web/ --format dir -o exported", changes="file:exported"),
    Row("export", "--from saved.snap", offline=True, reads="saved.snap", prints_values=PURPOSE),
    Row("import", "keys.jsonl", reads="keys.jsonl", changes="key:imported", contested="imported"),
    Row("import", "conf --prefix copy/ --dry-run"),
    Row("import", "conf --prefix copy/", changes="key:copy/*", contested="copy/port"),
    # The cluster
    Row("status", partial_flag="-"),
    Row("cluster status", partial_flag="-"),
    Row("cluster health", partial_flag="-"),
    Row("cluster digest", partial_flag=PARTIAL),
    Row("top", "--once", partial_flag=PARTIAL),
    Row("clients", partial_flag=PARTIAL),
    Row("events", "--endpoints {members}", partial_flag=PARTIAL),
    Row("report", "--html report.html", partial_flag=PARTIAL, changes="file:report.html"),
    Row("du"),
    Row("du", "--from saved.snap", offline=True, reads="saved.snap"),
    Row("settings", stale_flag=STALE),
    Row("settings", "lease_count=5000", changes="setting:lease_count"),
    Row("quota set", "web/ --keys 100", changes="quota:web/"),
    Row("quota list"),
    Row("quota remove", "web/", changes="quota:web/"),
    Row("compression"),
    Row("compression", "--exclude vault/", changes="excluded:vault/"),
    Row("compact", "{before}", changes="history"),
    Row("purge", partial_flag="-"),
    Row("member list", stale_flag=STALE),
    Row("member add", "node9 {unused} --learner", changes="member:node9"),
    Row("member remove", "node9", changes="member:node9"),
    Row("cluster transfer"),
    Row("member promote", "node3", partial_flag="-", changes="member:node3"),
    # Access control and TLS
    Row("whoami"),
    Row("auth status"),
    Row("auth disable", changes="auth"),
    Row("auth enable", "--insecure-peers", changes="auth"),
    Row("role set", "ops --operate", changes="role:ops"),
    Row("role list"),
    Row("role show", "app"),
    Row("role remove", "ops", changes="role:ops"),
    Row("user add", "shop --role app", changes="user:shop", prints_token=True),
    Row("user token", "anna --add", changes="user:anna", prints_token=True),
    Row(
        "user rotate",
        environment={"ANCHOR_TOKEN": "{anna}"},
        changes="user:anna",
        prints_token=True,
    ),
    Row("user set", "anna --password-file old.password", changes="user:anna"),
    Row("user password", "anna --old-password-file old.password --password-file new.password"),
    Row("user list"),
    Row("user show", "anna"),
    Row("user remove", "shop", changes="user:shop"),
    Row("cert ca", "--dir tls", offline=True, changes="file:tls", public="*.crt"),
    Row(
        "cert server",
        "node1 --host db1 --dir tls",
        offline=True,
        changes="file:tls",
        public="*.crt",
    ),
    Row("cert client", "anna --dir tls", offline=True, changes="file:tls", public="*.crt"),
    # Tools
    Row(
        "bench",
        "put --clients 2 --keys 3 --warmup 0s --duration 500ms",
        never_retries="it counts each refusal",
        changes="key:bench-*",
    ),
    Row("demo", "--nodes 1", offline=True, until="all servers are ready"),
    Row("completion", "bash", offline=True),
    Row("version", offline=True),
]
