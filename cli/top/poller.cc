#include "cli/top/poller.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <utility>

#include "cli/http/answer.h"
#include "cli/top/layout.h"
#include "core/base/text.h"
#include "io/diagnosis/health/status.h"
#include "io/text/human_text.h"

namespace anchor::cli::top {
namespace {

// A node that does not answer within this time is shown as down.
constexpr Duration kPatience = 2s;
// A snapshot of much data takes long.
constexpr Duration kLongestTask = 600s;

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
  return std::ranges::contains(places, Panel::kKeys, &Place::panel);
}

}  // namespace

Poller::Poller(const GlobalOptions& options, Model& model, bool reads_values)
    : model_(model),
      given_(options.endpoints),
      security_(options.security),
      timeouts_{std::min(options.timeout, kPatience), std::min(options.timeout, kPatience)},
      task_timeout_(options.default_timeout ? kLongestTask : options.timeout),
      reads_values_(reads_values),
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
  // Asking a frozen server for the same page again would keep the poller from ever settling.
  const bool answers = std::ranges::any_of(model_.cluster.nodes(), &Node::answers);
  if (answers || page_.target != model_.browser.page_target()) look_at_keys();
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
  send(endpoint, {.method = io::HttpMethod::kPost, .target = target},
       {timeouts_.connect, task_timeout_}, std::move(done));
}

// Sends the queries to a node one after another. So one connection is enough, and a node that is
// down gets only one query.
void Poller::begin(const std::string& endpoint) {
  turns_[endpoint] = {"/status", present_moment().now, true};
  probe_cluster(exchanges_, endpoint, timeouts_,
                std::bind_front(&Poller::take_cluster, this, endpoint));
}

void Poller::take_cluster(const std::string& endpoint, const ShownCluster& shown) {
  shown_[endpoint] = shown.value_or(raft::ClusterId());
  if (!shown) return take_failure(endpoint, shown.error());
  if (cluster_ == raft::ClusterId() && std::ranges::count(given_, endpoint) > 0) cluster_ = *shown;
  ask_status(endpoint);
  if (page_.target.empty()) look_at_keys();
}

void Poller::take_failure(const std::string& endpoint, const NoReply& problem) {
  if (problem.other_cluster == raft::ClusterId()) {
    model_.cluster.take_failure(endpoint, problem.cause, present_moment());
  } else {
    model_.cluster.take_foreign(endpoint, hex16(problem.other_cluster.value()), present_moment());
  }
  end(endpoint);
}

void Poller::ask_status(const std::string& endpoint) {
  get(endpoint, "/status",
      [this, endpoint, token = security_.current_token()](const HttpExchanges::Answer& answer) {
        if (!answer) return take_failure(endpoint, answer.error());
        auto status = answer->status == 200 ? parse_status(answer->body) : std::nullopt;
        if (status) {
          denial_.reset();
          model_.cluster.take(endpoint, std::move(*status), present_moment());
          ask_readiness(endpoint);
          return;
        }
        if (auto denial = denial_in(endpoint, *answer)) {
          if (security_.replace_token(token)) return ask_status(endpoint);
          denial_ = std::move(denial);
        }
        take_failure(endpoint, {.cause = status_problem(*answer)});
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
  if (node == nodes.end()) return end(endpoint);
  const std::string target = "/events?from=" + std::to_string(node->next_event);
  get(endpoint, target, [this, endpoint](const HttpExchanges::Answer& answer) {
    auto events = answer ? parse_events(answer->body) : std::nullopt;
    if (events) {
      for (Event& event : *events) {
        event.message = monitor::with_size_units(event.message);
        event.fields = monitor::with_size_units(event.fields);
      }
      model_.cluster.take(endpoint, std::move(*events));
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
  if (!shown_.contains(command_endpoint(model_.cluster))) return;
  const std::string page = model_.browser.page_target();
  if (is_due(page_, page) && (page != page_.target || keys_have_changed(model_))) ask_page();
  const auto value = model_.browser.value_target();
  if (reads_values_ && value && is_due(value_, *value)) ask_value();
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
  send(endpoint, {.target = target, .headers = {"Accept: application/json"}}, timeouts_,
       std::move(answered));
}

void Poller::send(const std::string& endpoint, HttpRequestOut request, const HttpTimeouts& timeouts,
                  HttpExchanges::Answered answered) {
  const Addressee server{.own = cluster_,
                         .shown = shown_[endpoint],
                         .is_given = std::ranges::count(given_, endpoint) > 0};
  auto addressed = server.address(std::move(request));
  if (!addressed) return answered(std::unexpected(addressed.error()));
  exchanges_.start(endpoint, *std::move(addressed), timeouts,
                   [server, answered = std::move(answered)](HttpExchanges::Answer answer) {
                     answered(server.vet(std::move(answer)));
                   });
}

}  // namespace anchor::cli::top
