// The functions that copy, move and destroy each LargeVariant of the core.
#include "core/base/large_variant_members.h"
#include "core/replica/replica_io.h"

namespace anchor {

template class OutOfLine<kv::ChangeAccess::Change::Variant>;
template class OutOfLine<kv::CommandBody::Variant>;
template class OutOfLine<kv::CommandResult::Variant>;
template class OutOfLine<kv::Operation::Variant>;
template class OutOfLine<kv::OperationResult::Variant>;

template class OutOfLine<raft::AdminAnswer::Variant>;
template class OutOfLine<raft::AdminRequest::Variant>;
template class OutOfLine<raft::Event::Variant>;
template class OutOfLine<raft::MessageBody::Variant>;
template class OutOfLine<raft::Proposal::Variant>;

template class OutOfLine<Input::Variant>;
template class OutOfLine<Outcome::Variant>;
template class OutOfLine<RequestBody::Variant>;

}  // namespace anchor
