#include <gtest/gtest.h>

#include <random>

#include "io/diagnosis/incidents/incident.h"
#include "tests/io/staged_records.h"

namespace anchor::incidents::incident_rules_test {
namespace {

using Stage = StagedRecords;
using enum record::Ending;
constexpr int kAll = Stage::kAll;

struct Row {
  const char* name;
  const char* blamed;     // the cause and the members of each incident
  const char* text = "";  // a part of the report
  int size = 3;
};

void check(const Row& row, void (*prepare)(Stage&)) {
  Stage stage(row.size);
  prepare(stage);
  for (const bool condensed : {false, true}) {
    if (condensed) stage.condense();
    const Findings findings = find_incidents(stage.records, {});
    std::string blamed;
    std::string text;
    for (const Incident& incident : findings.incidents) {
      blamed += (blamed.empty() ? "" : ", ") + std::string(name_of(incident.cause));
      for (const std::string& member : incident.members) blamed += " " + member;
      text += incident.effect + "\n";
      for (const std::string& line : incident.evidence) text += line + "\n";
      text += incident.what_if + "\n";
    }
    for (const std::string& note : findings.notes) text += note + "\n";
    SCOPED_TRACE(row.name + std::string(condensed ? ", condensed\n" : "\n") + text);
    EXPECT_EQ(blamed, row.blamed);
    EXPECT_TRUE(text.contains(row.text)) << row.text;
  }
}

TEST(IncidentRules, NotesNameTimesThatNoRecordCovers) {
  Stage stage(3);
  EXPECT_TRUE(find_incidents(stage.records, {Stage::at(0), Stage::at(600)}).notes.empty());
  stage.drop(3, {400});
  const auto notes = find_incidents(stage.records, {Stage::at(-3600), Stage::at(900)}).notes;
  ASSERT_EQ(notes.size(), 3U);
  EXPECT_TRUE(notes[0].starts_with("the record of n3 ends 3m")) << notes[0];
  EXPECT_TRUE(notes[1].starts_with("nothing is recorded for the first 1h")) << notes[1];
  EXPECT_TRUE(notes[2].starts_with("nothing is recorded for the last 5m")) << notes[2];
}

TEST(IncidentRules, QuietRunsHaveNoIncident) {
  check({"nothing", ""}, [](Stage&) {});
  check({"distant regions", ""}, [](Stage& s) {
    s.delay(kAll, kAll, {}, 180'000);
    s.set(kAll, {}, "write_p99_us", 400'000);
  });
  check({"a slowish disk", "", "the disk of n2 was slow all the time"},
        [](Stage& s) { s.set(2, {}, "slowest_sync_us", 130'000); });
  check({"steady high load", ""}, [](Stage& s) {
    s.set(kAll, {}, "loop_cpu_us", 950'000);
    s.set(kAll, {}, "standstill_us", 60'000);
    s.set(kAll, {}, "write_p99_us", 150'000);
  });
  check({"a snapshot", ""}, [](Stage& s) {
    s.set(1, {100, 110}, "saves_snapshot", 1);
    s.set(1, {100, 110}, "slowest_sync_us", 150'000);
    s.set(kAll, {100, 110}, "write_p99_us", 160'000);
  });
  check({"hiccups", ""}, [](Stage& s) {
    s.set(1, {100, 101}, "standstill_us", 150'000);
    s.delay(2, 3, {200, 201}, 200'000);
  });
}

TEST(IncidentRules, ChangesOfMembersAreNoIncident) {
  check({"bootstrap", ""}, [](Stage& s) {
    for (int member = 1; member <= 3; ++member) s.run(member).started_ms = Stage::at(0);
    s.set(kAll, {0, 9}, "leaderless", 1);
    s.set(kAll, {0, 9}, "failed_requests", 5);
    s.set(1, {}, "leads", 0);
    s.cut(kAll, kAll, {0, 8});
    s.elect(2, 8);
  });
  check({"a member joins late", ""}, [](Stage& s) {
    s.unlist(3, {0, 100});
    s.cut(3, kAll, {100, 300});
    s.drop(3, {0, 300});
    s.run(3).started_ms = Stage::at(300);
  });
  check({"the leader is removed", ""}, [](Stage& s) {
    s.elect(2, 100, true);
    s.unlist(1, {100});
    s.cut(1, kAll, {100});
    s.set(1, {100}, "leaderless", 1);
    s.end(1, {200}, kKilled);
  });
}

TEST(IncidentRules, StandstillsAreNotBlamedOnLinksOrDisks) {
  check({"a throttled leader", "throttled n1",
         "no writes for 0.6 s; n2 took over from n1\n"
         "n1 stood still for 3 s: its control group was throttled for 2.9 s of them\n"
         "anchor-sim try --nodes 3 --election-timeout 300ms --rtt 400us --disk 2000us "
         "--pause leader@10s+3000ms"},
        [](Stage& s) {
          s.freeze(1, {100, 103});
          s.set(1, {102, 103}, "throttled_us", 2'900'000);
          s.elect(2, 100);
        });
  check({"a follower", "standstill n3", "clients noticed nothing, unless they used n3"},
        [](Stage& s) { s.freeze(3, {100, 120}); });
  check({"all members", "standstill n1 n2 n3", "a machine or a limit that they share"},
        [](Stage& s) {
          for (int member = 1; member <= 3; ++member) s.freeze(member, {100, 105});
        });
  check({"one server", "standstill n1", "no writes for 5 s", 1},
        [](Stage& s) { s.freeze(1, {100, 105}); });
  check({"a CPU limit", "throttled n2", "n2 was short of processor time for 30 s"}, [](Stage& s) {
    s.set(2, {100, 130}, "standstill_us", 90'000);
    s.set(2, {100, 130}, "throttled_us", 900'000);
    s.set(2, {100, 130}, "slowest_sync_us", 300'000);
    s.delay(2, kAll, {100, 131}, 400'000);
  });
  check({"swapping", "standstill n2", "read 900 pages"}, [](Stage& s) {
    s.freeze(2, {100, 102});
    s.set(2, {101, 102}, "major_faults", 900);
  });
}

TEST(IncidentRules, DisksAndClientsAreToldApart) {
  check({"two disks", "slow_disk n2 n3",
         "slow writes for 48 s (p99 1.2 s, usually 4 ms)\n"
         "syncs on n2 and n3 took up to 1.1 s; links and processors were normal"},
        [](Stage& s) {
          for (const int member : {2, 3}) s.set(member, {100, 148}, "slowest_sync_us", 1'100'000);
          s.set(kAll, {100, 148}, "write_p99_us", 1'200'000);
        });
  check({"a disk hangs", "slow_disk n3", "clients noticed nothing\n"},
        [](Stage& s) { s.set(3, {100}, "oldest_sync_us", 9'000'000); });
  check({"a disk overloads its server", "slow_disk n1"}, [](Stage& s) {
    s.set(1, {100, 130}, "slowest_sync_us", 900'000);
    s.set(1, {102, 132}, "overloaded", 1);
    s.set(kAll, {100, 130}, "write_p99_us", 1'200'000);
  });
  check({"a client slows everything", "greedy_client n1",
         "the heaviest client was user batch, with 97%"},
        [](Stage& s) {
          s.change(1, {100, 130}, [](record::Sample& sample) {
            sample.busiest = {"user", "batch", 9000, 90'000, 97};
          });
          s.set(1, {100, 130}, "loop_cpu_us", 990'000);
          s.set(1, {100, 130}, "standstill_us", 200'000);
          s.set(2, {100, 130}, "slowest_sync_us", 600'000);
          s.delay(1, 3, {100, 130}, 700'000);
          s.set(kAll, {100, 130}, "write_p99_us", 1'200'000);
        });
}

TEST(IncidentRules, LinksHaveTwoEnds) {
  check({"one link", "cut_link n2 n3", "the link between n2 and n3 was cut for 10 s"},
        [](Stage& s) { s.cut(2, 3, {100, 110}); });
  check({"an isolated leader", "cut_link n1", "--isolate leader@10s+10000ms"}, [](Stage& s) {
    s.cut(1, kAll, {100, 110});
    s.elect(2, 100);
  });
  check({"slow links", "slow_link n3", "from n3 to n1 and n2 took up to 250 ms, usually 400 us"},
        [](Stage& s) { s.delay(3, kAll, {100, 110}, 250'000); });
  check({"a partition", "cut_link", "between n3 and n5", 5}, [](Stage& s) {
    for (const int member : {1, 2, 3}) {
      s.cut(member, 4, {100, 110});
      s.cut(member, 5, {100, 110});
    }
  });
}

TEST(IncidentRules, MissingEvidenceIsNamed) {
  check({"no cause", "unknown", "no cause; disks, links and processors were normal"},
        [](Stage& s) { s.elect(2, 100); });
  check({"a leader that is given up early", "unknown", "no writes for 0.4 s"}, [](Stage& s) {
    s.elect(2, 100);
    s.set(2, {100, 101}, "leader_silence_us", 100'000);
  });
  check({"a follower's hiccup ends no leader", "unknown"}, [](Stage& s) {
    s.set(3, {100, 101}, "standstill_us", 300'000);
    s.elect(2, 100);
  });
  check({"two witnesses", "unreachable n3", "there is no record of n3"}, [](Stage& s) {
    s.freeze(3, {100, 110});
    s.records.pop_back();
  });
  check({"one witness", "unreachable", "n2 and n3 did not answer n1"}, [](Stage& s) {
    s.cut(1, kAll, {100, 110});
    s.records.resize(1);
  });
  check({"a record ends", "unreachable n3", "up to the end of the records"},
        [](Stage& s) { s.end(3, {100}, kUnknown); });
  check({"a new member takes the name of a dead leader", "unreachable n1", "no record of n1"},
        [](Stage& s) {
          s.cut(1, kAll, {100, 110});
          s.elect(2, 100);
          s.unlist(1, {110, 120});
          s.drop(1, {0, 120});
          s.run(1).started_ms = Stage::at(120);
        });
  check({"a leader is upgraded from a version without a record", "hand_over"}, [](Stage& s) {
    s.elect(2, 99, true);
    s.cut(1, kAll, {100, 105});
    s.drop(1, {0, 105});
    s.run(1).started_ms = Stage::at(105);
  });
  check({"a follower is upgraded after an election", "standstill n1"}, [](Stage& s) {
    s.freeze(1, {80, 84});
    s.elect(2, 82);
    s.cut(3, kAll, {100, 105});
    s.drop(3, {0, 105});
    s.run(3).started_ms = Stage::at(105);
  });
  check({"a gap", "", "the record of n2 skips 30 s"}, [](Stage& s) { s.drop(2, {100, 130}); });
  check({"no records", ""}, [](Stage& s) { s.records.clear(); });
}

TEST(IncidentRules, RestartsAreCalledByTheirNames) {
  check({"rolling", "rolling_restart n1 n2 n3", "a rolling restart of n1, n2 and n3"},
        [](Stage& s) {
          s.elect(2, 99, true);
          for (int member = 1; member <= 3; ++member)
            s.end(member, {100 * member, 100 * member + 5}, kStopped);
        });
  check({"a fault before a stop of all", "standstill n2, restart n1 n2 n3",
         "all servers were stopped, and started again after 7 s"},
        [](Stage& s) {
          s.freeze(2, {96, 99});
          for (int member = 1; member <= 3; ++member) s.end(member, {100 + member, 110}, kStopped);
        });
  check({"a kill before a stop of all", "killed n3, restart n1 n2"}, [](Stage& s) {
    s.end(3, {98, 110}, kKilled);
    s.end(1, {100, 110}, kStopped);
    s.end(2, {100, 110}, kStopped);
  });
  check({"stopped directories", "", "the records end with a stop of all servers"}, [](Stage& s) {
    for (int member = 1; member <= 3; ++member) s.end(member, {500 + member}, kStopped);
  });
  check({"one server", "crashed n1", "no writes for 4 s", 1},
        [](Stage& s) { s.end(1, {100, 104}, kCrashed); });
  check({"a handover", "hand_over", "n1 handed over to n2"},
        [](Stage& s) { s.elect(2, 100, true); });
}

TEST(IncidentRules, LongFaultsAndStormsHideNothing) {
  check({"a member stays down", "killed n3, slow_disk n2", "usually 4 ms)\nsyncs on n2"},
        [](Stage& s) {
          s.end(3, {100}, kKilled);
          s.set(2, {300, 310}, "slowest_sync_us", 900'000);
          s.set(kAll, {300, 310}, "write_p99_us", 1'200'000);
        });
  check({"no quorum", "killed n3, crashed n2", "no writes for 30 s\nn2 exited"}, [](Stage& s) {
    s.end(3, {100}, kKilled);
    s.end(2, {200, 230}, kFailed);
    s.set(1, {200, 230}, "leaderless", 1);
  });
  check({"requests fail without a quorum", "killed n3, killed n2", "20 requests failed\nn2 was"},
        [](Stage& s) {
          s.end(3, {100}, kKilled);
          s.end(2, {200}, kKilled);
          s.set(1, {200}, "leaderless", 1);
          s.set(1, {220, 230}, "failed_requests", 2);
          s.set(1, {400, 405}, "oldest_request_us", 3'000'000);
        });
  check({"a crash loop", "crashed n3", "the worst of 20 cases"}, [](Stage& s) {
    for (int time = 100; time < 300; time += 10) s.end(3, {time, time + 5}, kCrashed);
  });
  check({"elections", "unknown", "the leader changed 50 times"}, [](Stage& s) {
    for (int i = 1; i <= 50; ++i) s.elect(1 + i % 3, 100 + 3 * i);
  });
}

TEST(IncidentRules, FindingsOfTheVerdictAreIncidents) {
  check({"disks", "full_disk n1 n2 n3",
         "500 requests failed\nthe disks of n1, n2 and n3 were nearly full"},
        [](Stage& s) {
          s.set(kAll, {100, 110}, "short_of_disk", 1);
          s.set(1, {100, 110}, "failed_requests", 50);
        });
  check({"memory in an idle cluster", "full_memory n2", "no requests are recorded"}, [](Stage& s) {
    s.set(kAll, {}, "writes", 0);
    s.set(2, {100}, "short_of_memory", 1);
  });
  check({"leases", "shared_limit n1", "of the limit on leases"},
        [](Stage& s) { s.set(1, {100, 110}, "near_lease_limit", 1); });
  check({"quota", "over_quota"}, [](Stage& s) { s.set(1, {100, 110}, "over_quota", 1); });
  check({"repair", "damage n2"}, [](Stage& s) {
    s.set(2, {100, 110}, "repairing", 1);
    s.cut(2, kAll, {100, 110});
  });
  check({"other data", "state_differs n3"},
        [](Stage& s) { s.run(3).events = {{Stage::at(100), "error", "state_differs"}}; });
}

TEST(IncidentRules, ClocksAreComparedAndAligned) {
  check({"a wrong clock", "wrong_clock n2", "the clock of n2 was 30 s behind the majority's"},
        [](Stage& s) { s.set(2, {100, 200}, "clock_behind_ms", 30'000); });
  check({"a small difference", "standstill n1", "the record of n1 was moved by up to 1.9 s"},
        [](Stage& s) {
          s.freeze(1, {100, 105});
          s.elect(2, 100);
          s.advance_clock(1, 1900);
        });
  check({"no majority", "wrong_clock, standstill n2", "no majority agreed", 2}, [](Stage& s) {
    s.freeze(2, {100, 105});
    s.advance_clock(2, 90'000);
  });
}

TEST(IncidentRules, OnlyIncidentsOfThePeriodAreReturned) {
  Stage stage(3);
  stage.freeze(2, {100, 105});
  stage.freeze(3, {300, 305});
  const Findings findings = find_incidents(stage.records, {Stage::at(200), Stage::at(400)});
  ASSERT_EQ(findings.incidents.size(), 1U);
  const io::Json json = json_of(findings.incidents.front());
  EXPECT_EQ(io::number_in(json, "from_ms"), Stage::at(300));
  EXPECT_EQ(io::number_in(json, "until_ms"), Stage::at(305));
  EXPECT_EQ(io::text_in(json, "runbook"), "docs/operate/runbooks.md#a-server-stood-still");
}

TEST(IncidentRules, NonsenseGivesWellFormedIncidents) {
  Stage start(3);
  start.freeze(1, {100, 105});
  start.elect(2, 100);
  start.end(3, {200, 210}, kStopped);
  start.cut(1, 2, {300, 310});
  start.condense();
  std::mt19937_64 random(1);
  const auto spoil = [&](std::uint64_t& number) {
    const std::uint64_t shift = random() % 640;
    if (shift < 64) number = random() >> shift;
  };
  for (int round = 0; round < 100; ++round) {
    Stage stage = start;
    stage.change(kAll, {}, [&](record::Sample& sample) {
      std::ranges::for_each(sample.figures, spoil);
      spoil(sample.length_ms);
    });
    for (int member = 1; member <= 3; ++member) record::for_each_time(stage.run(member), spoil);
    for (const Incident& incident : find_incidents(stage.records, {}).incidents) {
      EXPECT_LT(incident.period.from_ms, incident.period.until_ms);
      EXPECT_FALSE(incident.effect.empty() || incident.evidence.empty());
    }
  }
}

}  // namespace
}  // namespace anchor::incidents::incident_rules_test
