#include "cli/top/keys.h"

#include <algorithm>
#include <array>
#include <utility>

#include "cli/top/page.h"

namespace anchor::cli::top {
namespace {

using Name = Key::Name;

constexpr std::array<Duration, 8> kIntervals{200ms, 500ms, 1s, 2s, 5s, 10s, 30s, 60s};
// More than the length of any list.
constexpr int kAllTheWay = 1'000'000;

// Returns how far a key moves in a list; nullopt if it is not a movement key.
std::optional<int> steps_of(const Key& key, int page) {
  switch (key.name) {
    case Name::kUp:
      return -1;
    case Name::kDown:
      return 1;
    case Name::kPageUp:
      return -page;
    case Name::kPageDown:
      return page;
    case Name::kHome:
      return -kAllTheWay;
    case Name::kEnd:
      return kAllTheWay;
    default:
      break;
  }
  if (key.text == "j") return 1;
  if (key.text == "k") return -1;
  if (key.text == "g") return -kAllTheWay;
  if (key.text == "G") return kAllTheWay;
  return std::nullopt;
}

// Removes the last character, which may have several bytes.
void erase_last(std::string& text) {
  while (!text.empty() && (static_cast<unsigned char>(text.back()) & 0xc0) == 0x80) text.pop_back();
  if (!text.empty()) text.pop_back();
}

void type(std::string& text, const Key& key) {
  constexpr std::string_view kEraseAll = "\x15";  // Ctrl-U
  if (key.name == Name::kBackspace) {
    erase_last(text);
  } else if (key.text == kEraseAll) {
    text.clear();
  } else if (key.name == Name::kCharacter && static_cast<unsigned char>(key.text[0]) >= ' ') {
    text += key.text;
  }
}

class Keyboard {
 public:
  explicit Keyboard(Model& model) : model_(model), view_(model.view) {}

  Intent press(const Key& key) {
    view_.notice.clear();
    if (auto* question = std::get_if<Question>(&view_.dialog)) return answer(*question, key);
    if (auto* prompt = std::get_if<Prompt>(&view_.dialog)) return fill_in(*prompt, key);
    if (auto* page = std::get_if<Page>(&view_.dialog)) return read(*page, key);
    if (const auto steps = steps_of(key, page_size(view_.size).rows / 2)) {
      move(*steps);
      return {};
    }
    switch (key.name) {
      case Name::kTab:
        turn_to_panel(1);
        return {};
      case Name::kBackTab:
        turn_to_panel(kPanels.size() - 1);
        return {};
      case Name::kEnter:
        open_detail();
        return {};
      case Name::kEscape:
        go_back();
        return {};
      case Name::kCharacter:
        return press_character(key.text[0]);
      default:
        return {};
    }
  }

 private:
  Intent press_character(char c) {
    switch (c) {
      case 'q':
        return Quit{};
      case '1':
      case '2':
      case '3':
      case '4':
      case '5':
        view_.panel = kPanels[static_cast<std::size_t>(c - '1')];
        break;
      case 'z':
        view_.zoomed = !view_.zoomed;
        break;
      case ' ':
        view_.paused = !view_.paused;
        break;
      case '+':
      case '-':
        change_interval(c == '+');
        break;
      case 'o':
        change_order();
        break;
      case 'c':
        view_.dialog = Page{.kind = Page::Kind::kClients};
        break;
      case '?':
        view_.dialog = Page{};
        break;
      case '/':
        view_.dialog = Prompt{Prompt::Kind::kFilter, filter()};
        break;
      default:
        press_action(c);
    }
    return {};
  }

  void press_action(char c) {
    constexpr std::array kActions{std::pair('t', Action::kTransfer), std::pair('a', Action::kAdd),
                                  std::pair('p', Action::kPromote), std::pair('r', Action::kRemove),
                                  std::pair('s', Action::kSnapshot)};
    const auto action = std::ranges::find(kActions, c, &std::pair<char, Action>::first);
    if (c != ':' && action == kActions.end()) return;
    if (view_.read_only) {
      view_.notice = "not available with --read-only";
    } else if (c == ':') {
      view_.dialog = Prompt{};
    } else {
      auto asked = ask_for(action->second, model_);
      if (auto* question = std::get_if<Question>(&asked)) {
        view_.dialog = std::move(*question);
      } else {
        view_.notice = std::get<Refusal>(asked).why;
      }
    }
  }

  Intent answer(Question& question, const Key& key) {
    const bool yes = key.name == Name::kCharacter && (key.text == "y" || key.text == "Y");
    const bool typed = !wanted_text(question).empty();
    if (key.name == Name::kEscape || (!typed && !yes)) {
      view_.dialog = {};
      view_.notice = "nothing was done";
      return {};
    }
    if (typed && key.name != Name::kEnter) {
      type(question.typed, key);
      return {};
    }
    return is_answered(question) ? start(task_of(question, model_.cluster)) : Intent{};
  }

  Intent fill_in(Prompt& prompt, const Key& key) {
    if (key.name == Name::kEscape || (key.name == Name::kBackspace && prompt.typed.empty())) {
      view_.dialog = {};
      return {};
    }
    if (key.name != Name::kEnter) {
      type(prompt.typed, key);
      return {};
    }
    const Prompt done = std::exchange(prompt, {});
    view_.dialog = {};
    if (done.kind == Prompt::Kind::kCommand) return run(done.typed);
    set_filter(done.typed);
    return {};
  }

  Intent run(const std::string& line) {
    auto words = split_words(line);
    if (!words) {
      view_.notice = "missing closing quote: " + line;
      return {};
    }
    if (!words->empty() && words->front() == "anchorctl") words->erase(words->begin());
    if (words->empty()) return {};
    if (words->front() == "q" || words->front() == "quit") return Quit{};
    if (words->front() == "top") {
      view_.notice = "top is already running";
      return {};
    }
    // The token would stay on the screen, and be an argument of a process.
    const auto is_token = [](const std::string& word) {
      return word == "--token" || word.starts_with("--token=");
    };
    if (std::any_of(words->begin(), std::ranges::find(*words, "--"), is_token)) {
      view_.notice = "--token is not accepted here: commands use the credentials of top";
      return {};
    }
    return start(anchorctl(model_.cluster, std::move(*words)));
  }

  Intent start(const Task& task) {
    view_.output = {.command_line = task.command_line()};
    view_.dialog = Page{.kind = Page::Kind::kOutput};
    return task;
  }

  Intent read(Page& page, const Key& key) {
    const Size size = page_size(view_.size);
    if (const auto steps = steps_of(key, size.rows)) {
      const auto lines = static_cast<int>(page_lines(model_, page, size.columns).size());
      const int last = std::max(lines - size.rows, 0);
      page.scroll = std::clamp(std::min(page.scroll, last) + *steps, 0, last);
      return {};
    }
    const bool back =
        key.name == Name::kEscape || key.name == Name::kEnter || key.text == "q" || key.text == "?";
    if (!back) return {};
    const bool stops = page.kind == Page::Kind::kOutput && !view_.output.ended;
    view_.dialog = {};
    return stops ? Intent(StopTask{}) : Intent{};
  }

  void turn_to_panel(std::size_t steps) {
    const auto now = static_cast<std::size_t>(view_.panel);
    view_.panel = kPanels[(now + steps) % kPanels.size()];
  }

  void move(int steps) {
    switch (view_.panel) {
      case Panel::kNodes:
      case Panel::kReplication: {
        const auto nodes = shown_nodes(model_);
        if (nodes.empty()) return;
        const int last = static_cast<int>(nodes.size()) - 1;
        const int next = std::clamp(chosen_node_index(model_, nodes) + steps, 0, last);
        view_.node = nodes[static_cast<std::size_t>(next)]->name();
        break;
      }
      case Panel::kEvents: {
        const auto events = shown_events(model_);
        if (events.empty()) return;
        const int last = static_cast<int>(events.size()) - 1;
        const int next = std::clamp(chosen_event_index(model_, events) + steps, 0, last);
        const int newest = view_.oldest_event_first ? last : 0;
        // If the newest event is selected, the selection follows new events.
        view_.event = next == newest ? 0 : events[static_cast<std::size_t>(next)]->serial;
        break;
      }
      case Panel::kCluster:
      case Panel::kValue:
        break;
      case Panel::kKeys:
        if (steps == -kAllTheWay) {
          model_.browser.move_to_first();
        } else if (steps == kAllTheWay) {
          model_.browser.move_to_last();
        } else {
          model_.browser.move(steps);
        }
    }
  }

  void open_detail() {
    constexpr std::array kDetails{Page::Kind::kNode, Page::Kind::kNode, Page::Kind::kEvent,
                                  Page::Kind::kCluster, Page::Kind::kValue};
    view_.dialog = Page{.kind = kDetails[static_cast<std::size_t>(view_.panel)]};
  }

  void go_back() {
    if (view_.zoomed) {
      view_.zoomed = false;
    } else {
      set_filter("");
    }
  }

  void change_interval(bool longer) {
    const auto now = std::ranges::lower_bound(kIntervals, view_.interval);
    if (longer) {
      const auto next = std::ranges::upper_bound(kIntervals, view_.interval);
      if (next != kIntervals.end()) view_.interval = *next;
    } else if (now != kIntervals.begin()) {
      view_.interval = *(now - 1);
    }
  }

  void change_order() {
    if (view_.panel == Panel::kEvents) {
      view_.oldest_event_first = !view_.oldest_event_first;
      return;
    }
    constexpr std::array kNext{NodeOrder::kLag, NodeOrder::kOperations, NodeOrder::kName};
    view_.order = kNext[static_cast<std::size_t>(view_.order)];
  }

  // Returns the filter of the selected panel.
  std::string filter() const {
    if (view_.panel == Panel::kKeys) return model_.browser.prefix();
    return view_.panel == Panel::kEvents ? view_.event_filter : view_.node_filter;
  }

  void set_filter(const std::string& text) {
    if (view_.panel == Panel::kKeys) {
      if (text != model_.browser.prefix()) model_.browser.look_for(text);
    } else if (view_.panel == Panel::kEvents) {
      view_.event_filter = text;
    } else {
      view_.node_filter = text;
    }
  }

  Model& model_;
  View& view_;
};

}  // namespace

Intent press(Model& model, const Key& key) {
  return Keyboard(model).press(key);
}

}  // namespace anchor::cli::top
