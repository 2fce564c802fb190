#include "server/start/first_start.h"

#include <string>
#include <utility>

#include "io/storage/split_notes.h"
#include "server/start/directory_reading.h"

namespace anchor::server {

FirstStart::FirstStart(ResumeCopy beginning, const PhaseContext& context)
    : Phase(context),
      member_(std::move(beginning.member)),
      inquiry_(start::ForcedStart(beginning.old, start_options(context.options),
                                  OldMemberInquiry::patience_ends(context.options)),
               {.refusal = "the first start of the new cluster in " + context.options.dir +
                           " is refused, and its data is unchanged",
                .despite_tls = "If its cluster is certainly lost, delete " +
                               context.directory.path_of(io::kOldMembersFile)},
               context, [this] { is_permitted_ = true; }) {}

std::optional<Beginning> FirstStart::take_next() {
  if (!is_permitted_) return std::nullopt;
  return std::move(member_);
}

void FirstStart::close(std::function<void()> closed) {
  inquiry_.stop();
  closed();
}

Phase::Status FirstStart::status() const {
  return {.why_not_ready = "asking the old members whether their cluster still works",
          .is_new = false,
          .withholds_rights = member_.opened.recovered.features.access_index != raft::Index()};
}

}  // namespace anchor::server
