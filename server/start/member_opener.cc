#include "server/start/member_opener.h"

#include <memory>

#include "server/process/system.h"
#include "server/start/start_errors.h"

namespace anchor::server {

void MemberOpener::open(std::function<Result<io::OpenedLogStore>()> work,
                        std::function<void(io::OpenedLogStore&)> opened) {
  auto result = std::make_shared<Result<io::OpenedLogStore>>(failure(""));
  lane_.run([result, work = std::move(work)] { *result = work(); },
            [this, result, opened = std::move(opened)] {
              if (!*result) exit_with(log_, kExitStorage, with_advice(result->error()));
              opened_ = std::move(**result);
              opened(*opened_);
            });
}

}  // namespace anchor::server
