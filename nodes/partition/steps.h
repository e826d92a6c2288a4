#pragma once

#include "nodes/partition/writer.h"

namespace plumbline::partition {

// A node's share of a move, a merge or a promotion. The call may be repeated, or come after its
// step has ended.
mkv::Reply answer_step(Yield& yield, Context& context, Writer& writer, const mkv::Call& call,
                       Instant deadline);

}  // namespace plumbline::partition
