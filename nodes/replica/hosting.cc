#include "nodes/replica/hosting.h"

#include <string>
#include <utility>

namespace plumbline::replica {

Hosting::Hosting(World& world, NodeLog& log, GroupHost& host, const ReplicaOptions& options)
    : world(world),
      log(log),
      host(host),
      options(options),
      deadlines(world,
                [this](GroupId id) {
                  if (HostedGroup* const group = find(id)) group->on_deadline();
                }),
      neighbours(world, options.raft,
                 [this](NodeId node) {
                   for (const auto& [id, group] : running) group->neighbour_changed(node);
                 }),
      wake_ups(*this),
      saver(*this) {
  neighbours.report_space_of(log);
}

HostedGroup* Hosting::find(GroupId id) const {
  const auto found = running.find(id);
  return found == running.end() ? nullptr : found->second.get();
}

void Hosting::report_change(GroupId id) {
  if (changed.empty()) {
    world.tasks.call_at(world.clock.now(), [this] {
      for (const GroupId one : std::exchange(changed, {})) {
        if (HostedGroup* const group = find(one)) host.changed(*group);
      }
    });
  }
  changed.insert(id);
}

Status Hosting::remove_files(Yield& yield, GroupId id) const {
  const std::string directory = Group::snapshot_directory(id);
  const auto names = world.disk.list(yield, directory);
  if (!names) return names.error().code == Errc::kNotFound ? Status() : Status(names.error());
  for (const std::string& name : *names) {
    if (Status removed = world.disk.remove(yield, directory + "/" + name); !removed) return removed;
  }
  Status done = world.disk.sync_directory(yield, directory);
  if (done) done = world.disk.remove(yield, directory);
  return done ? world.disk.sync_directory(yield, "") : done;
}

}  // namespace plumbline::replica
