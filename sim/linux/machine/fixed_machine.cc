#include "sim/linux/machine/fixed_machine.h"

#include <fmt/format.h>

#include <bit>
#include <set>
#include <sstream>
#include <string_view>
#include <utility>

#include "sim/linux/inputs/variables.h"

namespace plumbline::supervisor {
namespace {

constexpr std::uint32_t kExtended = 0x8000'0000;
constexpr std::uint32_t kTopologyLeaf = 0xb;
constexpr std::uint32_t kXsaveLeaf = 0xd;
constexpr std::uint32_t kHasXsave = 1 << 26;
constexpr std::uint32_t kHasAvx = 1 << 28;
constexpr std::uint32_t kHasSeveralCores = 1 << 28;                   // "ht"
constexpr std::uint32_t kCoreBits = std::bit_width(kProcessors - 1);  // of an APIC id

// Each feature is its name in /proc/cpuinfo and its bit. Those of the leaf for XSAVE are in its
// subleaf 1.
constexpr struct {
  std::uint32_t leaf;
  std::uint32_t CpuidResult::* word;
  const char* features;
} kFeatureWords[] = {
    {1, &CpuidResult::edx, "fpu 0 tsc 4 cx8 8 cmov 15 clflush 19 mmx 23 fxsr 24 sse 25 sse2 26"},
    {1, &CpuidResult::ecx,
     "pni 0 pclmulqdq 1 ssse3 9 fma 12 cx16 13 sse4_1 19 sse4_2 20 movbe 22 popcnt 23 aes 25 "
     "xsave 26 avx 28 f16c 29"},
    {7, &CpuidResult::ebx, "bmi1 3 avx2 5 bmi2 8"},
    {kXsaveLeaf, &CpuidResult::eax, "xsavec 1"},
    {kExtended + 1, &CpuidResult::edx, "syscall 11 nx 20 lm 29"},
    {kExtended + 1, &CpuidResult::ecx, "lahf_lm 0 abm 5"}};

// glibc starts only with a vendor that it knows. For Intel, it runs cpuid hundreds of times to find
// the sizes of the caches.
constexpr std::string_view kVendor = "AuthenticAMD";
constexpr std::string_view kModelName = "Plumbline x86-64-v3";
constexpr std::uint32_t kSignature = 0x0080'0f10;  // family 23, model 1

std::uint32_t four_letters(std::string_view text, std::size_t from) {
  std::array<char, 4> letters{};
  if (from < text.size()) text.copy(letters.data(), letters.size(), from);
  return std::bit_cast<std::uint32_t>(letters);
}

// The instruction xsave stores the registers of the real processor, and glibc uses it when it binds
// a function. So the sizes and offsets leave room for MPX, AVX-512 and AMX.
CpuidResult xsave_area(std::uint32_t component) {
  switch (component) {
    case 0: return {0, 11'008, 11'008};
    case 1: return {0, 11'008};
    case 2: return {256, 576};
    case 3: return {64, 960};
    case 5: return {64, 1'088};
    case 6: return {512, 1'152};
    case 7: return {1'024, 1'664};
    default: return {};
  }
}

// A core has one thread, and the socket has all cores. A processor's APIC id is its number.
CpuidResult topology_level(std::uint32_t level, unsigned processor) {
  switch (level) {
    case 0: return {0, 1, 0x100, processor};
    case 1: return {kCoreBits, kProcessors, 0x201, processor};
    default: return {0, 0, level & 0xff, processor};
  }
}

// The caches have 32 KiB, 512 KiB and 8 MiB, with lines of 64 bytes.
CpuidResult leaf_without_features(std::uint32_t leaf, std::uint32_t subleaf, unsigned processor) {
  const auto vendor = [](std::uint32_t last_leaf) -> CpuidResult {
    return {last_leaf, four_letters(kVendor, 0), four_letters(kVendor, 8),
            four_letters(kVendor, 4)};
  };
  const auto name = [&](std::size_t at) {
    return four_letters(kModelName, std::size_t{16} * (leaf - kExtended - 2) + at);
  };
  switch (leaf) {
    case 0: return vendor(kXsaveLeaf);
    case 1: return {kSignature, processor << 24 | kProcessors << 16 | 0x0800, 0, kHasSeveralCores};
    case kTopologyLeaf: return topology_level(subleaf, processor);
    case kXsaveLeaf: return xsave_area(subleaf);
    case kExtended: return vendor(kExtended + 8);
    case kExtended + 1: return {kSignature};
    case kExtended + 2:
    case kExtended + 3:
    case kExtended + 4: return {name(0), name(4), name(8), name(12)};
    case kExtended + 5: return {0, 0, 0x2008'0140, 0x2008'0140};
    case kExtended + 6: return {0, 0, 0x0200'6140, 0x0040'8140};
    case kExtended + 8:
      return {0x3030, 0, kCoreBits << 12 | (kProcessors - 1)};  // 48-bit addresses
    default: return {};
  }
}

std::map<std::string, std::string> with_processors(std::map<std::string, std::string> files) {
  const std::string top = "/sys/devices/system/cpu/";
  for (const char* name : {"online", "possible", "present"}) files[top + name] = Affinity{}.list();
  files[top + "kernel_max"] = "63";  // sched_getaffinity returns one word
  for (unsigned processor = 0; processor < kProcessors; ++processor) {
    const std::string folder = fmt::format("{}cpu{}/topology/", top, processor);
    files[folder + "core_id"] = std::to_string(processor);
    files[folder + "physical_package_id"] = "0";
    for (const auto& [name, siblings] :
         {std::pair("core_siblings", Affinity{}), {"thread_siblings", Affinity(1 << processor)}}) {
      files[folder + name] = fmt::format("{:x}", siblings.mask);
      files[folder + name + "_list"] = siblings.list();
    }
  }
  return files;
}

}  // namespace

unsigned Affinity::processor_of(unsigned thread) const {
  unsigned rest = mask;
  for (unsigned skipped = thread % std::popcount(mask); skipped > 0; --skipped) rest &= rest - 1;
  return std::countr_zero(rest);
}

std::string Affinity::list() const {
  std::string text;
  for (unsigned rest = mask; rest != 0;) {
    const int first = std::countr_zero(rest);
    const int end = first + std::countr_one(rest >> first);
    text += fmt::format("{}{}", text.empty() ? "" : ",", first);
    if (end > first + 1) text += fmt::format("-{}", end - 1);
    rest = rest >> end << end;
  }
  return text;
}

FixedProcessor::FixedProcessor(const std::string& flags) {
  const std::set<std::string> real = inputs::words_in(flags, "_");
  for (const auto& [leaf, word, features] : kFeatureWords) {
    std::istringstream list(features);
    std::string name;
    for (int bit = 0; list >> name >> bit;) {
      if (real.contains(name)) {
        features_[leaf].*word |= 1U << bit;
        flags_ += " " + name;
      } else {
        missing_.push_back(name);
      }
    }
  }
  features_[1].ecx |= (features_[1].ecx & kHasXsave) << 1;  // the kernel has turned it on
}

CpuidResult FixedProcessor::cpuid(std::uint32_t leaf, std::uint32_t subleaf,
                                  unsigned processor) const {
  CpuidResult all = leaf_without_features(leaf, subleaf, processor);
  if (leaf == kXsaveLeaf && subleaf == 0) all.eax = saved_registers();
  if (!features_.contains(leaf) || (leaf == 7 && subleaf != 0) ||
      (leaf == kXsaveLeaf && subleaf != 1))
    return all;
  const CpuidResult& bits = features_.at(leaf);
  return {all.eax | bits.eax, all.ebx | bits.ebx, all.ecx | bits.ecx, all.edx | bits.edx};
}

// A bit each for x87, SSE and AVX.
std::uint32_t FixedProcessor::saved_registers() const {
  return (features_.at(1).ecx & kHasAvx) != 0 ? 7 : 3;
}

std::string FixedProcessor::cpuinfo() const {
  std::string text;
  for (unsigned processor = 0; processor < kProcessors; ++processor) {
    text += fmt::format(
        "processor\t: {0}\nvendor_id\t: {1}\ncpu family\t: 23\nmodel\t\t: 1\nmodel name\t: {2}\n"
        "stepping\t: 0\ncpu MHz\t\t: 1000.000\ncache size\t: 512 KB\nphysical id\t: 0\n"
        "siblings\t: {3}\ncore id\t\t: {0}\ncpu cores\t: {3}\napicid\t\t: {0}\n"
        "flags\t\t:{4} ht\n\n",
        processor, kVendor, kModelName, kProcessors, flags_);
  }
  return text;
}

// Those that servers check have the values that their manuals ask for.
const std::map<std::string, std::string>& fixed_kernel_files() {
  static const std::map<std::string, std::string> files = with_processors({
      {"/proc/filesystems", "nodev\tsysfs\nnodev\ttmpfs\nnodev\tproc\n\text4"},
      {"/proc/loadavg", "0.00 0.00 0.00 1/1 1"},
      {"/proc/version", fmt::format("Linux version {} {}", kKernelRelease, kKernelVersion)},
      {"/proc/sys/crypto/fips_enabled", "0"},
      {"/proc/sys/fs/aio-max-nr", "1048576"},
      {"/proc/sys/fs/file-max", "1048576"},
      {"/proc/sys/fs/inotify/max_user_instances", "128"},
      {"/proc/sys/fs/inotify/max_user_watches", "8192"},
      {"/proc/sys/fs/nr_open", "1048576"},
      {"/proc/sys/fs/pipe-max-size", "1048576"},
      {"/proc/sys/kernel/cap_last_cap", "37"},
      {"/proc/sys/kernel/core_pattern", "core"},
      {"/proc/sys/kernel/core_uses_pid", "0"},
      {"/proc/sys/kernel/domainname", "(none)"},
      {"/proc/sys/kernel/hostname", "localhost"},
      {"/proc/sys/kernel/ngroups_max", "65536"},
      {"/proc/sys/kernel/osrelease", kKernelRelease},
      {"/proc/sys/kernel/ostype", "Linux"},
      {"/proc/sys/kernel/overflowgid", "65534"},
      {"/proc/sys/kernel/overflowuid", "65534"},
      {"/proc/sys/kernel/pid_max", "4194304"},
      {"/proc/sys/kernel/random/entropy_avail", "4096"},
      {"/proc/sys/kernel/random/poolsize", "4096"},
      {"/proc/sys/kernel/sem", "32000\t1024000000\t500\t32000"},
      {"/proc/sys/kernel/shmall", "18446744073692774399"},
      {"/proc/sys/kernel/shmmax", "18446744073692774399"},
      {"/proc/sys/kernel/shmmni", "4096"},
      {"/proc/sys/kernel/threads-max", "131072"},
      {"/proc/sys/kernel/version", kKernelVersion},
      {"/proc/sys/net/core/rmem_default", "212992"},
      {"/proc/sys/net/core/rmem_max", "212992"},
      {"/proc/sys/net/core/somaxconn", "4096"},
      {"/proc/sys/net/core/wmem_default", "212992"},
      {"/proc/sys/net/core/wmem_max", "212992"},
      {"/proc/sys/net/ipv4/ip_local_port_range", "32768\t60999"},
      {"/proc/sys/net/ipv4/tcp_fastopen", "1"},
      {"/proc/sys/net/ipv4/tcp_keepalive_intvl", "75"},
      {"/proc/sys/net/ipv4/tcp_keepalive_probes", "9"},
      {"/proc/sys/net/ipv4/tcp_keepalive_time", "7200"},
      {"/proc/sys/net/ipv4/tcp_max_syn_backlog", "4096"},
      {"/proc/sys/vm/max_map_count", "262144"},
      {"/proc/sys/vm/mmap_min_addr", "65536"},
      {"/proc/sys/vm/nr_hugepages", "0"},
      {"/proc/sys/vm/overcommit_memory", "1"},
      {"/proc/sys/vm/overcommit_ratio", "50"},
      {"/proc/sys/vm/swappiness", "1"},
      {"/proc/sys/vm/zone_reclaim_mode", "0"},
  });
  return files;
}

Limits fixed_limits() {
  Limits limits;
  limits.fill({RLIM_INFINITY, RLIM_INFINITY});
  limits[RLIMIT_STACK].rlim_cur = 8 << 20;  // decides the addresses of all mappings
  limits[RLIMIT_CORE].rlim_cur = 0;
  limits[RLIMIT_NOFILE] = {1'024, 16'384};  // servers size their tables by it
  limits[RLIMIT_NPROC] = limits[RLIMIT_SIGPENDING] = {65'536, 65'536};
  limits[RLIMIT_MSGQUEUE] = {819'200, 819'200};
  limits[RLIMIT_NICE] = limits[RLIMIT_RTPRIO] = {0, 0};
  return limits;
}

}  // namespace plumbline::supervisor
