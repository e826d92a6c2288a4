#include "sim/linux/machine/memory_gauge.h"

#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <functional>
#include <set>
#include <unordered_set>
#include <utility>
#include <vector>

#include "nodes/base/hash.h"
#include "sim/linux/supervisor/calls.h"

namespace plumbline::supervisor {
namespace {

// Processors differ in the size of signal frames, and so by a few pages of each stack.
constexpr Word kShownStepBytes = 4 << 20;
constexpr Nanos kShownFallsAfter = 10 * kSecond;
// No kernel provides new pages this fast.
constexpr Word kNewBytesPerNanosecondMax = 64;
// The search for used pages would take too long, as in the shadow memory of a sanitizer.
constexpr Word kComparedBytesMax = Word{256} << 30;

Word rounded_up(Word bytes, Word step = kShownStepBytes) {
  return (bytes + step - 1) / step * step;
}

// The C library would use rdtsc, which the supervisor traps.
Nanos read_real_time() {
  timespec time{};
  ::syscall(SYS_clock_gettime, CLOCK_MONOTONIC, &time);
  return time.tv_sec * kSecond + time.tv_nsec;
}

Word number_in(const std::vector<std::string>& stat_fields, std::size_t field) {
  return stat_fields.size() < field ? 0 : std::stoull(stat_fields[field - 1]);
}

// The child of a vfork has the memory of its parent.
bool has_memory_of(const Thread& one, const Thread& other) {
  return one.id == one.process && one.breakpoints == other.breakpoints;
}

std::vector<const Thread*> owners_of_memory(const Program& program) {
  std::vector<const Thread*> owners;
  std::set<const Breakpoints*> memories;
  for (const auto& [id, thread] : program.threads) {
    if (id == thread.process && memories.insert(thread.breakpoints.get()).second)
      owners.push_back(&thread);
  }
  return owners;
}

// The supervisor has the fault if it writes to a new page of the process.
Word faults_for(const Program& program, const Thread& process) {
  rusage own{};
  ::getrusage(RUSAGE_SELF, &own);
  Word faults = own.ru_minflt + own.ru_majflt;
  for (const auto& [id, thread] : program.threads) {
    if (!has_memory_of(thread, process)) continue;
    const std::vector<std::string> fields = stat_fields_of(thread.tid());
    faults += number_in(fields, 10) + number_in(fields, 12);
  }
  return faults;
}

// The private pages of files do not count, because breakpoints add to them.
Word own_bytes_of(const Mapping& mapping) { return mapping.has_file() ? 0 : mapping.own_bytes; }

}  // namespace

Word MemoryGauge::measure(const Program& program, const Thread& process) {
  Sample& sample = samples_[process.id];
  sample.real = process.tid();
  sample.faults = faults_for(program, process);
  sample.bytes = 0;
  for (const ProcessMemory memory(process.tid()); const Mapping& mapping : memory.mappings())
    sample.bytes += own_bytes_of(mapping);
  return sample.bytes;
}

Word MemoryGauge::upper_bound(const Program& program, const Thread& process) {
  const Sample& sample = samples_[process.id];
  if (sample.real != process.tid()) return measure(program, process);
  return sample.bytes + (faults_for(program, process) - sample.faults) * kPageBytes;
}

Word MemoryGauge::sum(const Program& program, bool is_exact) {
  Word all = 0;
  for (const Thread* const process : owners_of_memory(program)) {
    const Word bytes = is_exact ? measure(program, *process) : upper_bound(program, *process);
    all += bytes - std::min(bytes, samples_.at(process->id).shared.value_or(0));
  }
  return all;
}

// Which pages the kernel shares differs in a fork of the world. So equal pages at one address count
// as shared. A page of zeros may also be one that was only read, so those have only a number.
void MemoryGauge::compare_pages(const Program& program) {
  std::unordered_set<std::uint64_t> seen;
  Word zeros_before = 0;
  for (const Thread* const process : owners_of_memory(program)) {
    const ProcessMemory memory(process->tid());
    Word shared = 0, zeros = 0;
    for (const Mapping& mapping : memory.mappings()) {
      zeros += own_bytes_of(mapping);
      if (own_bytes_of(mapping) == 0 || mapping.end - mapping.start > kComparedBytesMax) continue;
      for (const Word address : memory.used_pages(mapping.start, mapping.end)) {
        const std::string page = memory.read_page(address);
        if (page.empty()) continue;
        zeros -= kPageBytes;
        if (!seen.insert(combine(std::hash<std::string>()(page), address)).second)
          shared += kPageBytes;
      }
    }
    samples_.at(process->id).shared = shared + std::min(zeros, zeros_before);
    zeros_before = std::max(zeros_before, zeros);
  }
}

Word MemoryGauge::resident(const Program& program, ThreadId process) {
  const Thread& first = program.threads.at(process);
  Sample& sample = samples_[process];
  const Word mapped = number_in(stat_fields_of(first.tid()), 23);
  const Nanos now = program.scheduler.now();
  if (mapped < std::exchange(sample.mapped, mapped) || now >= sample.shown_at + kShownFallsAfter) {
    sample.shown = 0;
    sample.shown_at = now;
  }
  if (sample.shown == 0 || upper_bound(program, first) > sample.shown)
    sample.shown = std::max(sample.shown, rounded_up(measure(program, first)));
  return sample.shown;
}

Word MemoryGauge::total(const Program& program) {
  return rounded_up(sum(program, /*is_exact=*/true));
}

void MemoryGauge::check(const Program& program, Word limit) {
  const Nanos now = read_real_time();
  if (now < safe_until_) return;
  Word bytes = sum(program, /*is_exact=*/false);
  if (bytes > limit) bytes = sum(program, /*is_exact=*/true);
  if (bytes > limit && owners_of_memory(program).size() > 1) {
    program.children.do_aside([&] { compare_pages(program); });
    bytes = sum(program, /*is_exact=*/true);
  }
  if (bytes > limit) throw OutOfMemory{std::min(rounded_up(bytes, 1 << 20), 2 * limit)};
  safe_until_ = now + static_cast<Nanos>((limit - bytes) / kNewBytesPerNanosecondMax);
}

void MemoryGauge::check_runaway(const Program& program, ThreadId process, Word limit) {
  const Thread& first = program.threads.at(process);
  if (upper_bound(program, first) > 2 * limit && measure(program, first) > 2 * limit)
    throw OutOfMemory{2 * limit};
}

void MemoryGauge::note_change(const Program& program, const Thread& process) {
  safe_until_ = 0;
  const bool was_compared = samples_[process.id].shared.has_value();
  samples_.erase(process.id);
  for (auto& [id, sample] : samples_) {
    if (was_compared) sample.shared.reset();
    if (has_memory_of(program.threads.at(id), process)) sample.real = 0;
  }
}

}  // namespace plumbline::supervisor
