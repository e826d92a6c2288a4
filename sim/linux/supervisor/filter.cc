#include "sim/linux/supervisor/filter.h"

#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <seccomp.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <csignal>
#include <map>
#include <vector>

#include "sim/linux/descriptors/descriptor.h"

namespace plumbline::supervisor {

namespace {

scmp_arg_cmp test_of(const Condition& condition, Word value) {
  const auto index = static_cast<unsigned>(condition.index);
  return condition.is_negated ? scmp_arg_cmp{index, SCMP_CMP_NE, value, 0}
                              : scmp_arg_cmp{index, SCMP_CMP_MASKED_EQ, condition.mask, value};
}

std::string build_filter(Passing passing) {
  scmp_filter_ctx filter = ::seccomp_init(SCMP_ACT_TRACE(0));
#if SCMP_VER_MAJOR > 2 || SCMP_VER_MINOR >= 5
  // A binary tree in place of a list: the kernel runs the filter for each number when it loads it.
  if (passing != Passing::kNothing) ::seccomp_attr_set(filter, SCMP_FLTATR_CTL_OPTIMIZE, 2);
#endif
  const bool has_late_files = passing == Passing::kOfHostWithLateFiles;
  int error = 0;
  for (const CallRow& row : call_rows()) {
    if (passing == Passing::kNothing) break;
    const Treatment& treatment = row.treatment(passing != Passing::kOfNode);
    const auto number = static_cast<int>(row.number);
    if (number == SYS_fork || number == SYS_vfork) continue;
    if (passing == Passing::kOfHostWithMemoryLimit && is_memory_call(number)) continue;
    if (number == SYS_rt_sigaction) {
      // A rule can test an argument only once.
      std::vector<scmp_arg_cmp> others = {{0, SCMP_CMP_LT, SIGTRAP, 0},
                                          {0, SCMP_CMP_GT, SIGCHLD, 0}};
      for (Word signal = SIGTRAP + 1; signal < SIGCHLD; ++signal)
        others.push_back({0, SCMP_CMP_EQ, signal, 0});
      for (const scmp_arg_cmp& other : others)
        error |= ::seccomp_rule_add_array(filter, SCMP_ACT_ALLOW, number, 1, &other);
    } else if (number == SYS_lseek && has_late_files) {
      const scmp_arg_cmp plain_origin{2, SCMP_CMP_LT, SEEK_DATA, 0};
      error |= ::seccomp_rule_add_array(filter, SCMP_ACT_ALLOW, number, 1, &plain_origin);
    } else if (treatment.ending == Treatment::kNeverStops) {
      error |= ::seccomp_rule_add(filter, SCMP_ACT_ALLOW, number, 0);
    }
    if (treatment.passes_if == nullptr) continue;
    const Condition& condition = *treatment.passes_if;
    for (const Word value : condition.values) {
      std::vector<scmp_arg_cmp> tests = {test_of(condition, value)};
      const Word unwatched = number == SYS_clone                    ? CLONE_THREAD
                             : number == SYS_mmap && has_late_files ? MAP_ANONYMOUS
                                                                    : 0;
      tests[0].datum_a |= unwatched;
      tests[0].datum_b |= unwatched;
      for (const Condition* other = condition.also; other != nullptr; other = other->also)
        tests.push_back(test_of(*other, other->values.front()));
      error |= ::seccomp_rule_add_array(filter, SCMP_ACT_ALLOW, number,
                                        static_cast<unsigned>(tests.size()), tests.data());
    }
  }
  // Some machines forbid memfd_create. A socket has room for the largest filter.
  int ends[2] = {-1, -1};
  error |= ::socketpair(AF_UNIX, SOCK_STREAM, 0, ends);
  const Descriptor reading_end(ends[0]);
  error |= ::seccomp_export_bpf(filter, Descriptor(ends[1]).get());
  ::seccomp_release(filter);
  char code[BPF_MAXINSNS * sizeof(sock_filter)];
  const ssize_t size = ::recv(reading_end.get(), code, sizeof code, MSG_WAITALL);
  return error == 0 && size > 0 ? std::string(code, size) : "";
}

}  // namespace

bool is_memory_call(long number) {
  return number == SYS_mmap || number == SYS_munmap || number == SYS_mremap || number == SYS_brk ||
         number == SYS_madvise;
}

bool is_watched(const Call& call) {
  switch (call.number) {
    case SYS_fork:
    case SYS_vfork: return true;
    case SYS_clone:
      return (call.args[0] & CLONE_THREAD) == 0 && row_of(SYS_clone).on_node.lets_pass(call);
    case SYS_rt_sigaction: return call.args[0] == SIGCHLD || call.args[0] == SIGTRAP;
    case SYS_lseek: return call.args[2] >= SEEK_DATA;
    default: return is_memory_call(call.number) && row_of(call.number).on_host.lets_pass(call);
  }
}

const std::string& filter_code(Passing passing) {
  static std::map<Passing, std::string> built;
  std::string& code = built[passing];
  if (code.empty()) code = build_filter(passing);
  return code;
}

bool install_filter(const std::string& code) {
  const sock_fprog program{static_cast<unsigned short>(code.size() / sizeof(sock_filter)),
                           reinterpret_cast<sock_filter*>(const_cast<char*>(code.data()))};
  return ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
         ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0;
}

}  // namespace plumbline::supervisor
