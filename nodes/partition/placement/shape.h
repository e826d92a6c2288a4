#pragma once

#include <string>
#include <vector>

#include "network/partition/command.pb.h"
#include "nodes/partition/placement/range.h"

namespace plumbline::placement {

// Clients may read and write its keys.
bool is_serving(const mkv::Shape& shape);
// Writes of clients do not go through the log.
bool is_unlogged(const mkv::Shape& shape);
// They have the same policy and stages.
bool are_alike(const mkv::Shape& one, const mkv::Shape& other);

// Applies a command that carries out a step. Returns false if it is late or repeated: of ABSORB and
// REFUSE only the first counts, and no FREEZE counts after its THAW.
bool reshape(mkv::Shape& shape, mkv::Command::Kind kind, const mkv::Step& step);
std::vector<mkv::Shape> children_of(const mkv::Step& split);

// A node's answer to IS_READY or IS_FROZEN, from its replicas of both groups. Null: it has none.
mkv::Reply answer_merge(const mkv::Call& call, const mkv::Shape* target, const mkv::Shape* source);
// Whether a node must keep its replica of `source`, because its replica of the target has yet to
// apply the merge. Null: it has no replica of the target.
bool awaits_merge(const mkv::Shape& source, const mkv::Shape* target);

mkv::Reply make_reply(mkv::Reply::Fate fate, std::string detail = {});
// Done, with this status for the client.
mkv::Reply make_reply(mkv::Status status);

}  // namespace plumbline::placement
