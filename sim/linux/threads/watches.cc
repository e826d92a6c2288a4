#include "sim/linux/threads/watches.h"

#include <unistd.h>

#include <cerrno>
#include <set>
#include <utility>

namespace plumbline::supervisor {

void Watches::add(ThreadId thread, std::shared_ptr<Descriptor> copy, short events) {
  watches_.push_back({thread, std::move(copy), events});
}

void Watches::remove(ThreadId thread) {
  std::erase_if(watches_, [&](const Watch& watch) { return watch.thread == thread; });
}

void Watches::wake(Scheduler& scheduler, ThreadId thread) {
  remove(thread);
  scheduler.wake({Event::kReady, thread});
}

void Watches::wake_ready(Scheduler& scheduler) {
  std::vector<pollfd> files;
  for (const Watch& watch : watches_) files.push_back({watch.copy->get(), watch.events, 0});
  if (files.empty() || TEMP_FAILURE_RETRY(::poll(files.data(), files.size(), 0)) == 0) return;
  std::set<ThreadId> ready;
  for (std::size_t i = 0; i < files.size(); ++i) {
    if (files[i].revents != 0) ready.insert(watches_[i].thread);
  }
  for (const ThreadId thread : ready) wake(scheduler, thread);
}

}  // namespace plumbline::supervisor
