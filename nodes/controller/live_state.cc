#include "nodes/controller/live_state.h"

#include <utility>

namespace plumbline::controller {

void LiveState::advance(const namespaces::Summary& summary) {
  summary_ = summary;
  if (advanced_) std::exchange(advanced_, nullptr)->set();
}

void LiveState::begin(const namespaces::Summary& summary) {
  advance(summary);
  for (namespaces::Follower* const follower : followers_) follower->begin(summary);
}

void LiveState::follow(const namespaces::Changes& changes) {
  advance(changes.summary);
  for (const namespaces::Commit& commit : changes.commits) {
    for (const namespaces::Write& write : commit.writes) {
      writes.count(commit.space, write.key);
      if (!write.value) last_delete_ = commit.revision;
    }
  }
  for (namespaces::Follower* const follower : followers_) follower->follow(changes);
}

void LiveState::wait_for(Yield& yield, Revision revision) {
  while (summary_.revision < revision) {
    if (!advanced_) advanced_ = std::make_shared<fiber::Event>();
    const std::shared_ptr<fiber::Event> advanced = advanced_;
    advanced->wait(yield);
  }
}

}  // namespace plumbline::controller
