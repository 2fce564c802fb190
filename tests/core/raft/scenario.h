#pragma once

#include <algorithm>
#include <charconv>
#include <deque>
#include <map>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "tests/core/raft/members.h"
#include "tests/core/raft/message_text.h"

// Runs scenarios: transcripts in which a line of text says what happens to a cluster, and the next
// lines show what its servers do and which messages they send. Nothing happens by itself: messages
// and writes wait until a command delivers or completes them. The scenarios are in tests/scenarios.
namespace anchor::raft {

class Scenario {
 public:
  // Runs a command and returns what happens because of it, one event or message in each line.
  // Commands:
  //
  //   cluster 3 [1 1 2 / 1 1]    start servers s1 to s3; their logs have entries of these terms
  //   timeout s1                 advance s1's clock to its next deadline
  //   wait s1 300ms              advance s1's clock by this time
  //   disk s1                    complete all writes of s1
  //   deliver [s1 s2]            deliver the messages in flight: all, or those from s1 to s2
  //   drop [s1 s2]               lose these messages
  //   settle [without s3]        complete writes and deliver messages until none are left; s3 is
  //                              cut off
  //   propose s1 TEXT            propose a command to s1
  //   add s1 4                   ask s1 to add s4, which becomes a voter once it has caught up
  //   learner s1 4               ask s1 to add s4 as a learner
  //   promote s1 4               ask s1 to make the learner s4 a voter
  //   remove s1 4                ask s1 to remove s4
  //   join s4 s1                 start s4, which s1 has added
  //   transfer s1 s2             ask s1 to transfer leadership to s2
  //   snapshot s1 4              s1 has saved a snapshot up to index 4
  //   read s1 7                  send read request 7 to s1
  //   restart s1                 crash s1 and start it with what is durable
  //   show                       show the role, term, log and commit index of each server
  std::string run(const std::string& command) {
    std::istringstream words(command);
    std::string verb;
    words >> verb;
    std::vector<std::string> rest;
    for (std::string word; words >> word;) rest.push_back(word);
    out_.clear();
    const auto found = verbs().find(verb);
    if (found == verbs().end()) return "unknown command: " + verb + "\n";
    (this->*found->second)(rest);
    return out_.empty() ? "nothing\n" : out_;
  }

 private:
  using Words = std::vector<std::string>;
  using Verb = void (Scenario::*)(const Words&);

  static const std::map<std::string, Verb>& verbs() {
    static const std::map<std::string, Verb> kVerbs{
        {"cluster", &Scenario::cluster}, {"timeout", &Scenario::timeout},
        {"wait", &Scenario::wait},       {"disk", &Scenario::disk},
        {"deliver", &Scenario::deliver}, {"drop", &Scenario::drop},
        {"settle", &Scenario::settle},   {"propose", &Scenario::propose},
        {"add", &Scenario::add_voter},   {"learner", &Scenario::add_learner_only},
        {"remove", &Scenario::take_out}, {"promote", &Scenario::promote},
        {"join", &Scenario::join},       {"transfer", &Scenario::transfer},
        {"snapshot", &Scenario::save},   {"read", &Scenario::read},
        {"restart", &Scenario::restart}, {"show", &Scenario::show}};
    return kVerbs;
  }

  static std::uint64_t number_of(const std::string& word) {
    std::uint64_t number = 0;
    const char* first = word.data() + (word.starts_with('s') ? 1 : 0);
    std::from_chars(first, word.data() + word.size(), number);
    return number;
  }
  Server& server(const std::string& word) { return servers_.at(static_cast<int>(number_of(word))); }

  // --- Commands ---------------------------------------------------------------------------------

  void cluster(const Words& words) {
    const int count = static_cast<int>(number_of(words.at(0)));
    std::vector<std::vector<std::uint64_t>> logs(1);
    for (std::size_t i = 1; i < words.size(); ++i) {
      if (words[i] == "/") {
        logs.emplace_back();
      } else {
        logs.back().push_back(number_of(words[i]));
      }
    }
    logs.resize(static_cast<std::size_t>(count));
    for (int number = 1; number <= count; ++number) {
      servers_.try_emplace(number, Start{.self = number,
                                         .configuration = configuration_of(count),
                                         .log_terms = logs[static_cast<std::size_t>(number - 1)],
                                         .options = kOptions,
                                         .seed = 100U + static_cast<unsigned>(number)});
      tell(number);
    }
  }
  void timeout(const Words& words) {
    server(words.at(0)).wait_for_deadline();
    tell_all();
  }
  void wait(const Words& words) {
    server(words.at(0)).wait(std::chrono::milliseconds(number_of(words.at(1))));
    tell_all();
  }
  void disk(const Words& words) {
    server(words.at(0)).complete_writes();
    tell_all();
  }
  void deliver(const Words& words) {
    std::deque<Message> arriving;
    std::erase_if(on_its_way_, [&](const Message& message) {
      if (!is_on(message, words)) return false;
      arriving.push_back(message);
      return true;
    });
    for (const Message& message : arriving) arrive(message);
  }
  void drop(const Words& words) {
    std::erase_if(on_its_way_, [&](const Message& message) { return is_on(message, words); });
  }
  void settle(const Words& words) {
    const std::string cut_off = words.size() == 2 ? words[1] : "";
    const auto reaches = [&](const Message& message) {
      return message.from.id.name() != cut_off && message.to.id.name() != cut_off;
    };
    for (bool moved = true; moved;) {
      moved = false;
      for (auto& [number, each] : servers_) {
        if (each.writes().empty() || id_of(number).name() == cut_off) continue;
        each.complete_writes();
        tell(number);
        moved = true;
      }
      while (!on_its_way_.empty()) {
        const Message message = on_its_way_.front();
        on_its_way_.pop_front();
        if (!reaches(message)) continue;
        arrive(message);
        moved = true;
      }
    }
  }
  void propose(const Words& words) {
    const auto position = server(words.at(0)).propose(words.at(1));
    if (!position) say(words[0] + " refuses the proposal");
    tell_all();
  }
  void change(const std::string& who, const AdminRequest& request) {
    const auto position = server(who).change(request);
    if (!position) say(who + " refuses: " + position.error().message);
    tell_all();
  }
  void add_voter(const Words& words) {
    change(words.at(0), add(static_cast<int>(number_of(words.at(1)))));
  }
  void add_learner_only(const Words& words) {
    change(words.at(0), add_learner(static_cast<int>(number_of(words.at(1)))));
  }
  void take_out(const Words& words) {
    change(words.at(0), raft::remove(static_cast<int>(number_of(words.at(1)))));
  }
  void promote(const Words& words) {
    change(words.at(0), PromoteServer{id_of(static_cast<int>(number_of(words.at(1))))});
  }
  void join(const Words& words) {
    const int number = static_cast<int>(number_of(words.at(0)));
    const Configuration& told = server(words.at(1)).raft().configuration();
    servers_.insert_or_assign(number,
                              Server(Start{.self = number,
                                           .incarnation = told.find(id_of(number))->incarnation,
                                           .configuration = told,
                                           .options = kOptions,
                                           .seed = 200U + static_cast<unsigned>(number)}));
    tell(number);
  }
  void transfer(const Words& words) {
    const auto target = server(words.at(0)).transfer(static_cast<int>(number_of(words.at(1))));
    if (!target) say(words[0] + " refuses: " + target.error().message);
    tell_all();
  }
  void save(const Words& words) {
    Server& saver = server(words.at(0));
    const Index index(number_of(words.at(1)));
    const SnapshotFile file{.position = {index, *saver.raft().log().term_at(index)},
                            .size_bytes = 250,
                            .checksum = index.value()};
    configured_[index] = saver.raft().log().configuration_at(index);
    saver.step([&](Raft& raft) { raft.snapshot_saved(file); });
    tell_all();
  }
  void read(const Words& words) {
    server(words.at(0)).ask_to_read(number_of(words.at(1)));
    reads_.insert(number_of(words[1]));
    tell_all();
  }
  void restart(const Words& words) {
    server(words.at(0)).restart();
    tell_all();
  }
  void show(const Words& /*words*/) {
    for (const auto& [number, each] : servers_) {
      std::string line = id_of(number).name() + (each.leads()       ? " leads"
                                                 : each.campaigns() ? " campaigns"
                                                                    : " follows");
      line += " in term " + std::to_string(each.term().value()) + ", log";
      const Log& log = each.raft().log();
      if (log.base().index > Index()) line += " after " + text_of(log.base());
      for (Index index = log.base().index.next(); index <= log.last().index; ++index) {
        line += " " + text_of(LogPosition{index, log.at(index).term});
      }
      say(line + ", committed " + std::to_string(each.commit_index()));
    }
  }

  // --- Results ----------------------------------------------------------------------------------

  static bool is_on(const Message& message, const Words& link) {
    return link.empty() ||
           (message.from.id.name() == link.at(0) && message.to.id.name() == link.at(1));
  }
  void arrive(const Message& message) {
    const auto to = servers_.find(static_cast<int>(number_of(message.to.id.name())));
    if (to == servers_.end()) return;
    to->second.hear(message);
    install(to->second);
    tell(to->first);
  }
  // Stores received parts of a snapshot and installs it when it is complete. In a real server, the
  // layer above Raft does this.
  void install(Server& receiver) {
    for (const InstallSnapshot& part : receiver.take_parts()) {
      const std::uint64_t end =
          std::min(part.offset + kOptions.snapshot_chunk_bytes, part.file.size_bytes);
      receiver.step([&](Raft& raft) { raft.snapshot_written(part.file, end, part.offset); });
      if (end < part.file.size_bytes) continue;
      receiver.step([&](Raft& raft) {
        raft.install_snapshot(part.file, configured_.at(part.file.position.index));
      });
    }
  }
  void say(const std::string& line) { out_ += line + "\n"; }
  void tell_all() {
    for (const auto& [number, each] : servers_) tell(number);
  }
  void tell(int number) {
    Server& each = servers_.at(number);
    for (const Event& event : each.take_events()) {
      say(id_of(number).name() + ": " + describe(event));
    }
    std::vector<Message> sent = each.take_sent();
    for (const SnapshotChunk& chunk : each.take_chunks()) sent.push_back(chunk.message);
    for (const Message& message : sent) {
      say("  " + text_of(message));
      on_its_way_.push_back(message);
    }
    std::erase_if(reads_, [&](std::uint64_t context) {
      const auto index = each.confirmed_read(context);
      if (index) {
        say(id_of(number).name() + ": read " + std::to_string(context) + " confirmed at index " +
            text_of(*index));
      }
      return index.has_value();
    });
  }

  static constexpr Options kOptions{.snapshot_chunk_bytes = 100,
                                    .snapshot_window_bytes = 200,
                                    .snapshot_bytes_per_second = 1 << 30,
                                    .trailing_bytes = 0};
  std::map<int, Server> servers_;
  std::deque<Message> on_its_way_;
  std::set<std::uint64_t> reads_;
  std::map<Index, Log::Configured> configured_;
  std::string out_;
};

}  // namespace anchor::raft
