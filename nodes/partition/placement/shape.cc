#include "nodes/partition/placement/shape.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "nodes/partition/placement/policy.h"

namespace plumbline::placement {

bool is_serving(const mkv::Shape& shape) { return shape.id() != 0 && shape.frozen_for() == 0; }

bool is_unlogged(const mkv::Shape& shape) {
  return shape.id() != 0 && !guarantee_of(shape.policy()).replicated;
}

bool are_alike(const mkv::Shape& one, const mkv::Shape& other) {
  return one.policy() == other.policy() && std::equal(one.stages().begin(), one.stages().end(),
                                                      other.stages().begin(), other.stages().end());
}

bool reshape(mkv::Shape& shape, mkv::Command::Kind kind, const mkv::Step& step) {
  // A group takes each step once, so a late or repeated command has no effect. Only THAW may follow
  // a command of the same step, its FREEZE.
  const bool thaws = kind == mkv::Command::THAW && step.number() == shape.version();
  if (step.number() <= shape.version() && !thaws) return false;
  switch (kind) {
    case mkv::Command::SPLIT: shape.set_end(step.others(0).start()); break;
    case mkv::Command::FREEZE: shape.set_frozen_for(step.shape().group()); break;
    case mkv::Command::THAW: shape.set_frozen_for(0); break;
    case mkv::Command::ABSORB: shape.set_end(step.others(0).end()); break;
    case mkv::Command::OPEN: shape = step.others(0); break;
    case mkv::Command::CLOSE: shape.set_id(0); break;
    default: break;
  }
  // This is all that REFUSE does, and it shuts out the ABSORB of the same step. In the same way, a
  // THAW shuts out a FREEZE that arrives after it.
  shape.set_version(step.number());
  return true;
}

std::vector<mkv::Shape> children_of(const mkv::Step& split) {
  std::vector<mkv::Shape> children;
  for (const mkv::Shape& own : split.others()) {
    if (!children.empty()) children.back().set_end(own.start());
    mkv::Shape& child = children.emplace_back(split.shape());
    child.MergeFrom(own);
    child.set_version(split.number());
  }
  return children;
}

mkv::Reply answer_merge(const mkv::Call& call, const mkv::Shape* target, const mkv::Shape* source) {
  const mkv::Step& step = call.command().step();
  if (target == nullptr) return make_reply(mkv::Reply::ELSEWHERE);
  const std::uint64_t needed =
      call.kind() == mkv::Call::IS_FROZEN ? step.number() : step.others(0).version();
  const bool has_source = source != nullptr && source->version() >= needed;
  const bool has_both = has_source && target->version() >= step.shape().version();
  mkv::Reply reply = make_reply(has_both ? mkv::Reply::DONE : mkv::Reply::ELSEWHERE);
  *reply.mutable_shape() = *target;
  return reply;
}

bool awaits_merge(const mkv::Shape& source, const mkv::Shape* target) {
  return target != nullptr && target->version() < source.version();
}

mkv::Reply make_reply(mkv::Reply::Fate fate, std::string detail) {
  mkv::Reply reply;
  reply.set_fate(fate);
  if (!detail.empty()) reply.set_detail(std::move(detail));
  return reply;
}

mkv::Reply make_reply(mkv::Status status) {
  mkv::Reply reply = make_reply(mkv::Reply::DONE);
  reply.mutable_response()->set_status(status);
  return reply;
}

}  // namespace plumbline::placement
