#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <future>
#include <optional>
#include <string>
#include <vector>

#include "io/system/find_program.h"
#include "tests/cli/fake_node.h"
#include "tests/cluster/harness/test_cluster.h"

// Pages in a real browser, headless Chromium: EventSource, and requests from other origins.
namespace anchor::cluster::browser_test {
namespace {

class Browser : public testing::Test {
 protected:
  void SetUp() override {
    if (!io::find_program("chromium")) GTEST_SKIP() << "chromium is not installed";
  }

  // Opens a page that runs this script, in which `server` is the server's origin. Call at most
  // once.
  void show(const Node& server, const std::string& script) {
    page_.set_value("<!doctype html><body><script>const server = 'http://" + server.http_address() +
                    "';" + script + "</script>");
    std::vector<std::string> arguments{"--headless",
                                       "--disable-gpu",
                                       "--disable-quic",
                                       "--no-first-run",
                                       "--disable-background-networking",
                                       "--disable-component-update",
                                       "--disable-sync",
                                       "--user-data-dir=" + cluster_.path_of("browser")};
    if (::geteuid() == 0) arguments.emplace_back("--no-sandbox");
    arguments.push_back(origin() + "/page");
    browser_.emplace(arguments, cluster_.path_of("browser.log"),
                     Surroundings{.program = *io::find_program("chromium")});
  }
  std::string origin() const { return "http://" + pages_.endpoint(); }
  // Waits until the page has requested this path from its own server, which is how scripts report.
  bool reported(const std::string& path) const {
    return eventually([&] {
      const auto requests = pages_.requests();
      return std::ranges::find(requests, "GET " + path) != requests.end();
    });
  }
  std::vector<std::string> options() const {
    auto options = cluster_.founding_options();
    options.insert(options.end(), {"--cors-origin", origin()});
    return options;
  }

  Cluster cluster_;

 private:
  std::promise<std::string> page_;
  cli::FakeNode pages_{[page = page_.get_future().share()](const io::HttpRequest& request) {
    return cli::response(200, request.target == "/page" ? page.get() : "",
                         {{"Content-Type", "text/html"}});
  }};
  std::optional<Process> browser_;
};

// Reports each value of a key.
constexpr const char* kFollow = R"(
  const source = new EventSource(server + '/watch?key=config');
  source.onopen = () => fetch('/opened');
  source.addEventListener('put', event => fetch('/seen/' + JSON.parse(event.data).value));
)";

// The page only gets values that are written after its watch has begun. A refusal also opens an
// EventSource, so the page cannot report this.
bool watch_begins(const Node& server) {
  return eventually([&] {
    const auto metrics = server.get("/metrics");
    return metrics && metrics->body.contains("\nanchor_watchers 1\n");
  });
}

TEST_F(Browser, EventSourceMissesNoEventsWhileServerRestarts) {
  for (const auto& node : cluster_.nodes()) node->start(options());
  ASSERT_TRUE(cluster_.wait_until_ready());
  Node& server = cluster_.follower();
  Node& other = *cluster_.others(server).front();
  show(server, kFollow);
  ASSERT_TRUE(reported("/opened"));
  ASSERT_TRUE(watch_begins(server));
  ASSERT_TRUE(server.terminate());
  ASSERT_EQ(other.put("/kv/config", "missed")->status, 200);
  server.start(options());
  EXPECT_TRUE(reported("/seen/missed")) << server.output();
}

// EventSource does not reconnect after a 503.
TEST_F(Browser, EventSourceWaitsUntilServerIsReady) {
  Node& first = cluster_[0];
  first.start(options());
  ASSERT_TRUE(eventually([&] {
    const auto answer = first.get("/watch?key=config");
    return answer && answer->status == 503;
  }));
  show(first, kFollow);
  ASSERT_TRUE(reported("/opened"));
  for (Node* other : cluster_.others(first)) other->start(options());
  ASSERT_TRUE(cluster_.wait_until_ready());
  ASSERT_TRUE(watch_begins(first));
  ASSERT_EQ(first.put("/kv/config", "1")->status, 200);
  EXPECT_TRUE(reported("/seen/1"));
}

TEST_F(Browser, AllowedOriginCanWriteAndReadHeaders) {
  for (const auto& node : cluster_.nodes()) node->start(options());
  ASSERT_TRUE(cluster_.wait_until_ready());
  show(cluster_[0], R"(
    fetch(server + '/kv/a', {method: 'PUT', body: '1', headers: {'If-None-Match': '*'}})
      .then(answer => fetch('/written/' + answer.status + '/' + answer.headers.get('ETag')))
      .catch(error => fetch('/failed'));
  )");
  EXPECT_TRUE(reported("/written/200/%222%22"));
}

TEST_F(Browser, FormFromOtherOriginIsRefused) {
  ASSERT_TRUE(cluster_.start());
  show(cluster_[0], R"(
    document.body.innerHTML = '<iframe name="answer"></iframe><form method="post" ' +
      'enctype="text/plain" target="answer"><input name="a" value="b"></form>';
    const frame = document.querySelector('iframe');
    const form = document.querySelector('form');
    form.action = server + '/kv/forged';
    frame.onload = () => fetch('/answered');
    form.submit();
  )");
  ASSERT_TRUE(reported("/answered"));
  const auto answer = cluster_[0].get("/metrics");
  EXPECT_TRUE(answer->body.contains("\"403\"")) << answer->body;
  EXPECT_EQ(cluster_[0].get("/kv/forged")->status, 404);
}

}  // namespace
}  // namespace anchor::cluster::browser_test
