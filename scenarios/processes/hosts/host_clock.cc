#include "scenarios/processes/hosts/host_clock.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <chrono>
#include <fstream>

#include "scenarios/processes/launch/namespaces.h"
#include "scenarios/processes/preload/clock_page.h"

namespace plumbline::harness {
namespace {

template <class MachineClock>
std::int64_t read_ns() {
  return std::chrono::nanoseconds(MachineClock::now().time_since_epoch()).count();
}

}  // namespace

// A server may run as any user.
Result<std::unique_ptr<HostClock>> HostClock::open(const std::string& prefix) {
  const std::string library = prefix + ".so";
  if (!(std::ofstream(library) << wrong_clock_library()).flush() ||
      ::chmod(library.c_str(), 0755) != 0)
    return system_failure("cannot write " + library);
  const Descriptor file(::open(prefix.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0));
  if (::fchmod(file.get(), 0666) != 0 || ::ftruncate(file.get(), sizeof(ClockPage)) != 0)
    return system_failure("cannot write " + prefix);
  void* const mapped =
      ::mmap(nullptr, sizeof(ClockPage), PROT_READ | PROT_WRITE, MAP_SHARED, file.get(), 0);
  if (mapped == MAP_FAILED) return system_failure("cannot map " + prefix);
  return std::unique_ptr<HostClock>(new HostClock(prefix, new (mapped) ClockPage()));
}

HostClock::~HostClock() { ::munmap(page_, sizeof(ClockPage)); }

std::vector<std::string> HostClock::environment() const {
  return {"LD_PRELOAD=" + prefix_ + ".so", kClockPageVariable + ("=" + prefix_)};
}

bool HostClock::was_read() const { return page_->was_read; }
bool HostClock::was_read_by(int process) const { return page_->place_of(process) == process; }

void HostClock::forget_reads() {
  page_->was_read = false;
  for (std::atomic<int>& reader : page_->readers) reader = 0;
}

void HostClock::set_drift(std::int64_t ppm) {
  ++page_->version;
  const std::int64_t now = read_ns<std::chrono::steady_clock>();
  page_->drifted = page_->drift_at(now);
  page_->since = now;
  page_->drift_ppm = ppm;
  ++page_->version;
}

void HostClock::step(Duration by) { page_->stepped += by.ns; }

// The clock continues from where it stood.
void HostClock::freeze(bool is_frozen) {
  ++page_->version;
  const std::int64_t running =
      read_ns<std::chrono::system_clock>() + page_->drift_at(read_ns<std::chrono::steady_clock>());
  if (page_->frozen_at != 0) page_->stepped += page_->frozen_at - running;
  page_->frozen_at = is_frozen ? running : 0;
  ++page_->version;
}

}  // namespace plumbline::harness
