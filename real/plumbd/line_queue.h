#pragma once

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <mutex>
#include <string>

namespace plumbline::process {

// Whether a short write would return at once. A signal handler may call it.
bool is_writable(int descriptor);

// Writes lines on a thread of its own, so that a blocked descriptor blocks no caller. O_NONBLOCK
// would not help with files, and would also change the descriptor for other processes.
class LineQueue {
 public:
  // Returns the line that stands in place of `count` dropped ones.
  using DescribeGap = std::string (*)(std::uint64_t count);

  LineQueue(int descriptor, DescribeGap describe_gap)
      : descriptor_(descriptor), describe_gap_(describe_gap) {}
  ~LineQueue() = delete;  // its thread may be blocked until the process ends

  // Beyond 1 MiB the oldest lines are dropped, because the last one has the reason of an exit.
  void push(std::string line);
  // Waits for at most 2 s. After half of that, it drops all lines but the last.
  void flush();

 private:
  using Lock = std::unique_lock<std::mutex>;

  bool start_thread();
  // The others REQUIRE the lock.
  bool is_idle() const { return lines_.empty() && !is_writing_; }
  void write_lines(Lock& lock);
  std::string pop();
  void shorten_to(std::size_t bytes);

  const int descriptor_;
  const DescribeGap describe_gap_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<std::string> lines_;
  std::size_t bytes_ = 0;
  std::uint64_t gap_ = 0;  // lines that were dropped before the first of lines_
  bool is_writing_ = false;
  bool has_thread_ = false;
};

}  // namespace plumbline::process
