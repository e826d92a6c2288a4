#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "nodes/base/result.h"
#include "nodes/base/time.h"

namespace plumbline::harness {

struct ClockPage;

// The bytes of the library in scenarios/processes/preload.
std::string_view wrong_clock_library();

// Sets the clocks of the processes that have its environment. Errors: kIo.
class HostClock {
 public:
  // The paths of its files begin with `prefix`.
  static Result<std::unique_ptr<HostClock>> open(const std::string& prefix);
  ~HostClock();
  HostClock(const HostClock&) = delete;
  HostClock& operator=(const HostClock&) = delete;

  std::vector<std::string> environment() const;
  // Whether a process has read this clock since forget_reads(). One that bypasses libc never does.
  bool was_read() const;
  bool was_read_by(int process) const;  // by its id on the host
  void forget_reads();

  void set_drift(std::int64_t ppm);
  void step(Duration by);
  void freeze(bool is_frozen);

 private:
  HostClock(std::string prefix, ClockPage* page) : prefix_(std::move(prefix)), page_(page) {}

  const std::string prefix_;
  ClockPage* const page_;
};

}  // namespace plumbline::harness
