#include <gtest/gtest.h>

#include <fstream>
#include <string>
#include <vector>

#include "io/net/socket_address.h"
#include "server/etcd/service/auto_compaction.h"
#include "server/options/etcd_options.h"
#include "server/options/option_table.h"
#include "server/options/options.h"
#include "server/start/ports.h"
#include "tests/io/temporary_directory.h"

namespace anchor::server::etcd_options_test {
namespace {

using Words = std::vector<std::string>;

std::expected<Options, Exit> parse(Words words, const Environment& environment = {}) {
  words.insert(words.begin(), "/usr/local/bin/etcd");
  return parse_options(words, environment);
}

std::string refusal(const Words& words, const Environment& environment = {}) {
  const auto options = parse(words, environment);
  return options ? "accepted" : options.error().text;
}

std::expected<Options, Exit> parse_file(const std::string& text, Words words = {}) {
  const io::TemporaryDirectory directory;
  std::ofstream(directory.path_of("etcd.yml")) << text;
  words.push_back("--config-file=" + directory.path_of("etcd.yml"));
  return parse(words);
}

TEST(EtcdOptions, HaveEtcdsDefaults) {
  const Options options = parse({}).value();
  EXPECT_TRUE(options.id == "default" && options.dir == "default.etcd");
  EXPECT_TRUE(options.advertise == "localhost:2380" && options.http_advertise == "localhost:2379");
  EXPECT_TRUE(options.election_timeout == 1s && options.heartbeat_interval == 100ms);
  EXPECT_EQ(options.founders, Words{"default"});
  EXPECT_TRUE(options.notes.empty() && !options.tls.enabled());
}

TEST(EtcdOptions, KnowEveryOptionThatMessagesMayAdvise) {
  for (const Option& option : option_table())
    EXPECT_FALSE(refusal({"--" + std::string(option.name) + "=1"}).contains("not a flag"))
        << option.name;
  EXPECT_TRUE(refusal({"--advertise", "a:1"}).contains("give --initial-advertise-peer-urls"));
  EXPECT_TRUE(refusal({"--disk-reserve"}).contains("needs a value"));
}

TEST(EtcdOptions, TakeAnchorsOptionsInBothSpellings) {
  EXPECT_TRUE(parse({"--accept-older-copies", "yes"}).value().accept_older_copies);
  EXPECT_TRUE(parse({"--forget-contradiction", "--name=a"}).value().forget_contradiction);
  EXPECT_FALSE(parse({"--skip-size-check=false"}).value().skip_size_check);
  EXPECT_TRUE(parse({}, {{"ETCD_SKIP_SIZE_CHECK", "true"}, {"ETCD_PORT", "tcp://a"}})
                  .value()
                  .skip_size_check);
  EXPECT_EQ(parse_file("name: a", {"--torn-commit-grace=5s"}).value().torn_commit_grace, 5s);
}

TEST(EtcdOptions, IncludeOptionsForRegions) {
  const Options options =
      parse({"--leader-priority=7", "--no-moves-for-speed"}, {{"ETCD_SNAPSHOT_RATE", "2MiB"}})
          .value();
  EXPECT_EQ(options.leader_priority, 7U);
  EXPECT_TRUE(options.no_moves_for_speed);
  EXPECT_EQ(options.snapshot_bytes_per_second, 2U << 20);
  EXPECT_TRUE(refusal({"--leader-priority=high"}).contains("--leader-priority"));
}

TEST(EtcdOptions, EachNameIgnoresTheOthersVariables) {
  const Environment both{{"ETCD_NAME", "e"}, {"ANCHOR_ID", "a"}, {"ANCHOR_TLS_CERT", "x"}};
  EXPECT_EQ(parse({}, both)->id, "e");
  EXPECT_EQ(parse({"-name", "flag"}, both)->id, "flag");
  EXPECT_EQ(parse_options({"anchor", "etcd"}, both)->id, "e");
  EXPECT_EQ(parse_options({"anchor"}, {{"ETCD_DATA_DIR", "e"}, {"ANCHOR_ID", "a"}})->dir,
            "./data/a");
  EXPECT_EQ(parse({}, {{"ETCD_NAME", ""}, {"ETCD_PORT", "tcp://10.0.0.1:2379"}})->notes, Words());
}

TEST(EtcdOptions, ExistingClusterIsOnlyJoined) {
  const Words flags{"--name=b", "--initial-advertise-peer-urls=http://B:1,http://127.0.0.1:1",
                    "--initial-cluster=a=http://a:1,b=http://127.0.0.1:1,b=http://B:1,=http://c:1"};
  EXPECT_EQ(parse(flags)->bootstrap_expect, 2);
  const Options options = parse(flags, {{"ETCD_INITIAL_CLUSTER_STATE", "existing"}}).value();
  EXPECT_TRUE(!options.bootstrap_expect && options.founders.empty());
  EXPECT_EQ(options.peers, (Words{"a:1", "b:1"}));
  EXPECT_EQ(options.advertise, "b:1");
  EXPECT_TRUE(parse({"--initial-cluster=a=http://a:1"})
                  ->first_start_error.contains("lacks this member, 'default'"));
  EXPECT_TRUE(parse({"--initial-cluster="})->first_start_error.contains("is empty"));
}

TEST(EtcdOptions, TuningGetsOneNote) {
  const Options options = parse({"--snapshot-count", "5", "--experimental-initial-corrupt-check",
                                 "--feature-gates=InitialCorruptCheck=true", "--proxy=off"})
                              .value();
  ASSERT_EQ(options.notes.size(), 1U);
  EXPECT_TRUE(
      options.notes[0].ends_with("--initial-corrupt-check, --snapshot-count, --feature-gates"));
}

TEST(EtcdOptions, LeaseCheckpointsAreRefusedUnlessTheyAreOff) {
  for (const char* flag :
       {"--experimental-enable-lease-checkpoint", "--experimental-enable-lease-checkpoint-persist",
        "--feature-gates=InitialCorruptCheck=false, LeaseCheckpoint=true",
        "--feature-gates=LeaseCheckpointPersist=1", "--feature-gates=AllAlpha=true"})
    EXPECT_TRUE(refusal({flag}).contains("restarts the full TTL")) << flag;
  for (const char* flag :
       {"--experimental-enable-lease-checkpoint=false", "--feature-gates=LeaseCheckpoint=False",
        "--feature-gates=AllAlpha=true,LeaseCheckpoint=false", "--feature-gates=AllBeta=true"})
    EXPECT_TRUE(parse({flag})) << flag;
}

TEST(EtcdOptions, WhatChangesSecurityOrMeaningIsRefused) {
  for (const char* flag :
       {"--wal-dir=a", "--auth-token=jwt", "--enable-v2", "--feature-gates=New=true",
        "--max-txn-ops=-1", "--quota-backend-bytes=-x", "--misspelt", "--initial-cluster-state="}) {
    const std::string_view word(flag);
    EXPECT_TRUE(refusal({flag}).contains(word.substr(0, word.find('=')))) << refusal({flag});
  }
}

TEST(EtcdOptions, LimitsAboveAnchorsAreLoweredWithWarnings) {
  const Options options =
      parse({"--max-request-bytes=10485760", "--max-txn-ops=5000", "--quota-backend-bytes=-1"})
          .value();
  EXPECT_EQ(options.etcd_limits.request_bytes, 1572864U);
  EXPECT_EQ(options.etcd_limits.transaction_operations, 4096U);
  EXPECT_EQ(options.first_settings, parse({})->first_settings);
  EXPECT_EQ(options.lowered_limits.size(), 3U);
  EXPECT_TRUE(parse({"--max-request-bytes=1572864"})->lowered_limits.empty());
}

TEST(EtcdOptions, TokensGetTheGivenLifetime) {
  const auto limits = [](const Words& words) { return parse(words).value().etcd_limits; };
  EXPECT_EQ(limits({}).token_lifetime, Duration());
  const EtcdLimits simple = limits({"--auth-token-ttl=60"});
  EXPECT_TRUE(simple.token_lifetime == 60s && simple.renews_tokens);
  const EtcdLimits jwt = limits({"--auth-token=jwt,priv-key=k,ttl=10m", "--auth-token-ttl=60"});
  EXPECT_TRUE(jwt.token_lifetime == 600s && !jwt.renews_tokens);
  EXPECT_EQ(limits({"--auth-token=jwt,priv-key=k"}).token_lifetime, 300s);
  EXPECT_TRUE(refusal({"--auth-token=jwt,pub-key=k"}).contains("without priv-key"));
  EXPECT_EQ(limits({"--bcrypt-cost=12"}).bcrypt_cost, 12U);
  EXPECT_EQ(limits({"--bcrypt-cost=20"}).bcrypt_cost, 14U);
  EXPECT_EQ(limits({"--bcrypt-cost=0"}).bcrypt_cost, 10U);
}

TEST(EtcdOptions, InvalidNamesGetStableIds) {
  const std::string stem(70, 'a');
  const Options options =
      parse({"--name=" + stem + "1",
             "--initial-cluster=" + stem + "1=http://localhost:2380," + stem + "2=http://b:1"})
          .value();
  EXPECT_TRUE(options.id.size() == 63 && options.dir == stem + "1.etcd");
  EXPECT_TRUE(options.first_start_error.empty() && options.bootstrap_expect == 2);
  EXPECT_EQ(parse({"--name=/zone:a"})->id, "zone-a-6f9e4213747e0c90");
}

TEST(EtcdOptions, SocketsAndPortZeroAreAdvertisedOnlyAsLastResort) {
  const Options options =
      parse({"--listen-client-urls=unix://localhost:2379,http://a:0,http://127.0.0.1:5"}).value();
  EXPECT_EQ(options.listen_client_urls.front().socket_path, "localhost:2379");
  EXPECT_EQ(options.http_advertise, "127.0.0.1:5");
  EXPECT_EQ(parse({"--listen-client-urls=unix:///run/a"})->http_advertise, "localhost:1");
  EXPECT_TRUE(refusal({"--listen-client-urls=unixs://a"}).contains("--cert-file"));
  EXPECT_TRUE(refusal({"--listen-client-urls=unix://" + std::string(108, 'a')}).contains("107"));
}

TEST(EtcdOptions, OnlyFilesAmongLogOutputsAreOpened) {
  const Options options = parse({"--log-outputs=stderr,a.log,default", "--enable-log-rotation",
                                 R"(--log-rotation-config-json={"maxsize":2,"maxbackups":3})"})
                              .value();
  EXPECT_EQ(options.log_files, Words{"a.log"});
  EXPECT_TRUE(options.log_file_bytes == 2U << 20 && options.old_log_files == 3);
}

TEST(EtcdOptions, EachPortHasItsOwnCertificates) {
  Words flags{"--listen-client-urls=https://a:1,http://b:1", "--cert-file=c", "--key-file=k"};
  EXPECT_TRUE(parse(flags)->tls.for_clients() && !parse(flags)->tls.for_peers());
  EXPECT_EQ(parse(flags)->tls.client_auth, ClientAuth::kNone);
  EXPECT_TRUE(parse(flags, {{"ETCD_CLIENT_CERT_AUTH", "1"}})->tls.system_ca);
  flags.emplace_back("--trusted-ca-file=ca");
  EXPECT_EQ(parse(flags)->tls.client_auth, ClientAuth::kVerify);
  EXPECT_EQ(parse(flags, {{"ETCD_CLIENT_CERT_AUTH", "true"}})->tls.client_auth,
            ClientAuth::kRequire);
  flags.insert(flags.end(),
               {"--listen-peer-urls=https://a:2", "--initial-advertise-peer-urls=https://a:2",
                "--peer-cert-file=pc", "--peer-key-file=pk"});
  EXPECT_TRUE(parse(flags)->tls.for_peers() && !parse(flags)->tls.authenticates_peers());
  EXPECT_TRUE(parse(flags, {{"ETCD_PEER_CLIENT_CERT_AUTH", "1"}})->tls.authenticates_peers());
  EXPECT_EQ(parse(flags, {{"ETCD_PEER_TRUSTED_CA_FILE", "pca"}})->tls.peer_ca, "pca");
  EXPECT_TRUE(refusal({"--listen-client-urls=https://a:1"}).contains("--cert-file"));
}

TEST(EtcdOptions, PlainPeerPortKeepsCertificatesForDialling) {
  const Options options = parse({"--peer-cert-file=c", "--peer-key-file=k",
                                 "--initial-cluster=default=http://localhost:2380,b=https://b:1"})
                              .value();
  EXPECT_TRUE(options.tls.can_dial() && !options.tls.for_peers());
  EXPECT_EQ(options.peer_urls.at(1).front().text, "https://b:1");
}

TEST(EtcdOptions, AutomaticCertificatesYieldToFilesAndReplaceChecks) {
  Words flags{"--listen-peer-urls=https://a:1", "--peer-auto-tls", "--peer-crl-file=crl"};
  const Options automatic = parse(flags).value();
  EXPECT_TRUE(automatic.tls.for_peers() && !automatic.tls.authenticates_peers());
  EXPECT_TRUE(automatic.void_guards.at(0).ends_with("--peer-crl-file"));
  flags.insert(flags.end(),
               {"--peer-cert-file=c", "--peer-key-file=k", "--peer-trusted-ca-file=a"});
  EXPECT_TRUE(parse(flags)->tls.authenticates_peers() && parse(flags)->tls.peer_crl == "crl");
}

TEST(EtcdOptions, ContradictoryRulesForTlsAreRefused) {
  const Environment tls{{"ETCD_LISTEN_PEER_URLS", "https://a:1"},
                        {"ETCD_PEER_CERT_FILE", "c"},
                        {"ETCD_PEER_KEY_FILE", "k"}};
  const std::string tls13_suite = "--cipher-suites=TLS_AES_128_GCM_SHA256";
  EXPECT_EQ(refusal({tls13_suite + ",TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305"}, tls), "accepted");
  EXPECT_FALSE(parse({tls13_suite}, tls)->tls.protocol.allows_tls12());
  for (const auto& [flags, text] : std::vector<std::pair<Words, std::string>>{
           {{"--cipher-suites=AES128-SHA"}, "--cipher-suites: 'AES128-SHA' is not"},
           {{"--tls-min-version=TLS1.1"}, "--tls-min-version: 'TLS1.1' is not"},
           {{"--tls-min-version=TLS1.3", "--tls-max-version=TLS1.2"}, "is above"},
           {{tls13_suite, "--tls-min-version=TLS1.3"}, "only to TLS 1.2"},
           {{tls13_suite, "--tls-max-version=TLS1.2"}, "none of the cipher suites"},
           {{"--peer-cert-allowed-cn=a", "--peer-cert-allowed-hostname=a"}, "only one"},
           {{"--peer-cert-allowed-hostname=.example.com"}, "neither a DNS name"},
           {{"--peer-client-cert-file=c"}, "both or neither"}}) {
    EXPECT_TRUE(refusal(flags, tls).contains(text)) << refusal(flags, tls);
  }
}

TEST(EtcdOptions, OwnCommandLineRefusesRulesWithoutEffect) {
  for (const std::string flag :
       {"--tls-client-crl=a", "--tls-client-allowed-cn=a", "--tls-client-allowed-host=a",
        "--tls-peer-crl=a", "--tls-peer-allowed-cn=a", "--tls-peer-allowed-host=a",
        "--tls-min-version=TLS1.3", "--tls-cipher-suites=TLS_RSA_WITH_AES_128_CBC_SHA",
        "--listen-peer-urls=http://a:1,https://a:2"}) {
    const auto options = parse_options({"anchor", flag}, {});
    EXPECT_TRUE(!options && options.error().text.contains(flag.substr(0, flag.find('=')))) << flag;
  }
}

TEST(EtcdOptions, CompactionIsInHoursOrRevisions) {
  EXPECT_EQ(parse({"--auto-compaction-retention=2"})->etcd_limits.compaction_age, 7200s);
  EXPECT_EQ(parse({"--auto-compaction-retention=5m"})->etcd_limits.compaction_age, 300s);
  EXPECT_EQ(parse({"--auto-compaction-retention=2", "--auto-compaction-mode=revision"})
                ->etcd_limits.compaction_revisions,
            2U);
}

TEST(EtcdOptions, WildcardCoversBothFamiliesUnlessItsPortIsShared) {
  const auto host_of = [](const std::string& urls) {
    return ports_of(parse({"--listen-peer-urls=" + urls}).value()).front().address.host;
  };
  EXPECT_EQ(host_of("http://0.0.0.0:1"), io::supports_ipv6() ? "::" : "0.0.0.0");
  EXPECT_EQ(host_of("http://0.0.0.0:1,http://[::1]:1"), "0.0.0.0");
  Options own;
  own.listen = "0.0.0.0";
  EXPECT_EQ(ports_of(own).front().address.host, "0.0.0.0");
}

TEST(EtcdOptions, ZoneIsDecodedAndKeepsItsCase) {
  for (const std::string url : {"http://[FE80::1%25enP1]:1", "http://[fe80::1%enP1]:1"})
    EXPECT_EQ(parse({"--initial-advertise-peer-urls", url}).value().advertise, "[fe80::1%enP1]:1");
}

TEST(EtcdOptions, SchemeIsRecordedInLowerCase) {
  const Options options = parse({"--initial-advertise-peer-urls", "HTTP://One:1"}).value();
  EXPECT_EQ(options.advertise_peer_urls.at(0).text, "http://One:1");
}

TEST(EtcdOptions, FounderWithoutDataTakesListedUrlsThatEqualItsOwn) {
  const io::TemporaryDirectory directory;
  const auto address = [&](const std::string& own, const std::string& listed) {
    Options options =
        parse({"--data-dir", directory.path(), "--initial-advertise-peer-urls=http://" + own,
               "--initial-cluster=default=" + listed})
            .value();
    EXPECT_TRUE(adopt_listed_urls(options));
    return options.advertise;
  };
  EXPECT_EQ(address("[fd00::a]:1", "http://[fd00:0::0A]:1"), "[fd00:0::0a]:1");
  EXPECT_EQ(address("[::ffff:10.0.0.1]:1", "http://10.0.0.1:1"), "10.0.0.1:1");
  for (const char* other :
       {"http://[fd00::b]:1", "http://[fd00:0::a]:2", "https://[fd00:0::a]:1",
        "http://[fd00::a%25lo]:1", "http://[fd00:0::a]:1,default=http://[::1]:1"})
    EXPECT_EQ(address("[fd00::a]:1", other), "[fd00::a]:1");
  EXPECT_EQ(address("localhost:1", "http://127.0.0.1:1"), "localhost:1");
  std::ofstream(directory.path_of("raft.db")) << "data";
  EXPECT_EQ(address("[fd00::a]:1", "http://[fd00:0::a]:1"), "[fd00::a]:1");
}

TEST(EtcdOptions, VariableForApiV2OnlyGivesNote) {
  EXPECT_TRUE(parse({}, {{"ETCD_ENABLE_V2", "true"}}).value().notes.at(0).contains("no effect"));
}

TEST(EtcdOptions, InvisibleCausesOfInvalidYamlAreNamed) {
  EXPECT_TRUE(parse_file("socket-options:\n\treuse-port: true\n").error().text.contains("tabs"));
  EXPECT_TRUE(parse_file("name:\u00A0m1\ndata-dir: a\n").error().text.contains("no-break"));
}

TEST(EtcdOptions, FileMayWriteNumbersAsYamlDoes) {
  for (const std::string number : {"2_000", "2e+03", "2000.0"}) {
    const Options options =
        parse_file("data-dir: " + number + "\nelection-timeout: " + number).value();
    EXPECT_EQ(options.election_timeout, 2s);
    EXPECT_EQ(options.dir, number);
  }
  for (const std::string number : {"2000.5", "nan", "1e300", "_"})
    EXPECT_FALSE(parse_file("election-timeout: " + number)) << number;
}

TEST(EtcdOptions, FileMayMergeMaps) {
  const Options options = parse_file(R"(
common: &files {cert-file: c, key-file: k}
listen-client-urls: https://a:1
client-transport-security:
  <<: [*files, {cert-file: later, trusted-ca-file: ca}]
  key-file: own
)")
                              .value();
  EXPECT_EQ((Words{options.tls.cert, options.tls.key, options.tls.client_ca}),
            (Words{"c", "own", "ca"}));
  for (const char* text :
       {"&loop {<<: *loop}", "<<: text", "name: a\n<<: {name: b}", "<<: {name: a}\n<<: {name: b}",
        "unused: {name: a}", "client-transport-security: &a {key-file: k}\npeer-security: *a"})
    EXPECT_FALSE(parse_file(text)) << text;
}

TEST(EtcdOptions, FileReplacesFlags) {
  const Options options = parse_file(R"(
name: 'm1'
wal-dir:
proxy: 'off'
log-outputs: [stderr]
quota-backend-bytes: 0
experimental-watch-progress-notify-interval: 2000000000
listen-client-urls: https://0.0.0.0:2379
client-transport-security:
  cert-file: c
  key-file: k
  auto-tls: false
)",
                                     {"--data-dir=other"})
                              .value();
  EXPECT_TRUE(options.dir == "m1.etcd" && options.tls.key == "k");
  EXPECT_EQ(options.first_settings, (std::vector<kv::SettingValue>{{"etcd_rules", 1}}));
  EXPECT_EQ(options.etcd_limits.progress_interval, 2s);
  EXPECT_EQ(options.http_advertise, "127.0.0.1:2379");
  EXPECT_TRUE(options.notes.front().contains("replaces --data-dir"));
  EXPECT_TRUE(parse_file("\npeer-transport-security: {allowed-cn: [[a]]}")
                  .error()
                  .text.contains("line 2: allowed-cn"));
  EXPECT_TRUE(parse_file("nmae: a").error().text.contains("'nmae' is not a key"));
  EXPECT_EQ(parse_file("# comment\rname: a\r")->id, "a");
  EXPECT_TRUE(parse_file("").error().text.contains("has no keys"));
  EXPECT_TRUE(parse_file("name: [a").error().text.contains("line 1"));
}

TEST(EtcdOptions, PrintedConfigurationGivesTheSameOptions) {
  const Exit printed = parse({"--name=a", "--max-txn-ops=500", "--print-config"}).error();
  ASSERT_EQ(printed.code, 0);
  const io::TemporaryDirectory directory;
  std::ofstream(directory.path_of("a.toml")) << printed.text;
  const Options options =
      parse_options({"anchor", "--config", directory.path_of("a.toml")}, {}).value();
  EXPECT_TRUE(options.id == "a" && options.tls.peer_identity == PeerIdentity::kHost);
  EXPECT_EQ(options.etcd_limits.transaction_operations, 500U);
  EXPECT_EQ(io::texts_of(options.listen_client_urls), Words{"http://localhost:2379"});
}

TEST(AutoCompaction, KeepsAtLeastTheGivenTime) {
  etcd::AutoCompaction compaction({.compaction_age = 100s});
  for (std::uint64_t second = 0; second < 300; ++second) {
    const auto due = compaction.due(Instant(second * 1s), kv::Revision(second));
    EXPECT_EQ(due, second >= 100 && second % 10 == 0 ? std::optional(kv::Revision(second - 100))
                                                     : std::nullopt);
  }
}

}  // namespace
}  // namespace anchor::server::etcd_options_test
