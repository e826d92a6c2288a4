// Carries out a call's row of the table, for a thread that the filter has stopped. call_table.h has
// the order. The path for records (record_streams.h) comes before all handlers of the row.
//
// A handler that takes a call answers it, lets the thread wait, or leaves it to the kernel. It may
// throw CallError or BadAddress, which Program turns into the call's errno, or Stopped.
//
// Invariants
//  1. The calling thread is the one that the scheduler has picked.
//  2. No call arrives here that the table lets pass.
//  3. A call that its row leaves to handlers is taken by one of them.

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>

#include "nodes/base/assert.h"
#include "sim/linux/debug/option_names.h"
#include "sim/linux/supervisor/call_table.h"
#include "sim/linux/supervisor/calls.h"
#include "sim/linux/supervisor/host.h"
#include "sim/linux/supervisor/record_streams.h"

namespace plumbline::supervisor {
namespace {

// A file that one run of a Maelstrom node writes could change the next run.
bool refuse_change(Program& program, Thread& thread, const Call& call) {
  const CallRow& row = row_of(call.number);
  const int index = row.path_index();
  PLUMB_ASSERT(index >= 0, row.name);
  const std::string path = thread.read_text(call.args[index]);
  const int flags = row.arguments[index] == Argument::kOpened ? call.int_arg(index + 1) : 0;
  if ((flags & O_CREAT) == 0 || !path.ends_with(".log")) {
    fail_and_log(program, thread, EROFS,
                 refused(fmt::format("{} to change {}", row.name, path), kFileAdvice));
    return true;
  }
  // Many nodes exit if they cannot open their log. A read or a sync of this descriptor fails, so
  // that a node does not take it for storage.
  warn_once(program, "writes to " + path + " go to stderr; store data with the service `disk`");
  const Word duplicate = (flags & O_CLOEXEC) != 0 ? F_DUPFD_CLOEXEC : F_DUPFD;
  thread.attempt({SYS_fcntl, {STDERR_FILENO, duplicate, 0}});
  program.scheduler.count_glance();
  return true;
}

// These handlers are indexes of Host::models.
static_assert(static_cast<int>(Handler::kProc) == static_cast<int>(Note::Topic::kProcesses));
static_assert(static_cast<int>(Handler::kNet) == static_cast<int>(Note::Topic::kSockets));
static_assert(static_cast<int>(Handler::kDisk) == static_cast<int>(Note::Topic::kFiles));

bool offer_call(Handler handler, Program& program, Thread& thread, const Call& call) {
  switch (handler) {
    case Handler::kProc:
    case Handler::kNet:
    case Handler::kDisk:
      return program.host->models.at(static_cast<std::size_t>(handler))->handle(thread, call);
    case Handler::kClocks: return handle_time_call(program, thread, call);
    case Handler::kFutexes: return handle_futex_call(program, thread, call);
    case Handler::kIo: return handle_file_call(program, thread, call);
    case Handler::kIpc: return handle_ipc_call(program, thread, call);
    case Handler::kKernel: return handle_kernel_call(thread, call);
    case Handler::kMachine: return handle_machine_call(program, thread, call);
    case Handler::kOptions: return handle_option_call(program, thread, call);
    case Handler::kPairs: return handle_socket_call(program, thread, call);
    case Handler::kPaths: return handle_path_call(program, thread, call);
    case Handler::kPolls: return handle_poll_call(program, thread, call);
    case Handler::kProcesses: return handle_process_call(program, thread, call);
    case Handler::kReadOnly: return refuse_change(program, thread, call);
    case Handler::kSignals: return handle_signal_call(program, thread, call);
    case Handler::kTimers: return handle_timer_call(program, thread, call);
    case Handler::kUsers: return handle_user_call(program, thread, call);
  }
  return false;
}

// With the argument that has kept it from passing.
std::string name_with_option(const Call& call, const Condition* condition) {
  const std::string name = name_of_call(call.number);
  if (condition == nullptr) return name;
  return row_of(call.number).arguments[condition->index] == Argument::kCommand
             ? fmt::format("{} with {}", name, name_of_fcntl(call.int_arg(condition->index)))
             : fmt::format("{} with {:#x}", name, call.args[condition->index]);
}

}  // namespace

void dispatch_call(Program& program, Thread& thread, const Call& call) {
  PLUMB_ASSERT(thread.id == program.running_thread, name_of_call(call.number));
  const bool is_on_host = program.host != nullptr;
  const Treatment& treatment = row_of(call.number).treatment(is_on_host);
  PLUMB_ASSERT(!treatment.lets_pass(call), name_of_call(call.number));
  if (handle_record_call(program, thread, call)) return;
  for (const Handler handler : treatment.handlers()) {
    if (offer_call(handler, program, thread, call)) return;
  }
  PLUMB_ASSERT(treatment.ending != Treatment::kHandled,
               "no handler in the row of " + name_of_call(call.number) + " has taken the call");
  if (treatment.ending == Treatment::kPasses) return;
  const std::string what = name_with_option(call, treatment.passes_if);
  if (treatment.ending == Treatment::kRefused) {
    const char* const general = is_on_host
                                    ? "avoid the call, or use `plumbline real`"
                                    : "avoid the call, or let the node speak the lockstep protocol";
    throw refused(what, treatment.advice != nullptr ? treatment.advice : general);
  }
  if (treatment.advice != nullptr)
    return fail_and_log(program, thread, treatment.error, refused(what, treatment.advice));
  thread.answer(-treatment.error);
  program.scheduler.count_glance();
}

void warn_once(Program& program, const std::string& text) {
  if (!program.warnings.insert(text).second) return;
  if (program.host != nullptr)
    return program.host->send(process_note::Remark{program.running_command, text});
  write_all(STDERR_FILENO, std::string(kNotePrefix) + text + "\n");
}

void fail_and_log(Program& program, Thread& thread, int error, const Stopped& refusal) {
  warn_once(program, refusal.text);
  thread.answer(-error);
}

}  // namespace plumbline::supervisor
