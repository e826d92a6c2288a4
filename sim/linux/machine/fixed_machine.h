#pragma once

#include <sys/resource.h>

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

// The machine that each supervised program sees, as values without I/O.
namespace plumbline::supervisor {

// They are the cores of one socket. Still, only one thread runs at a time.
inline constexpr unsigned kProcessors = 4;

// The processors on which a thread may run. Invariant: there is at least one.
struct Affinity {
  static constexpr std::uint8_t kAll = (1 << kProcessors) - 1;

  // Threads are spread by their ids, and move only when the mask changes.
  unsigned processor_of(unsigned thread) const;
  // As the kernel prints it, such as "0,2-3".
  std::string list() const;

  std::uint8_t mask = kAll;
};

struct CpuidResult {
  std::uint32_t eax = 0, ebx = 0, ecx = 0, edx = 0;
};

// The processor has the features of x86-64-v3, AES and XSAVEC. It has none that the real one lacks,
// because the program's instructions run there.
class FixedProcessor {
 public:
  // `flags` is that line of the real /proc/cpuinfo.
  explicit FixedProcessor(const std::string& flags);

  const std::vector<std::string>& missing_features() const { return missing_; }
  // `processor` is the number of the one that runs the instruction.
  CpuidResult cpuid(std::uint32_t leaf, std::uint32_t subleaf, unsigned processor) const;
  // What xgetbv returns.
  std::uint32_t saved_registers() const;
  std::string cpuinfo() const;

 private:
  std::map<std::uint32_t, CpuidResult> features_;  // by leaf
  std::string flags_;
  std::vector<std::string> missing_;
};

// The kernel makes signal frames for the real processor. This is enough for one with AMX.
inline constexpr std::uint64_t kSignalStackMin = 11'952;
inline constexpr int kAtSignalStackMin = 51;  // AT_MINSIGSTKSZ, which old headers lack

// The last version without io_uring and pidfd. Most later calls fail with ENOSYS.
inline constexpr const char* kKernelRelease = "5.0.0";
inline constexpr const char* kKernelVersion = "#1 SMP Plumbline";
// The files of /proc and /sys whose text never changes, by their paths.
const std::map<std::string, std::string>& fixed_kernel_files();

using Limits = std::array<rlimit, RLIMIT_NLIMITS>;
// Those of a first process.
Limits fixed_limits();
// The kernel enforces these. A program can only set and read the others, because the kernel would
// count all that the user runs.
inline constexpr int kEnforcedLimits[] = {RLIMIT_FSIZE, RLIMIT_DATA, RLIMIT_STACK, RLIMIT_NOFILE,
                                          RLIMIT_AS};

}  // namespace plumbline::supervisor
