#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <tuple>

#include "nodes/base/assert.h"
#include "sim/linux/protocol/lines.h"
#include "sim/linux/threads/clock_page.h"

namespace plumbline::supervisor {

static_assert(sizeof(ClockValues) <= kPageBytes);

ClockPage::ClockPage() : file_(::memfd_create("clock", MFD_CLOEXEC)) {
  write_all(file_, std::string(kPageBytes, '\0') + vdso_image());
  void* const page = ::mmap(nullptr, kPageBytes, PROT_READ | PROT_WRITE, MAP_SHARED, file_, 0);
  if (page != MAP_FAILED) values_ = static_cast<ClockValues*>(page);
}

ClockPage::~ClockPage() {
  if (values_ != nullptr) ::munmap(values_, kPageBytes);
  ::close(file_);
}

void ClockPage::follow_fork() {
  if (values_ != nullptr)
    std::ignore =
        ::mmap(values_, kPageBytes, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED, file_, 0);
}

std::string ClockPage::path() const { return fmt::format("/proc/{}/fd/{}", ::getpid(), file_); }

Word ClockPage::map_into(Tracee& thread, Word path) {
  // If one call fails, the later ones fail too.
  const Word file = thread.inject({SYS_open, {path, O_RDWR}});
  const Word values =
      thread.inject({SYS_mmap, {0, 2 * kPageBytes, PROT_READ | PROT_WRITE, MAP_SHARED, file}});
  thread.inject({SYS_close, {file}});
  const Word library = values + kPageBytes;
  return thread.inject({SYS_mprotect, {library, kPageBytes, PROT_READ | PROT_EXEC}}) == 0 ? library
                                                                                          : 0;
}

void ClockPage::publish(const Scheduler& scheduler, Nanos wall_offset) {
  if (values_ == nullptr) return;
  *values_ = {scheduler.last_reading(),
              scheduler.clock_tick(),
              scheduler.reads_left(),
              wall_offset,
              kUptimeAtStart,
              kWallClocks,
              kWallClocks | kSteadyClocks,
              0,
              values_->processor};
}

void ClockPage::publish_processor(unsigned processor) {
  if (values_ != nullptr) values_->processor = processor;
}

void ClockPage::note_read(int clock) {
  PLUMB_ASSERT(clock >= 0 && clock < 64, std::to_string(clock));
  read_clocks_ |= Word{1} << clock;
}

void ClockPage::count_reads(Scheduler& scheduler) {
  if (values_ == nullptr) return;
  read_clocks_ |= values_->read_clocks;
  while (scheduler.reads_left() > std::max(values_->reads_left, 0L)) scheduler.read_clock();
}

}  // namespace plumbline::supervisor
