#include "scenarios/programs/supervisor/traced/watches.h"

#include <unistd.h>

#include <cerrno>
#include <set>

namespace plumbline::programs::supervisor {

Watches::~Watches() {
  for (const pollfd& copy : copies_) ::close(copy.fd);
}

void Watches::add(ThreadId thread, pollfd copy) {
  copies_.push_back(copy);
  threads_.push_back(thread);
}

void Watches::remove(ThreadId thread) {
  for (auto i = std::ssize(threads_) - 1; i >= 0; --i) {
    if (threads_[i] != thread) continue;
    ::close(copies_[i].fd);
    copies_.erase(copies_.begin() + i);
    threads_.erase(threads_.begin() + i);
  }
}

void Watches::wake(Scheduler& scheduler, ThreadId thread) {
  remove(thread);
  scheduler.wake({Event::kReady, thread});
}

void Watches::wake_ready(Scheduler& scheduler) {
  if (copies_.empty() || TEMP_FAILURE_RETRY(::poll(copies_.data(), copies_.size(), 0)) == 0) return;
  std::set<ThreadId> ready;
  for (std::size_t i = 0; i < copies_.size(); ++i) {
    if (copies_[i].revents != 0) ready.insert(threads_[i]);
  }
  for (const ThreadId thread : ready) wake(scheduler, thread);
}

}  // namespace plumbline::programs::supervisor
