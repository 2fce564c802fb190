#include "io/serving/http_part_release.h"

#include <memory>
#include <utility>

#include "core/base/assert.h"

namespace anchor::io {
namespace {

struct ReleasedParts {
  uv_loop_t* loop = nullptr;
  HttpParts parts{};
  std::size_t made_bytes = 0;
  bool ended = false;
  uv_work_t request{};
};

struct ReleaseOnWorker {
  void operator()(ReleasedParts* released) const {
    if (released->ended && released->made_bytes <= kPartBytes) {
      delete released;
      return;
    }
    released->request.data = released;
    const int queued = uv_queue_work(
        released->loop, &released->request,
        [](uv_work_t* request) { static_cast<ReleasedParts*>(request->data)->parts = nullptr; },
        [](uv_work_t* request, int) { delete static_cast<ReleasedParts*>(request->data); });
    ANCHOR_ASSERT(queued == 0);
  }
};

}  // namespace

HttpParts released_on_worker(uv_loop_t* loop, HttpParts parts) {
  std::unique_ptr<ReleasedParts, ReleaseOnWorker> owned(new ReleasedParts{loop, std::move(parts)});
  return [released = std::move(owned)] {
    std::optional<std::string> part = released->parts();
    released->ended = !part;
    if (part) released->made_bytes += part->size();
    return part;
  };
}

}  // namespace anchor::io
