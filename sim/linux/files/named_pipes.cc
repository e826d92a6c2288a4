#include "sim/linux/files/named_pipes.h"

#include <fcntl.h>

#include <cerrno>

#include "sim/linux/supervisor/calls.h"

namespace plumbline::supervisor {
namespace {

// An open for both directions never waits, and lets any other open succeed.
Descriptor open_both_ends(const Descriptor& pipe) {
  return Descriptor(::open(pipe.path().c_str(), O_RDWR | O_CLOEXEC));
}

}  // namespace

void NamedPipes::open(Program& program, Thread& thread, const Call& call, const RealFile& pipe,
                      int flags) {
  const int access = flags & O_ACCMODE;
  const long result = thread.attempt(call);
  if (result >= 0 && (flags & O_PATH) == 0) release(program, pipe.status, access);
  if (result != Tracee::kBlocked) return;
  const Descriptor both = access == O_WRONLY ? open_both_ends(pipe.handle) : Descriptor();
  const auto waiter = std::make_shared<Waiter>(
      Waiter{thread.id, pipe.status, access == O_WRONLY, pipe.reopen(access | O_NONBLOCK)});
  waiters_.push_back(waiter);
  wait_for_files(program, thread, {});
  thread.on_wake = [&program, &thread, call, waiter](WokenBy) {
    program.scheduler.wake({Event::kFiles});  // the end of the waiter is closed after this
    if (!waiter->has_met) return;
    const Descriptor other = open_both_ends(waiter->end);
    thread.attempt_next(call);
  };
}

void NamedPipes::release(Program& program, const struct stat& pipe, int access) {
  program.scheduler.count_progress();
  std::erase_if(waiters_, [](const auto& one) { return one.expired(); });
  for (const std::weak_ptr<Waiter>& one : waiters_) {
    Waiter& waiter = *one.lock();
    if (waiter.pipe.st_dev != pipe.st_dev || waiter.pipe.st_ino != pipe.st_ino ||
        access == (waiter.is_writer ? O_WRONLY : O_RDONLY))
      continue;
    waiter.has_met = true;
    program.watches.wake(program.scheduler, waiter.thread);
  }
}

}  // namespace plumbline::supervisor
