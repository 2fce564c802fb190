#include "io/system/crash_message.h"

#include <gtest/gtest.h>
#include <sys/prctl.h>

#include <cstdlib>
#include <thread>

#include "core/base/assert.h"
#include "core/kv/store/entry_note.h"

namespace anchor::io::crash_message_test {
namespace {

void note_put(std::uint64_t index, const Caller& caller = {}, const kv::Access& access = {}) {
  kv::Command command(kv::Put{"key", {}, kv::Always{}});
  command.caller = caller;
  kv::note_entry(index);
  kv::note_command(command, access);
}

// Runs the function while entry 7 is noted, and then aborts.
void abort_after(void (*function)()) {
  ::prctl(PR_SET_DUMPABLE, 0);
  report_crashing_entries("test");
  note_put(7);
  function();
  std::abort();
}

TEST(CrashMessageDeathTest, FollowsFailedAssertion) {
  EXPECT_DEATH(abort_after([] { ANCHOR_ASSERT(false); }),
               "assertion failed.*test: crashed while applying log entry 7 .put, no user");
}

TEST(CrashMessageDeathTest, BlamesNoEntryForOtherWork) {
  EXPECT_DEATH(abort_after([] { kv::end_entry_note(); }), "^$");
  EXPECT_DEATH(abort_after([] { kv::end_entry_note(true); }), "^$");
  EXPECT_DEATH(abort_after([] { std::thread([] { std::abort(); }).join(); }), "^$");
}

TEST(CrashMessage, DescribesEachEntryWithItsOwnUser) {
  kv::Access access;
  const std::string name(64, 'a');
  ASSERT_TRUE(access.apply({kv::AddUser{.name = name}}));
  note_put(6);
  note_put(7, {UserId(1), 1}, access);
  EXPECT_TRUE(describe_unfinished_entry().contains("7 (put, user " + name + " #1)"));
  note_put(8, {UserId(9), 9}, access);
  kv::end_entry_note(true);
  EXPECT_TRUE(describe_unfinished_entry().contains("8 (put, user #9)"));
  kv::note_entry(9);
  EXPECT_TRUE(describe_unfinished_entry().contains("entry 9. If"));
  kv::end_entry_note();
  EXPECT_EQ(describe_unfinished_entry(), "");
}

}  // namespace
}  // namespace anchor::io::crash_message_test
