#pragma once

#include <set>

#include "nodes/partition/directory.h"

namespace plumbline::partition {

// Begins and ends this node's replicas as the registry says. A replica that was removed may never
// learn of that from its own group.
class Keeper {
 public:
  Keeper(Context& context, Directory& directory) : context_(context), directory_(directory) {}

  void run(Yield& yield);
  void note_registry_changed();
  // The group has started, or has another leader or configuration.
  void note_changed(const replica::Group& group);
  bool may_join(GroupId group, ReplicaId self) const;

 private:
  void begin_first_group();
  void examine(GroupId id);

  Context& context_;
  Directory& directory_;
  fiber::Event due_;
  bool all_are_due_ = true;
  std::set<GroupId> to_examine_;
};

}  // namespace plumbline::partition
