#include "real/plumbd/line_queue.h"

#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <string_view>
#include <utility>

#include "real/meters/meters.h"

namespace plumbline::process {
namespace {

constexpr std::size_t kQueuedBytesMax = std::size_t{1} << 20;
constexpr std::chrono::milliseconds kLinePatience(50);
constexpr std::chrono::seconds kFlushPatience(1);

bool await_writable(int descriptor, int timeout_ms) {
  pollfd wanted{.fd = descriptor, .events = POLLOUT, .revents = 0};
  return ::poll(&wanted, 1, timeout_ms) == 1;
}

bool write_text(int descriptor, std::string_view text) {
  while (!text.empty()) {
    const ssize_t size = ::write(descriptor, text.data(), text.size());
    if (size > 0) {
      text.remove_prefix(static_cast<std::size_t>(size));
    } else if (size < 0 && (errno == EAGAIN || errno == EINTR)) {
      await_writable(descriptor, -1);
    } else {
      return false;
    }
  }
  return true;
}

}  // namespace

bool is_writable(int descriptor) { return await_writable(descriptor, 0); }

void LineQueue::push(std::string line) {
  Lock lock(mutex_);
  const bool flows = is_idle() && is_writable(descriptor_);
  bytes_ += line.size();
  lines_.push_back(std::move(line));
  shorten_to(kQueuedBytesMax);
  if (!has_thread_ && !is_writing_) has_thread_ = start_thread();
  changed_.notify_all();
  if (!flows) return;
  if (!has_thread_) return write_lines(lock);
  // While the log flows, a line is written before its caller goes on, so that no crash loses it.
  changed_.wait_for(lock, kLinePatience, [this] { return is_idle(); });
}

void LineQueue::flush() {
  Lock lock(mutex_);
  if (changed_.wait_for(lock, kFlushPatience, [this] { return is_idle(); })) return;
  shorten_to(0);
  changed_.wait_for(lock, kFlushPatience, [this] { return is_idle(); });
}

// The thread blocks all signals, because the main thread decides when they arrive.
bool LineQueue::start_thread() {
  const auto run = [](void* self) -> void* {
    LineQueue& queue = *static_cast<LineQueue*>(self);
    for (Lock lock(queue.mutex_);; queue.changed_.wait(lock)) queue.write_lines(lock);
  };
  sigset_t all;
  sigset_t before;
  ::sigfillset(&all);
  ::pthread_sigmask(SIG_SETMASK, &all, &before);
  pthread_t thread{};
  const bool has_started = ::pthread_create(&thread, nullptr, run, this) == 0;
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  if (has_started) ::pthread_detach(thread);
  return has_started;
}

void LineQueue::write_lines(Lock& lock) {
  is_writing_ = true;
  while (!lines_.empty()) {
    const std::uint64_t gap = std::exchange(gap_, 0);
    const std::string text = (gap == 0 ? std::string() : describe_gap_(gap)) + pop();
    lock.unlock();
    const bool is_written = write_text(descriptor_, text);
    lock.lock();
    if (is_written) continue;
    gap_ += gap + 1;
    real::count_dropped_log_line();
  }
  is_writing_ = false;
  changed_.notify_all();
}

std::string LineQueue::pop() {
  std::string line = std::move(lines_.front());
  lines_.pop_front();
  bytes_ -= line.size();
  return line;
}

void LineQueue::shorten_to(std::size_t bytes) {
  while (bytes_ > bytes && lines_.size() > 1) {
    pop();
    ++gap_;
    real::count_dropped_log_line();
  }
}

}  // namespace plumbline::process
