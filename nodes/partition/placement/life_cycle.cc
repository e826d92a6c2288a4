#include "nodes/partition/placement/life_cycle.h"

namespace plumbline::placement {
namespace {

bool may_follow(mkv::State state, mkv::State next) {
  switch (state) {
    case mkv::INIT: return next != mkv::RETIRED;
    case mkv::CATCHING_UP:
    case mkv::PRIMARY: return next == mkv::FOLLOWER || next == mkv::PROXY;
    // A new leader may replace the entry that has made it a voter.
    case mkv::FOLLOWER:
      return next == mkv::PRIMARY || next == mkv::CATCHING_UP || next == mkv::PROXY;
    case mkv::PROXY: return next == mkv::RETIRED;
    default: return false;
  }
}

}  // namespace

Status change_state(mkv::State& state, mkv::State next) {
  if (state != next && !may_follow(state, next)) {
    return Error{Errc::kInvalid, "a replica cannot go from " + mkv::State_Name(state) + " to " +
                                     mkv::State_Name(next)};
  }
  state = next;
  return {};
}

}  // namespace plumbline::placement
