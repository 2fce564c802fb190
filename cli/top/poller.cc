#include "cli/top/poller.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "cli/http/answer.h"
#include "cli/top/layout.h"
#include "io/monitor/answers.h"
#include "io/monitor/format.h"

namespace anchor::cli::top {
namespace {

// A node that does not answer within this time is shown as down.
constexpr Duration kPatience = 2s;

// Returns whether the displayed keys may be outdated.
bool keys_have_changed(const Model& model) {
  const KeyPage* const page = model.browser.page();
  const auto& nodes = model.cluster.nodes();
  const auto node = std::ranges::find(nodes, command_endpoint(model.cluster), &Node::endpoint);
  return page == nullptr || node == nodes.end() || !node->status ||
         node->status->revision != page->revision;
}

bool shows_keys(const Model& model) {
  const Scale scale = scale_of(model.view.size);
  if (scale != Scale::kAll && scale != Scale::kSome) return false;
  const auto places = lay_out(model, model.view.size);
  return std::ranges::find(places, Panel::kKeys, &Place::panel) != places.end();
}

}  // namespace

Poller::Poller(const GlobalOptions& options, Model& model)
    : model_(model),
      timeouts_{std::min(options.timeout, kPatience), std::min(options.timeout, kPatience)},
      exchanges_(options.security) {}

std::optional<Failure> Poller::denial() const {
  const auto failed = [](const Node& node) {
    return node.endpoint.empty() || !node.problem.empty();
  };
  return std::ranges::all_of(model_.cluster.nodes(), failed) ? denial_ : std::nullopt;
}

void Poller::ask() {
  std::vector<std::string> due;
  for (const Node& node : model_.cluster.nodes()) {
    if (!node.endpoint.empty() && is_due(turns_[node.endpoint], "/status")) {
      due.push_back(node.endpoint);
    }
  }
  for (const std::string& endpoint : due) begin(endpoint);
  look_at_clients();
  look_at_keys();
}

void Poller::ask_all() {
  turns_.clear();
  page_ = {};
  ask();
}

void Poller::ask_new_nodes() {
  std::vector<std::string> fresh;
  for (const Node& node : model_.cluster.nodes()) {
    if (!node.endpoint.empty() && !turns_.contains(node.endpoint)) fresh.push_back(node.endpoint);
  }
  for (const std::string& endpoint : fresh) begin(endpoint);
  look_at_keys();
}

bool Poller::is_due(const Turn& turn, const std::string& target) const {
  const bool waits = turn.under_way || present_moment().now - turn.began < model_.view.interval;
  return turn.target != target || !waits;
}

void Poller::wait(std::span<pollfd> descriptors, Duration longest) {
  exchanges_.wait(descriptors, longest);
}

Duration Poller::until_next() const {
  const Instant now = present_moment().now;
  Duration least = model_.view.interval;
  for (const Node& node : model_.cluster.nodes()) {
    const auto turn = turns_.find(node.endpoint);
    if (turn == turns_.end() || turn->second.under_way) continue;
    least = std::min(least, turn->second.began + model_.view.interval - now);
  }
  return std::max(least, Duration(0));
}

void Poller::post(const std::string& endpoint, const std::string& target,
                  HttpExchanges::Answered done) {
  // A snapshot of much data takes long.
  constexpr Duration kLong = 600s;
  exchanges_.start(endpoint, {.method = io::HttpMethod::kPost, .target = target},
                   {timeouts_.connect, kLong}, std::move(done));
}

// Sends the queries to a node one after another. So one connection is enough, and a node that is
// down gets only one query.
void Poller::begin(const std::string& endpoint) {
  turns_[endpoint] = {"/status", present_moment().now, true};
  ask_status(endpoint);
}

void Poller::ask_status(const std::string& endpoint) {
  get(endpoint, "/status", [this, endpoint](const HttpExchanges::Answer& answer) {
    const Moment moment = present_moment();
    auto status = answer && answer->status == 200 ? parse_status(answer->body) : std::nullopt;
    if (status) {
      denial_.reset();
      model_.cluster.take(endpoint, std::move(*status), moment);
      ask_readiness(endpoint);
      return;
    }
    if (auto denial = answer ? denial_in(endpoint, *answer) : std::nullopt)
      denial_ = std::move(denial);
    const std::string problem = answer ? status_problem(*answer) : answer.error().cause;
    model_.cluster.take_failure(endpoint, problem, moment);
    end(endpoint);
  });
}

void Poller::ask_readiness(const std::string& endpoint) {
  get(endpoint, "/readyz", [this, endpoint](const HttpExchanges::Answer& answer) {
    if (answer) {
      const bool ready = answer->status == 200;
      model_.cluster.take_readiness(endpoint, ready ? "" : monitor::failed_checks(answer->body));
    }
    ask_members(endpoint);
  });
}

void Poller::ask_members(const std::string& endpoint) {
  get(endpoint, "/members", [this, endpoint](const HttpExchanges::Answer& answer) {
    auto members = answer ? parse_members(answer->body) : std::nullopt;
    if (members) model_.cluster.take(endpoint, std::move(*members));
    ask_events(endpoint);
  });
}

void Poller::ask_events(const std::string& endpoint) {
  const auto& nodes = model_.cluster.nodes();
  const auto node = std::ranges::find(nodes, endpoint, &Node::endpoint);
  if (node == nodes.end() || !node->tells_events) return end(endpoint);
  const std::string target = "/events?from=" + std::to_string(node->next_event);
  get(endpoint, target, [this, endpoint](const HttpExchanges::Answer& answer) {
    auto events = answer ? parse_events(answer->body) : std::nullopt;
    if (events) {
      for (Event& event : *events) {
        event.message = monitor::with_size_units(event.message);
        event.fields = monitor::with_size_units(event.fields);
      }
      model_.cluster.take(endpoint, std::move(*events));
    } else if (answer) {
      model_.cluster.take_no_events(endpoint);
    }
    end(endpoint);
  });
}

void Poller::end(const std::string& endpoint) {
  turns_[endpoint].under_way = false;
}

void Poller::look_at_clients() {
  const auto* page = std::get_if<Page>(&model_.view.dialog);
  if (page == nullptr || page->kind != Page::Kind::kClients || !is_due(clients_, "/clients"))
    return;
  clients_ = {"/clients", present_moment().now, true};
  get(command_endpoint(model_.cluster), clients_.target,
      [this](const HttpExchanges::Answer& answer) {
        clients_.under_way = false;
        model_.clients = answer ? monitor::parse_clients(answer->body) : std::nullopt;
      });
}

void Poller::look_at_keys() {
  // Each denied request would add a line to the server's log.
  if (!shows_keys(model_) || model_.browser.denied()) return;
  const std::string page = model_.browser.page_target();
  if (is_due(page_, page) && (page != page_.target || keys_have_changed(model_))) ask_page();
  const auto value = model_.browser.value_target();
  if (value && is_due(value_, *value)) ask_value();
}

void Poller::ask_page() {
  const std::string target = model_.browser.page_target();
  page_ = {target, present_moment().now, true};
  get(command_endpoint(model_.cluster), target,
      [this, target](const HttpExchanges::Answer& answer) {
        // The user may have moved to another page in the meantime.
        if (target != page_.target || target != model_.browser.page_target()) return;
        page_.under_way = false;
        if (answer && answer->status == 403) return model_.browser.take_denial();
        auto page = answer ? parse_keys(answer->body) : std::nullopt;
        if (!page) return;
        model_.browser.take_page(std::move(*page));
        look_at_keys();
      });
}

void Poller::ask_value() {
  const std::string target = *model_.browser.value_target();
  const KeyValue key = *model_.browser.chosen();
  value_ = {target, present_moment().now, true};
  get(command_endpoint(model_.cluster), target, [this, target, key](HttpExchanges::Answer answer) {
    if (target != value_.target) return;
    value_.under_way = false;
    if (!answer || answer->status != 200) return;
    model_.browser.take_value(key.key, key.mod_revision, std::move(answer->body));
  });
}

void Poller::get(const std::string& endpoint, const std::string& target,
                 HttpExchanges::Answered answered) {
  exchanges_.start(endpoint, {.target = target, .headers = {"Accept: application/json"}}, timeouts_,
                   std::move(answered));
}

}  // namespace anchor::cli::top
