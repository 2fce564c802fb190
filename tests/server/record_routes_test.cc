#include <gtest/gtest.h>

#include <atomic>
#include <filesystem>
#include <fstream>
#include <mutex>
#include <random>

#include "io/diagnosis/record/record_blocks.h"
#include "io/diagnosis/record/record_files.h"
#include "io/diagnosis/record/record_reader.h"
#include "io/loop/loop_handles.h"
#include "server/diagnosis/queries/cluster_history.h"
#include "server/diagnosis/queries/stored_record.h"
#include "tests/io/temporary_directory.h"
#include "tests/server/routes_fixture.h"

namespace anchor::server::record_routes_test {
namespace {

using PartState = io::RecordPart::State;

TEST(RecordRoutes, CheckTheirParameters) {
  const auto request = std::get<RecordRequest>(parse(kGet, "/record/events?until=9&since=7"));
  EXPECT_TRUE(request.only_events);
  EXPECT_EQ(request.period.from_ms, 7U);
  EXPECT_EQ(request.period.until_ms, 9U);
  EXPECT_EQ(std::get<HistoryRequest>(parse(kGet, "/record/history?period=3d")).length,
            std::chrono::hours(72));
  for (const char* target : {"/record?since=1h", "/record?since=2&until=1", "/record?from=1",
                             "/record/history?period=2h", "/auth?consistency=lease"}) {
    EXPECT_TRUE(refusal(kGet, target).starts_with("400")) << target;
  }
}

TEST(RecordRoutes, NeedMonitorAndAreAbsentFromMetricsPorts) {
  using enum io::HttpPort;
  for (const char* target : {"/record", "/record/events", "/record/history"}) {
    for (const io::HttpPort port : {kUsual, kBesideUsual, kAsEtcd})
      EXPECT_EQ(needs_of({.method = kGet, .target = target, .port = port}), Needs::kMonitor);
    EXPECT_EQ(etcd_method_of({.method = kGet, .target = target, .port = kMetrics}),
              etcd::Method::kNotFound);
  }
}

struct FakeRecord final : RecordSource {
  bool is_kept() const override { return kept; }
  Result<std::vector<Extent>> extents(record::Period /*period*/) const override { return files; }
  Result<std::uint64_t> visit_events(
      const record::Period& /*period*/,
      const std::function<void(const record::Event&)>& visit) const override {
    for (const record::Event& event : events) visit(event);
    return 0;
  }
  Result<std::string> packed(record::Period /*period*/) const override {
    const std::lock_guard lock(disk);
    ++readings;
    return condensed;
  }
  io::Json history(const std::map<std::string, std::string>& all,
                   record::Period /*period*/) const override {
    return {{"charts", all}};
  }

  bool kept = true;
  std::vector<Extent> files;
  std::vector<record::Event> events;
  std::string condensed = std::string(10'000, 'a') + "end";
  mutable std::mutex disk;
  mutable std::atomic<std::size_t> readings = 0;
};

class RecordReading : public testing::Test {
 protected:
  void add_file(const std::string& text, std::size_t listed_bytes) {
    source_.files.push_back({folder_.path_of(std::to_string(source_.files.size())), listed_bytes});
    std::ofstream(source_.files.back().path) << text;
  }
  std::expected<RecordDownload, ApiError> download(const Sender& sender = {}) {
    std::expected<RecordDownload, ApiError> begun;
    reads_.download({}, sender, [] {}, [&](auto answer) { begun = std::move(answer); });
    loop_.run();
    return begun;
  }
  std::string body(RecordDownload begun) {
    std::string all;
    for (auto part = begun.parts(); part; part = begun.parts()) {
      all += *part;
      loop_.run();
    }
    return all;
  }

  io::TemporaryDirectory folder_;
  io::EventLoop loop_;
  FakeRecord source_;
  RecordReads reads_{loop_.get(), source_};
};

TEST_F(RecordReading, DownloadHasAnnouncedBytesOfGrowingFiles) {
  const std::string large = std::string(600'000, 'x') + "y";
  add_file(large, large.size());
  add_file("", 0);
  add_file("old and new", 3);
  EXPECT_EQ(download()->bytes, large.size() + 3);
  EXPECT_TRUE(body(*download()) == large + "old");
}

TEST_F(RecordReading, DownloadEndsEarlyIfFileVanishes) {
  for (const char* text : {"a", "b", "c"}) add_file(text, 1);
  std::filesystem::remove(source_.files[1].path);
  EXPECT_EQ(body(*download()), "a");
}

TEST_F(RecordReading, StalledDownloadsAreBoundedAndLeaveRoomForOtherClients) {
  std::vector<RecordDownload> stalled;
  while (stalled.size() < RecordReads::kRequests) stalled.push_back(download().value());
  EXPECT_FALSE(download());
  EXPECT_TRUE(download({.client = 1, .connection = 1}));
  stalled.pop_back();
  EXPECT_TRUE(download());
}

TEST_F(RecordReading, PagesHaveEachEventOnceIfTimesRepeatAndGoBack) {
  for (std::uint64_t id = 0; id < 60; ++id) {
    source_.events.push_back(
        {.time_ms = id * 7 % 20,
         .json = "[" + std::to_string(id) + ",\"" + std::string(20'000, 'x') + "\"]"});
  }
  std::map<int, int> seen;
  for (std::optional<std::uint64_t> since = 0; since;) {
    reads_.list_events({*since}, {}, [&](const auto& page) {
      EXPECT_LE(page->list.size(), RecordedEvents::kPageBytes);
      const auto json = nlohmann::json::parse(body_of(render_record(page)));
      for (const nlohmann::json& event : json.at("events"))
        EXPECT_EQ(++seen[event[0].get<int>()], 1);
      since = page->next_ms;
    });
    loop_.run();
  }
  EXPECT_EQ(seen.size(), 60U);
}

TEST_F(RecordReading, OffersToPeersAreBoundedAndExpire) {
  for (std::uint64_t until = 0; until < 100; ++until) reads_.part_for({0, until, 0});
  loop_.run();
  EXPECT_EQ(source_.readings, RecordReads::kOffers);
  EXPECT_EQ(reads_.part_for({0, 0, UINT64_MAX}).state, PartState::kUnreadable);
  reads_.tick(5s);
  EXPECT_EQ(reads_.part_for({0, 99, 0}).state, PartState::kPreparing);
  loop_.run();
  EXPECT_EQ(reads_.part_for({0, 99, 0}).bytes.size(), io::RecordPart::kBytes);
}

TEST_F(RecordReading, DownloadSurvivesReplacementOfNewestFile) {
  std::filesystem::create_directory(record::record_folder_in(folder_.path()));
  std::ofstream(record::record_file_path(folder_.path(), 1)) << "old ";
  std::ofstream(record::record_file_path(folder_.path(), 2)) << "growing";
  source_.files = StoredRecord(folder_.path(), true).extents({}).value();
  std::ofstream(source_.files.back().path) << "new";
  EXPECT_EQ(body(*download()), "old growing");
}

TEST_F(RecordReading, NoisyRecordIsCondensedWithItsSpike) {
  constexpr std::uint64_t kSpike = 1 << 30;
  std::mt19937 random(1);
  record::Run run{.last_ms = 3'000'000};
  for (std::uint64_t time_ms = 1000; time_ms <= run.last_ms; time_ms += 1000) {
    run.samples.push_back({.end_ms = time_ms, .length_ms = 1000});
    for (std::uint64_t& figure : run.samples.back().figures)
      figure = random() % 8 == 0 ? 0 : random() % kSpike;
  }
  run.samples[2900]["slowest_sync_us"] = kSpike;
  std::filesystem::create_directory(record::record_folder_in(folder_.path()));
  std::ofstream(record::record_file_path(folder_.path(), 1))
      << record::encode_record({.member = "n1", .runs = {run}});
  const std::string packed = StoredRecord(folder_.path(), true).packed({}).value();
  EXPECT_LE(packed.size(), RecordSource::kPackedBytes);
  record::RecordReader reader({});
  reader.feed(packed);
  const record::Record read = std::move(reader).finish();
  EXPECT_TRUE(std::ranges::any_of(read.runs.at(0).samples, [&](const record::Sample& sample) {
    return sample["slowest_sync_us"] == kSpike;
  }));
}

TEST_F(RecordReading, LoginsDoNotCrowdDamageOutOfCondensedRecord) {
  record::Run run{.last_ms = 7'200'000};
  for (std::uint64_t time_ms = 1000; time_ms < run.last_ms; time_ms += 1000)
    run.events.push_back({time_ms, "info", "login", "{}"});
  run.events.push_back({run.last_ms, "error", "disk_damaged", "{}"});
  std::filesystem::create_directory(record::record_folder_in(folder_.path()));
  std::ofstream(record::record_file_path(folder_.path(), 1))
      << record::encode_record({.member = "n1", .runs = {run}});
  record::RecordReader reader({});
  reader.feed(StoredRecord(folder_.path(), true).packed({0, run.last_ms}).value());
  const record::Record read = std::move(reader).finish();
  EXPECT_EQ(read.runs.at(0).events.at(0).kind, "disk_damaged");
}

TEST_F(RecordReading, EventsFailIfFileIsUnreadable) {
  const std::string path = record::record_file_path(folder_.path(), 1);
  std::filesystem::create_directory(record::record_folder_in(folder_.path()));
  std::ofstream(path) << "x";
  std::filesystem::resize_file(path, 9 << 20);
  EXPECT_FALSE(StoredRecord(folder_.path(), true).visit_events({}, [](const record::Event&) {}));
}

class HistoryOfMembers : public RecordReading {
 protected:
  ~HistoryOfMembers() override { loop_.run(); }

  void request(Duration length = std::chrono::hours(1)) {
    history_.take(length, {}, [this](const auto& answer) {
      answers_.push_back(answer ? io::Json::parse(*answer) : io::Json(answer.error().code));
    });
  }
  void reply(const std::string& peer, const io::RecordPart& part) {
    history_.on_part(peer, io::RecordQuestion(asked_.at(peer)), part);
  }
  void pass(Duration time) {
    for (; time > 0s; time -= 1s) {
      loop_.run();
      history_.tick(1s);
    }
    loop_.run();
  }
  std::string missing() const {
    std::string all;
    for (const io::Json& each : answers_.at(0).at("missing"))
      all += io::text_in(each, "member") + ":" + io::text_in(each, "reason") + " ";
    return all;
  }

  std::vector<std::string> members_{"self"};
  std::map<std::string, io::RecordQuestion> asked_;
  std::vector<io::Json> answers_;
  ClusterHistory history_{loop_.get(),
                          "self",
                          reads_,
                          {.members = [this] { return members_; },
                           .now_ms = [] { return std::uint64_t{1} << 40; },
                           .ask =
                               [this](const std::string& peer, const io::RecordQuestion& question) {
                                 asked_[peer] = question;
                                 return peer != "down";
                               }}};
};

TEST_F(HistoryOfMembers, JoinsPartsAndNamesMissingMembers) {
  members_ = {"self", "good", "down", "frozen", "huge", "off"};
  request();
  reply("good", {PartState::kMore, "before a restart"});
  reply("good", {PartState::kPreparing});
  pass(1s);
  reply("good", {PartState::kMore, "a"});
  history_.on_part("good", {1, 2, 1}, {PartState::kLast, "of an earlier question"});
  reply("good", {PartState::kLast, "b"});
  reply("huge", {PartState::kMore, std::string(RecordSource::kPackedBytes + 1, 'x')});
  reply("off", {PartState::kNoRecord});
  pass(ClusterHistory::kSilence);
  EXPECT_EQ(missing(), "down:unreachable frozen:unreachable huge:unreadable off:no_record ");
  EXPECT_EQ(answers_.at(0).at("charts"), (io::Json{{"good", "ab"}, {"self", source_.condensed}}));
}

TEST_F(HistoryOfMembers, ShowsOthersWhileOwnDiskStalls) {
  members_ = {"self", "good"};
  const std::lock_guard stalled(source_.disk);
  request();
  reply("good", {PartState::kLast, "a"});
  for (Duration time{}; time < ClusterHistory::kPatience; time += 1s) history_.tick(1s);
  while (answers_.empty()) uv_run(loop_.get(), UV_RUN_ONCE);
  EXPECT_EQ(missing(), "self:too_slow ");
  EXPECT_EQ(answers_[0].at("charts").at("good"), "a");
}

TEST_F(HistoryOfMembers, ShowsOthersWithoutOwnRecord) {
  members_ = {"self", "good"};
  source_.kept = false;
  request();
  reply("good", {PartState::kLast, "a"});
  loop_.run();
  EXPECT_EQ(missing(), "self:no_record ");
}

TEST_F(HistoryOfMembers, RequestsAreBoundedAndShareTheWork) {
  for (std::size_t i = 0; i <= ClusterHistory::kWaitingRequests; ++i)
    request(i % 2 == 0 ? std::chrono::hours(1) : std::chrono::hours(24));
  EXPECT_EQ(answers_.at(0), "overloaded");
  pass(2s);
  request();
  EXPECT_EQ(answers_.size(), ClusterHistory::kWaitingRequests + 2);
  EXPECT_EQ(source_.readings, 2U);
  pass(ClusterHistory::kReuse);
  request();
  history_.end();
  EXPECT_EQ(answers_.back(), "not_ready");
}

}  // namespace
}  // namespace anchor::server::record_routes_test
