#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <set>

#include <nlohmann/json.hpp>
#include "cli/backup/backup_source.h"
#include "cli/backup/backup_verification.h"
#include "cli/backup/retention.h"
#include "cli/object_store/aws_config.h"
#include "cli/object_store/directory_store.h"
#include "cli/object_store/s3_settings.h"
#include "core/base/random.h"
#include "core/codec/record_codec.h"
#include "tests/cli/run_cli.h"
#include "tests/core/kv/compressed_values.h"
#include "tests/io/temporary_directory.h"
#include "tests/paths.h"

namespace anchor::cli::backup::backup_objects_test {
namespace {

constexpr raft::ClusterId kCluster(7);
constexpr std::uint64_t kHourMs = 3'600'000;
constexpr std::uint64_t kDayMs = 24 * kHourMs;

// Puts 200 times 'x'. If `expands` is false, the checksums fit, but the frame is another value's.
kv::Command compressed_put(const std::string& key, bool expands = true) {
  const Bytes source = kv::compressed_run(key, expands ? 'x' : '?', 1);
  const ByteView frame = kv::CompressedValue(source.view()).frame();
  kv::Put put{key, kv::CompressedValue::encode(key, as_bytes(std::string(200, 'x')), 1, frame),
              kv::Always{}};
  put.compressed = true;
  return kv::Command(std::move(put));
}

class BackupObjects : public testing::Test {
 protected:
  ObjectStore& store() { return *archive_->store; }
  Catalog catalog() { return read_catalog(store(), kCluster).value(); }
  void touch(const std::string& name, Layout layout = Layout::kFirst) {
    const std::filesystem::path path = store().location(cluster_folder(kCluster, layout) + name);
    std::filesystem::create_directories(path.parent_path());
    std::ofstream{path};
  }
  void write(const std::string& name, std::string_view bytes) {
    const auto upload = archive_->create(name).value();
    ASSERT_TRUE(upload->append(bytes) && upload->finish());
  }
  Result<std::string> read(const std::string& name) {
    std::string all;
    const Result<void> done = archive_->read(name, [&](std::string_view bytes) {
      all += bytes;
      return Result<void>();
    });
    return done ? Result<std::string>(all) : std::unexpected(done.error());
  }
  void expire(const char* keep, std::uint64_t now_ms, std::uint64_t damaged_index = 0) {
    const auto kept =
        choose_kept(catalog(), parse_retention(keep).value(), now_ms,
                    [&](const SnapshotObject& s) { return s.index != damaged_index; });
    if (!kept.empty()) {
      const auto [name, text] = declaration_of(catalog(), kept);
      ASSERT_TRUE(store().write(name, text));
    }
    ASSERT_TRUE(remove_expired(store(), catalog(), [] { return true; }));
  }
  // Adds the hour's segment of ten entries, and a snapshot every six hours.
  void add_hour(std::uint64_t hour, Layout layout = Layout::kFirst) {
    const std::uint64_t last = 10 * hour;
    touch(
        SegmentObject{last - 9, last, hour == 1 ? 1U : 0U, 0, last, {last, hour * kHourMs}, ".zst"}
            .name(),
        layout);
    if (hour % 6 == 1)
      touch(SnapshotObject{last - 5, last - 5, hour * kHourMs, ".zst"}.name(), layout);
  }
  std::vector<std::uint64_t> snapshot_indexes() {
    const Catalog now = catalog();
    std::vector<std::uint64_t> indexes(now.snapshots.size());
    std::ranges::transform(now.snapshots, indexes.begin(), &SnapshotObject::index);
    return indexes;
  }
  void write_snapshot(std::uint64_t index, const kv::Store& state, std::uint64_t time_ms = 1) {
    const auto members = std::make_shared<const raft::Configuration>(raft::founding_configuration(
        {{raft::ServerId("n1"), raft::Incarnation(), "n1:9001", "n1:8001"}}));
    storage::SnapshotWriter writer(
        {kCluster, {raft::Index(index), raft::Term(1)}, raft::Index(1), members}, state);
    std::string bytes;
    while (const auto frame = writer.next()) bytes += frame->text();
    write(cluster_folder(kCluster, layout_at(state.settings().feature_level)) +
              SnapshotObject{index, 1, time_ms, ".zst"}.name(),
          bytes);
  }
  // Stores a golden snapshot of level 1. "empty" is at index 1, and "few_keys" at index 9.
  void write_old_snapshot(std::uint64_t index, const std::string& golden_name) {
    write(cluster_folder(kCluster) + SnapshotObject{index, 1, 1, ".zst"}.name(),
          file_text(source_path("fuzz/corpus/snapshot/" + golden_name)));
  }
  // Replaces the log from entry 2 on.
  void write_log(const std::vector<kv::Command>& commands, Layout layout = Layout::kFirst) {
    std::string records;
    raft::Index index(1);
    for (const kv::Command& command : commands) {
      const raft::Command payload{kv::encode_command(command, Caller::server())};
      records += codec::encode_log_record(kCluster, {++index, raft::Term(1), payload}).text();
    }
    std::string bytes;
    append_batch(bytes, {1, 2}, records);
    const std::string name = cluster_folder(kCluster, layout) +
                             SegmentObject{2, index.value(), 1, 1, 1, {}, ".zst"}.name();
    ASSERT_TRUE(store().remove(name));
    write(name, bytes);
  }

  std::vector<std::string> problems() {
    Catalog all = catalog();
    return verify(archive_, all).problems;
  }
  CliResult export_all() { return run_cli({"export", "--from", directory_.path()}); }

  io::TemporaryDirectory directory_;
  std::shared_ptr<Archive> archive_ =
      std::make_shared<Archive>(Archive{directory_store(directory_.path())});
};

TEST_F(BackupObjects, AreWholeOrAbsentAndNeverReplaced) {
  ASSERT_TRUE(store().create("f/abandoned").value()->append("half"));
  write("f/object", "first");
  write("f/object", "second");
  EXPECT_EQ(read("f/object"), "first");
  EXPECT_EQ(std::ranges::distance(std::filesystem::directory_iterator(store().location("f"))), 1);
}

TEST_F(BackupObjects, EncryptionCoversEachLengthAndTheName) {
  std::ofstream(store().location("key")) << std::string(32, 'k');
  archive_->keys = {read_key_file(store().location("key")).value()};
  Random random(1);
  std::string bytes;
  while (bytes.size() < (64 << 10) - 40) bytes += static_cast<char>(random.below(256));
  // zstd adds a few bytes, so that one of these objects fills a message exactly.
  for (int more = 0; more < 48; ++more, bytes += static_cast<char>(random.below(256))) {
    const std::string name = std::to_string(more) + archive_->suffix();
    write(name, bytes);
    ASSERT_TRUE(read(name) == bytes) << more;
    const std::string path = store().location(name);
    std::filesystem::copy(path, store().location("x" + name));
    EXPECT_TRUE(read("x" + name).error().is_damage());
    std::filesystem::resize_file(path, std::filesystem::file_size(path) - 17);
    EXPECT_FALSE(read(name));
  }
}

TEST_F(BackupObjects, RetentionKeepsWindowDaysAndWeeks) {
  constexpr std::uint64_t kHours = 1200;
  for (std::uint64_t hour = 1; hour <= kHours; ++hour) {
    add_hour(hour);
    if (hour % 25 != 0) continue;
    expire("24h,7d,4w", hour * kHourMs);
    const Catalog now = catalog();
    ASSERT_EQ(now.missing(), std::vector<std::string>());
    ASSERT_EQ(now.expired, std::vector<std::string>());
    ASSERT_LE(now.spans().back().snapshots.front().time_ms, (hour - 24) * kHourMs);
    ASSERT_EQ(now.spans().back().last_index, 10 * hour);
    ASSERT_LE(store().list(now.path(kLogFolder), {}).value().size(), 31U);
  }
  std::set<std::uint64_t> days;
  for (const SnapshotObject& snapshot : catalog().snapshots) days.insert(snapshot.time_ms / kDayMs);
  EXPECT_EQ(days, (std::set<std::uint64_t>{21, 28, 35, 42, 43, 44, 45, 46, 47, 48, 49}));
}

TEST_F(BackupObjects, LastGoodBackupNeverExpires) {
  for (std::uint64_t hour = 1; hour <= 14; ++hour) add_hour(hour);
  expire("1h", 1000 * kDayMs, 125);
  const std::vector<Span> spans = catalog().spans();
  ASSERT_EQ(spans.size(), 1U);
  EXPECT_EQ(spans[0].snapshots.front().index, 65U);
  EXPECT_EQ(spans[0].last_index, 140U);
}

TEST_F(BackupObjects, DayKeepsASoundSnapshot) {
  for (std::uint64_t hour = 1; hour <= 26; ++hour) add_hour(hour);
  expire("1h,7d", 26 * kHourMs, 5);
  EXPECT_EQ(snapshot_indexes(), (std::vector<std::uint64_t>{5, 65, 245}));
}

TEST_F(BackupObjects, SnapshotWithAWrongTimeDoesNotMoveTheWindow) {
  for (std::uint64_t hour = 1; hour <= 14; ++hour) add_hour(hour);
  touch(SnapshotObject{30, 30, 1000 * kDayMs, ".zst"}.name());
  touch(SnapshotObject{130, 130, 1, ".zst"}.name());
  expire("5h", 14 * kHourMs);
  EXPECT_EQ(snapshot_indexes(), (std::vector<std::uint64_t>{65, 125, 130}));
}

TEST_F(BackupObjects, SnapshotWithoutLogEndsWhenItWasRequested) {
  touch(SnapshotObject{5, 5, 9000, ".zst", 0, 2000}.name());
  EXPECT_EQ(catalog().spans().at(0).end.time_ms, 2000U);
}

TEST_F(BackupObjects, RecentCatalogLeavesOutTheOldLog) {
  for (std::uint64_t hour = 1; hour <= 1000; ++hour) add_hour(hour);
  const auto expect_end = [&](std::uint64_t last_index, std::size_t most_segments) {
    const Catalog recent = read_recent_catalog(store(), kCluster).value();
    EXPECT_LE(recent.segments.size(), most_segments);
    EXPECT_EQ(recent.spans().back().last_index, last_index);
    EXPECT_EQ(recent.missing(), std::vector<std::string>());
  };
  expect_end(10'000, 110);
  touch(SegmentObject{10'001, 14'000, 0, 0, 1, {}, ".zst"}.name());
  touch(SnapshotObject{13'500, 1, 1, ".zst"}.name());
  expect_end(14'000, 60);
}

TEST_F(BackupObjects, NewestClaimIsFoundAmongMany) {
  EXPECT_FALSE(newest_claim(store(), kCluster).value());
  Random random(1);
  std::uint64_t number = 0;
  for (int count = 1; count <= 3000; ++count) {
    number += random.below(100) == 0 ? 1000 : 1;
    touch(ClaimObject{number}.name());
    if (count % 230 != 1) continue;
    for (const std::uint64_t known : {std::uint64_t{0}, number / 2, number + 5})
      ASSERT_EQ(newest_claim(store(), kCluster, known).value().value().number, number);
  }
}

TEST_F(BackupObjects, DamagedListOfKeptSnapshotsLetsNoneExpire) {
  for (std::uint64_t hour = 1; hour <= 14; ++hour) add_hour(hour);
  touch(KeptObject{125}.name());
  expire("all", 0);
  EXPECT_EQ(catalog().snapshots.size(), 3U);
  EXPECT_EQ(catalog().missing(), std::vector{KeptObject{125}.name() + " is damaged"});
}

TEST_F(BackupObjects, VerificationFindsSoundObjectsWithWrongData) {
  write_old_snapshot(1, "empty");
  const kv::Command check(kv::CheckDigest{2});
  kv::Store checked;
  checked.apply(check);
  for (const std::uint64_t difference : {0, 1}) {
    write_log({check, kv::Command(kv::JudgeDigest{2, checked.digest_check().digest + difference})});
    Catalog all = catalog();
    const Verification found = verify(archive_, all);
    EXPECT_EQ(found.digests, 1 - difference);
    ASSERT_EQ(found.problems.size(), difference);
    EXPECT_TRUE(difference == 0 || found.problems[0].contains("differs from the digest"));
  }
}

TEST_F(BackupObjects, ReadersAvoidASnapshotWithWrongData) {
  const kv::Command first(kv::CheckDigest{2});
  const kv::Command second(kv::CheckDigest{3});
  kv::Store right;
  right.raise_to_lowest_level();
  write_snapshot(1, right);
  right.apply(first);
  kv::Store wrong = right;
  wrong.skip_ahead(5);
  write_snapshot(2, wrong);
  right.apply(second);
  write_log({first, second, kv::Command(kv::JudgeDigest{3, right.digest_check().digest})},
            Layout::kSecond);
  const auto exported = run_cli({"export", "--from", directory_.path()});
  EXPECT_EQ(exported.code, ExitCode::kOk);
  EXPECT_TRUE(exported.error.contains("0002-r1-t1.zst came from a server with wrong data"))
      << exported.error;
  EXPECT_TRUE(exported.error.contains("exporting revision 1 ")) << exported.error;
}

TEST_F(BackupObjects, BothLayoutsFormOneSpanAndExpire) {
  for (std::uint64_t hour = 1; hour <= 20; ++hour)
    add_hour(hour, hour <= 8 ? Layout::kFirst : Layout::kSecond);
  ASSERT_EQ(catalog().spans().size(), 1U);
  EXPECT_EQ(catalog().spans()[0].last_index, 200U);
  expire("10h", 20 * kHourMs);
  EXPECT_EQ(catalog().expired_index, 0U) << "no snapshot of layout 2 is old enough";
  expire("1h", 20 * kHourMs);
  EXPECT_EQ(snapshot_indexes(), std::vector<std::uint64_t>{185});
  EXPECT_EQ(catalog().missing(), std::vector<std::string>());
  EXPECT_TRUE(store().list(catalog().path(kLogFolder), {}).value().empty());
  EXPECT_TRUE(store().list(catalog().path(kSnapshotFolder), {}).value().empty());
  EXPECT_EQ(store().list(cluster_folder(kCluster, Layout::kSecond) + kLogFolder, {})->size(), 2U);
}

TEST_F(BackupObjects, LogDoesNotContinuePlainSnapshotFromAfterTheRaise) {
  write_old_snapshot(1, "empty");
  write_old_snapshot(9, "few_keys");
  std::vector<kv::Command> log{kv::Command(kv::ChangeSettings{{{"feature_level", 6}}}),
                               kv::Command(kv::dictionary_numbered(1))};
  log.resize(9, compressed_put("a"));
  write_log(log, Layout::kSecond);
  EXPECT_EQ(problems(), std::vector<std::string>());
  EXPECT_TRUE(export_all().out.contains(std::string(200, 'x')));

  ASSERT_TRUE(store().remove(path_of(kCluster, catalog().snapshots.front())));
  const CliResult alone = export_all();
  EXPECT_EQ(alone.code, ExitCode::kLocalFile);
  EXPECT_TRUE(alone.error.contains("an older agent stored it")) << alone.error;
}

TEST_F(BackupObjects, LogDoesNotContinueSnapshotOfLevel6FromAfterTheRaiseTo7) {
  const kv::Store state = kv::compressing_store();
  write_snapshot(1, state);
  const kv::Command raise(kv::ChangeSettings{{{"feature_level", 7}}});
  write_snapshot(2, state);
  write_log({raise, compressed_put("a")}, layout_at(7));
  EXPECT_EQ(problems(), std::vector<std::string>());
  EXPECT_EQ(catalog().spans().at(0).snapshots.size(), 1U);
}

TEST_F(BackupObjects, ValueInTheLogThatDoesNotExpandIsAnError) {
  write_snapshot(1, kv::compressing_store());
  write_log({compressed_put("a"), compressed_put("b", /*expands=*/false)}, Layout::kSecond);
  ASSERT_EQ(problems().size(), 1U);
  EXPECT_TRUE(problems()[0].contains("/v2/log/")) << problems()[0];
  EXPECT_TRUE(export_all().error.contains("does not expand"));
}

TEST_F(BackupObjects, ValueInALaterSnapshotThatDoesNotExpandIsAnError) {
  kv::Store state = kv::compressing_store();
  write_snapshot(1, state);
  write_log({compressed_put("a"), compressed_put("a")}, Layout::kSecond);
  // Only the history has the damaged value, so the digest is right.
  state.apply(compressed_put("a", /*expands=*/false));
  state.apply(compressed_put("a"));
  write_snapshot(3, state);
  ASSERT_EQ(problems().size(), 1U);
  EXPECT_TRUE(problems()[0].contains("does not expand")) << problems()[0];
  const std::string file = store().location(path_of(kCluster, catalog().snapshots.back()));
  const CliResult inspected = run_cli({"snapshot", "inspect", file});
  EXPECT_EQ(inspected.code, ExitCode::kLocalFile);
  EXPECT_TRUE(inspected.error.contains("does not expand")) << inspected.error;
}

TEST_F(BackupObjects, RecordedJumpsLetNothingExpireSooner) {
  for (std::uint64_t hour = 1; hour <= 80; ++hour) add_hour(hour);
  std::uint64_t now_ms = 80 * kHourMs;
  expire("24h,7d", now_ms);
  const std::vector<std::uint64_t> kept = snapshot_indexes();
  std::uint64_t number = 0;
  for (const std::uint64_t to_ms : {1000 * kDayMs, now_ms, kHourMs, 50 * kDayMs}) {
    touch(JumpObject{++number, kept.back(), {std::exchange(now_ms, to_ms), to_ms}}.name());
    expire("24h,7d", now_ms);
    EXPECT_EQ(snapshot_indexes(), kept) << number;
  }
  touch(SnapshotObject{799, 799, now_ms + kHourMs, ".zst"}.name());
  expire("24h,7d", now_ms + 2 * kDayMs);
  EXPECT_EQ(snapshot_indexes(), (std::vector<std::uint64_t>{5, 245, 485, 725, 799}));
  expire("24h,7d", now_ms + 9 * kDayMs);
  EXPECT_EQ(catalog().jumps.size(), 4U);
  touch(SnapshotObject{800, 800, now_ms + kDayMs, ".zst"}.name());
  expire("24h,7d", now_ms + 9 * kDayMs);
  EXPECT_TRUE(store().list(catalog().path(kClockFolder), {}).value().empty());
}

TEST_F(BackupObjects, JumpThatRebootHasUndoneKeepsNothingLonger) {
  for (std::uint64_t hour = 1; hour <= 80; ++hour) add_hour(hour);
  const std::vector<std::uint64_t> all = snapshot_indexes();
  touch(JumpObject{1, all.back(), {80 * kHourMs, 1000 * kDayMs}}.name());
  expire("24h,7d", 20 * kDayMs);
  EXPECT_EQ(snapshot_indexes(), all);
  touch(SnapshotObject{799, 799, 81 * kHourMs, ".zst"}.name());
  expire("24h,7d", 20 * kDayMs);
  EXPECT_EQ(snapshot_indexes(), std::vector<std::uint64_t>{799});
}

// The agent and the leader share a clock. Each write puts its own Unix time into the key "a".
class BackupClocks : public BackupObjects {
 protected:
  void SetUp() override {
    state_.raise_to_lowest_level();
    add_snapshot(10'000);
  }
  void add_snapshot(std::uint64_t second) { write_snapshot(index_, state_, 1000 * second); }
  void add_segment(const std::vector<std::uint32_t>& seconds) {
    SegmentObject segment{.first = index_ + 1, .gap_from = index_ == 1 ? 1U : 0U, .suffix = ".zst"};
    std::string bytes;
    for (const std::uint32_t second : seconds) {
      const kv::Command put(kv::Put{"a", Bytes::copy_of(std::to_string(second)), kv::Always{}});
      state_.apply(put);
      const raft::Command dated{kv::with_time(kv::encode_command(put, Caller::server()), second)};
      const std::uint64_t time_ms = std::uint64_t{1000} * second;
      append_batch(
          bytes, {time_ms, time_ms},
          codec::encode_log_record(kCluster, {raft::Index(++index_), raft::Term(1), dated}).text());
      segment.reached = {state_.revision().value(), time_ms};
    }
    segment.last = index_;
    segment.layout = Layout::kSecond;
    write(path_of(kCluster, segment), bytes);
  }
  void add_segments(const std::vector<std::uint32_t>& seconds) {
    for (const std::uint32_t second : seconds) add_segment({second});
  }
  // Returns the value at that time, and a "?" if the commands need a flag because of a jump.
  std::string value_at(std::uint32_t second) {
    const std::string time = "@" + std::to_string(second);
    const CliResult exported =
        run_cli({"export", "--from", directory_.path(), "--rev", time, "--allow-stale"});
    if (exported.out.empty()) return exported.error;
    const auto value = nlohmann::json::parse(exported.out).at("value").get<std::string>();
    const bool warns = exported.error.contains("a clock jumped");
    EXPECT_EQ(run_cli({"export", "--from", directory_.path(), "--rev", time}).code,
              warns ? ExitCode::kFailed : ExitCode::kOk);
    const CliResult history = run_cli(
        {"history", "a", "--from", directory_.path(), "--rev", ".." + time, "--allow-stale"});
    EXPECT_TRUE(history.out.ends_with(value + "\n")) << history.out;
    EXPECT_EQ(history.error.contains("a clock jumped"), warns) << history.error;
    return warns ? value + "?" : value;
  }

  kv::Store state_;
  std::uint64_t index_ = 1;
};

TEST_F(BackupClocks, WritesFromTheFutureHideNoLaterOnes) {
  add_segments({10'010, 17'000, 17'001, 17'002, 17'003});
  EXPECT_EQ(value_at(10'015), "10010");
  add_segments({10'020, 10'100, 10'200});
  EXPECT_EQ(value_at(10'015), "10010?");
  EXPECT_EQ(value_at(10'150), "10100?");
  EXPECT_EQ(catalog().spans().at(0).end.time_ms, 10'200'000U);
}

TEST_F(BackupClocks, JumpWithinASegmentIsFound) {
  add_segment({10'010, 17'000, 10'011, 10'013});
  EXPECT_EQ(value_at(10'012), "10011?");
}

TEST_F(BackupClocks, SnapshotWithAnEarlyTimeBringsNoLaterWrites) {
  add_segments({10'500, 11'000, 10'100});
  add_snapshot(10'101);
  add_segments({11'010, 11'020});
  EXPECT_EQ(value_at(10'600), "10500?");
}

TEST_F(BackupClocks, RecordedJumpsThatCancelAffectOnlyTheTimesBetween) {
  add_segments({10'010, 13'000, 30'000});
  touch(JumpObject{1, 1, {20'000'000, 12'999'000}}.name());
  EXPECT_EQ(value_at(11'000), "10010?");
  touch(JumpObject{2, 1, {13'001'000, 20'002'000}}.name());
  EXPECT_EQ(value_at(11'000), "10010");
  EXPECT_EQ(value_at(15'000), "13000?");
  EXPECT_EQ(value_at(25'000), "13000");
}

TEST_F(BackupClocks, ReaderNamesItsClockIfTheBackupEndsAtAnotherTime) {
  for (const std::uint32_t end : {10'010U, UINT32_MAX}) {
    add_segment({end});
    EXPECT_TRUE(run_cli({"export", "--from", directory_.path(), "--rev", "10m ago"})
                    .error.contains("one of the two clocks is wrong"));
  }
  const CliResult verified =
      run_cli({"backup", "verify", "--from", directory_.path(), "--max-age", "1h"});
  EXPECT_EQ(verified.code, ExitCode::kLocalFile);
  EXPECT_TRUE(verified.error.contains("because a clock is wrong")) << verified.error;
}

TEST(BackupRetention, RefusesWhatItDoesNotUnderstand) {
  for (const char* text : {"", "7", "0d", "24h,", "24h,30m", "24h;7d", "1s,all", "-1h", "6M"})
    EXPECT_FALSE(parse_retention(text)) << text;
  EXPECT_EQ(parse_retention(" 90m, 2w ").value().window, std::chrono::minutes(90));
}

TEST(S3Url, SelectsEndpointRegionAndStyle) {
  const auto url = [](const char* text, Environment environment = {}) {
    environment.emplace("HOME", "/nonexistent");
    const auto settings = parse_s3_url(text, environment);
    return settings ? settings->bucket_url + " " + settings->prefix : "refused";
  };
  EXPECT_EQ(url("b"), "https://b.s3.us-east-1.amazonaws.com ");
  EXPECT_EQ(url("b//x/y/", {{"AWS_REGION", "eu-west-1"}}),
            "https://b.s3.eu-west-1.amazonaws.com x/y/");
  EXPECT_EQ(url("a.b?region=r", {{"AWS_REGION", "s"}}), "https://s3.r.amazonaws.com/a.b ");
  EXPECT_EQ(url("b/x", {{"AWS_ENDPOINT_URL", "http://h:9000/"}}), "http://h:9000/b x/");
  EXPECT_EQ(url("b?endpoint=h&path-style=false"), "https://b.h ");
  const Environment fips{{"AWS_USE_FIPS_ENDPOINT", "True"}};
  EXPECT_EQ(url("b", fips), "https://b.s3-fips.us-east-1.amazonaws.com ");
  EXPECT_EQ(url("b?endpoint=h", fips), "https://h/b ");
  EXPECT_EQ(service_url("STS", "", "us-east-2", true), "https://sts-fips.us-east-2.amazonaws.com");
  EXPECT_EQ(service_url("STS", "", "us-gov-west-1", true),
            "https://sts.us-gov-west-1.amazonaws.com");
  for (const char* text :
       {"b?sse", "b?sse=", "b?sse=kms", "b?sse-kms-key-id=k", "b?sse=aws:kms&sse-kms-key-id=a%0Ab"})
    EXPECT_EQ(url(text), "refused") << text;
  for (const char* text : {"", "k:s@b", "b/../c", "b?secret=s", "b?endpoint=ftp://h",
                           "b?endpoint=https://k:s@h", "b?region=a&region=b", "b?path-style=1"})
    EXPECT_EQ(url(text), "refused") << text;
}

}  // namespace
}  // namespace anchor::cli::backup::backup_objects_test
