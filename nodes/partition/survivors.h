#pragma once

#include <vector>

#include "nodes/partition/router.h"

namespace plumbline::partition {

// Lets a group go on whose majority is lost for good. Its survivor with the newest log drops the
// lost replicas from the configuration. The group keeps its log, so an unfinished step goes on too.
class Survivors {
 public:
  Survivors(Context& context, Router& router) : context_(context), router_(router) {}

  // Does that if this node has that survivor, and no acknowledged write can be lost.
  void continue_without_loss(Yield& yield, GroupId group);
  // The call CONTINUE: an operator accepts the loss. DONE without a position means that nothing
  // was done, because replicas that do not answer may still exist.
  mkv::Reply continue_with_loss(Yield& yield, GroupId group, Instant deadline);
  // The call STANDING.
  mkv::Reply answer_survey(const mkv::Call& call) const;

 private:
  // Of this node's replica; empty if it has none.
  mkv::Standing standing_in(GroupId group) const;
  raft::Voters lost_voters(GroupId group) const;
  mkv::Reply drop_lost(Yield& yield, GroupId group, bool accepts_loss);

  Context& context_;
  Router& router_;
};

// A call of the kind STANDING for each node that may still have a replica of the group.
std::vector<mkv::Call> survey_of(const Context& context, GroupId group);

}  // namespace plumbline::partition
