#include "io/http/http_sections.h"

#include <gtest/gtest.h>

#include <memory>
#include <thread>

#include "io/serving/http_part_release.h"

namespace anchor::io::http_sections_test {
namespace {

TEST(HttpSections, BecomePartsWithTheirPauses) {
  HttpParts parts = parts_of([calls = 0]() mutable -> std::optional<HttpSection> {
    if (++calls == 4) return std::nullopt;
    return section_of(calls == 2 ? "" : std::to_string(calls));
  });
  for (const char* expected : {"1", "", "3"}) EXPECT_EQ(parts(), expected);
  EXPECT_EQ(parts(), std::nullopt);
}

// Returns whether a body of this size is destroyed on another thread after `reads` calls.
bool released_elsewhere(std::size_t size_bytes, int reads) {
  uv_loop_t loop{};
  uv_loop_init(&loop);
  std::thread::id thread;
  std::shared_ptr<void> held(nullptr, [&](void*) { thread = std::this_thread::get_id(); });
  HttpParts parts = released_on_worker(
      &loop, [held = std::move(held), section = section_of(std::string(
                                          size_bytes, 'x'))]() mutable { return section.parts(); });
  for (int i = 0; i < reads; ++i) parts();
  parts = nullptr;
  uv_run(&loop, UV_RUN_DEFAULT);
  EXPECT_EQ(uv_loop_close(&loop), 0);
  EXPECT_NE(thread, std::thread::id());
  return thread != std::this_thread::get_id();
}

TEST(HttpPartRelease, OnlyLongOrUnfinishedBodiesAreDestroyedOnWorker) {
  EXPECT_FALSE(released_elsewhere(10, 2));
  EXPECT_TRUE(released_elsewhere(10, 1));
  EXPECT_TRUE(released_elsewhere(kPartBytes + 1, 2));
}

}  // namespace
}  // namespace anchor::io::http_sections_test
