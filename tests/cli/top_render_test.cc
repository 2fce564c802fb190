#include "cli/top/render.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <functional>

#include "tests/cli/top_cluster_sample.h"
#include "tests/paths.h"

// Compares the screen in each size and state with golden files. After an intended change, run this
// test with ANCHOR_WRITE_GOLDEN=1 to rewrite the files, and review the differences.
namespace anchor::cli::top::top_render_test {
namespace {

constexpr Size kFull{30, 100};
constexpr Size kMedium{24, 80};
constexpr Caps kPlainCaps{};
constexpr Caps kFineCaps{.unicode = true, .color = true};

bool writes_golden() {
  return std::getenv("ANCHOR_WRITE_GOLDEN") != nullptr;
}

void expect_golden(const std::string& name, const std::string& now) {
  const auto path = source_path("tests/cli/frames/" + name + ".txt");
  if (writes_golden()) std::ofstream(path) << now;
  EXPECT_EQ(now, file_text(path)) << path;
}

void add_events(Model& model) {
  const std::string node = model.cluster.nodes().front().endpoint;
  model.cluster.take(node, *parse_events(R"json({"events":[
    {"id":1,"time":"2026-01-01T13:58:02.120Z","level":"info","node":"n1",
     "message":"elected leader (votes n1, n2)","term":42,"index":1100000},
    {"id":2,"time":"2026-01-01T13:58:31.007Z","level":"info","node":"n1",
     "message":"has taken a snapshot at index 1200000 of 92 MiB","term":42,"index":1200310},
    {"id":3,"time":"2026-01-01T13:59:55.400Z","level":"warn","node":"n1",
     "message":"slow request: PUT /kv/{key} took 1310 ms"}]})json"));
}

void add_keys(Model& model) {
  model.browser.look_for("config/");
  model.browser.take_page(*parse_keys(R"({"revision":1284549,"kvs":[
    {"key":"config/db/pool","create_revision":7,"mod_revision":9,"version":2,"lease":0},
    {"key":"config/db/url","create_revision":8,"mod_revision":1284100,"version":31,"lease":0},
    {"key":"config/flags","create_revision":12,"mod_revision":12,"version":1,"lease":0}],
    "count":412,"more":true})"));
  model.browser.move(1);
  model.browser.take_value("config/db/url", 1284100, "postgres://db.internal:5432/app");
}

// A cluster of three servers, and the model that has its answers.
struct Scene {
  FakeCluster cluster{3};
  Model model{.cluster = Cluster({"10.0.0.1:8001"})};

  Scene() {
    cluster[0].writes = 8200;
    cluster[1].lag = 2;
  }

  void pass(int seconds) {
    for (int i = 0; i < seconds; ++i) cluster.tick(model);
  }

  std::string picture(Size size, Caps caps = kPlainCaps) {
    model.view.size = size;
    return plain_text(render(model, size, caps));
  }
};

Scene healthy_scene() {
  Scene scene;
  scene.pass(40);
  scene.cluster[0].writes = 4100;
  scene.pass(20);
  add_events(scene.model);
  add_keys(scene.model);
  return scene;
}

Scene scene_with_a_node_down() {
  Scene scene = healthy_scene();
  scene.cluster[2].up = false;
  scene.cluster[2].lag = 14'549;
  scene.cluster[2].replication["state"] = "probe";
  scene.pass(12);
  return scene;
}

TEST(Frames, ShowHealthyClusterInEachSize) {
  Scene scene = healthy_scene();
  expect_golden("healthy-100x30", scene.picture(kFull));
  expect_golden("healthy-80x24", scene.picture(kMedium));
  expect_golden("healthy-40x10", scene.picture({10, 40}));
  expect_golden("healthy-60x3", scene.picture({3, 60}));
  expect_golden("healthy-160x45", scene.picture({45, 160}));
}

TEST(Frames, KeepLastValuesOfNodeThatIsDown) {
  Scene scene = scene_with_a_node_down();
  expect_golden("node-down-100x30", scene.picture(kFull));
  expect_golden("node-down-80x24", scene.picture(kMedium));
  expect_golden("node-down-40x10", scene.picture({10, 40}));
  expect_golden("node-down-60x3", scene.picture({3, 60}));
}

TEST(Frames, ShowProgressOfSnapshotToLearner) {
  Scene scene = healthy_scene();
  scene.cluster.add_member("n4", true);
  auto& learner = scene.cluster[3];
  learner.lag = 1'284'000;
  scene.cluster.members()["change"] = {
      {"kind", "promote"}, {"phase", "catching_up"}, {"id", "n4"}, {"progress", 0.61}};
  for (std::uint64_t mebibytes = 334; mebibytes <= 410; mebibytes += 38) {
    learner.replication = {{"state", "snapshot"},
                           {"in_flight", 4},
                           {"sent_bytes", mebibytes << 20},
                           {"total_bytes", std::uint64_t{672} << 20}};
    scene.pass(1);
  }
  expect_golden("snapshot-100x30", scene.picture(kFull));
}

TEST(Frames, ShowCommitIfThereIsRoom) {
  Scene scene;
  scene.cluster[0].more["build_commit"] = "1a2b3c4d5e6f";
  scene.pass(2);
  EXPECT_TRUE(scene.picture({45, 160}).contains(" 0.5.0+1a2b3c4 ")) << scene.picture({45, 160});
  EXPECT_FALSE(scene.picture(kFull).contains("0.5.0+")) << scene.picture(kFull);
}

TEST(Frames, DoNotAdviseRunningTop) {
  Scene scene;
  scene.cluster[2].lag = 14'549;
  scene.pass(2);
  EXPECT_TRUE(scene.picture(kFull).contains("next: wait until it has caught up"));
  scene.model.view.dialog = Page{.kind = Page::Kind::kCluster};
  EXPECT_FALSE(scene.picture(kFull).contains("anchorctl top")) << scene.picture(kFull);
}

TEST(Frames, GiveEventsTheWholeWidth) {
  Scene scene = healthy_scene();
  const std::string picture = scene.picture(kFull);
  for (const char* text :
       {"at index 1200000 of 92 MiB term=42 index=1200310", "92 MiB of 8 GiB", "1d 02h"}) {
    EXPECT_TRUE(picture.contains(text)) << picture;
  }
}

TEST(Frames, ShowOneLowerPanelIfServersTakeMostRows) {
  Scene scene;
  for (int i = 4; i <= 12; ++i) scene.cluster.add_member("n" + std::to_string(i), true);
  scene.pass(2);
  add_events(scene.model);
  const std::string picture = scene.picture(kFull);
  EXPECT_TRUE(picture.contains("elected leader")) << picture;
  EXPECT_FALSE(picture.contains("5 Keys")) << picture;
}

TEST(Frames, ShowClusterWithoutLeader) {
  Scene scene = healthy_scene();
  scene.cluster.lead("", 43);
  scene.cluster[0].up = false;
  for (std::size_t i : {1U, 2U}) scene.cluster[i].not_ready = "no leader is known";
  scene.pass(2);
  expect_golden("no-leader-80x24", scene.picture(kMedium));
}

TEST(Frames, ShowNodesBeforeFirstAnswer) {
  Model model{.cluster = Cluster({"10.0.0.1:8001", "10.0.0.2:8001"})};
  expect_golden("asking-80x24", plain_text(render(model, kMedium, kPlainCaps)));
}

TEST(Frames, ShowUnreachableCluster) {
  Scene scene;
  for (std::size_t i = 0; i < 3; ++i) scene.cluster[i].up = false;
  scene.pass(3);
  expect_golden("unreachable-80x24", scene.picture(kMedium));
}

// Returns a letter for the tone of each cell, in upper case if it is bold. '-' is dim, '#' reverse.
std::string styles_of(const Frame& frame) {
  std::string text;
  for (int row = 0; row < frame.size().rows; ++row) {
    std::string line;
    for (int column = 0; column < frame.size().columns; ++column) {
      const Cell& cell = frame.at(row, column);
      const char tone = ".gwba"[static_cast<std::size_t>(cell.style.tone)];
      char letter = cell.style.bold ? static_cast<char>(std::toupper(tone)) : tone;
      if (cell.style.bold && tone == '.') letter = 'P';
      if (cell.style.dim) letter = '-';
      if (cell.style.reverse) letter = '#';
      line += cell.text == " " && !cell.style.reverse ? ' ' : letter;
    }
    line.erase(line.find_last_not_of(' ') + 1);
    text += line + "\n";
  }
  return text;
}

TEST(Frames, HighlightProblemsInColor) {
  Scene scene = scene_with_a_node_down();
  const Frame frame = render(scene.model, kMedium, kFineCaps);
  expect_golden("node-down-colors-80x24", plain_text(frame) + styles_of(frame));
}

TEST(Frames, UseOnlyBoldDimAndReverseWithoutColors) {
  Scene scene = scene_with_a_node_down();
  const Frame frame = render(scene.model, kFull, {.unicode = true, .color = false});
  const std::string escapes = colored_text(frame);
  for (const char* color : {";31", ";32", ";33", ";36"}) EXPECT_FALSE(escapes.contains(color));
  EXPECT_TRUE(escapes.contains("\033[0;1m"));
}

TEST(Frames, ShowQuestionsPagesAndPrompts) {
  Scene scene = scene_with_a_node_down();
  scene.model.view.dialog = Question{.action = Action::kRemove, .node = "n3", .typed = "n"};
  expect_golden("remove-100x30", scene.picture(kFull));
  scene.model.view.dialog = Question{.action = Action::kTransfer, .node = "n2"};
  expect_golden("transfer-80x24", scene.picture(kMedium));
  scene.model.view.dialog = Page{};
  expect_golden("help-80x24", scene.picture(kMedium));
  scene.model.view.dialog = Page{.kind = Page::Kind::kNode};
  expect_golden("node-80x24", scene.picture(kMedium));
  scene.model.view.dialog = Page{.kind = Page::Kind::kCluster};
  expect_golden("cluster-80x24", scene.picture(kMedium));
  scene.model.view.output = {.command_line = "anchorctl get config/db/url",
                             .text = "postgres://db.internal:5432/app\n",
                             .ended = true};
  scene.model.view.dialog = Page{.kind = Page::Kind::kOutput};
  expect_golden("output-80x24", scene.picture(kMedium));
  scene.model.view.dialog = Prompt{.typed = "get config/db/url"};
  scene.model.view.panel = Panel::kKeys;
  expect_golden("command-80x24", scene.picture(kMedium));
}

TEST(Frames, FillTerminalOfAnySize) {
  Scene scene = scene_with_a_node_down();
  const std::vector<decltype(View::dialog)> dialogs{
      {}, Question{.action = Action::kRemove, .node = "n3"}, Page{}, Prompt{}};
  for (int rows = 0; rows < 35; rows += 3) {
    for (int columns = 0; columns < 130; columns += 7) {
      for (const auto& dialog : dialogs) {
        scene.model.view.dialog = dialog;
        scene.model.view.zoomed = !scene.model.view.zoomed;
        EXPECT_EQ(render(scene.model, {rows, columns}, kFineCaps).size(), (Size{rows, columns}));
      }
    }
  }
}

TEST(Frames, ReplaceControlCharactersInServerTexts) {
  Scene scene;
  scene.cluster[1].id = "n2\033[2J\n\xff\xe6\xbc\xa2";
  scene.pass(2);
  const std::string plain = scene.picture(kFull);
  EXPECT_FALSE(plain.contains('\033'));
  EXPECT_EQ(std::ranges::count(plain, '\n'), 30);
  EXPECT_TRUE(std::ranges::all_of(plain, [](char c) { return static_cast<signed char>(c) > 0; }));
}

// ANCHOR_WRITE_GOLDEN=1 also rewrites the example.
TEST(Frames, MatchExampleInDocument) {
  const auto path = source_path("docs/operate/top.md");
  std::string document = file_text(path);
  const std::size_t start = document.find("```\n anchor ") + 4;
  const std::size_t size = document.find("```", start) - start;
  Scene scene = scene_with_a_node_down();
  const std::string picture = scene.picture(kFull);
  EXPECT_TRUE(writes_golden() || document.substr(start, size) == picture) << picture;
  if (writes_golden()) std::ofstream(path) << document.replace(start, size, picture);
}

}  // namespace
}  // namespace anchor::cli::top::top_render_test
