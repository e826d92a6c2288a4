#include "sim/linux/debug/strace.h"

#include <fmt/format.h>
#include <sys/wait.h>

#include <cerrno>
#include <utility>

#include "nodes/base/assert.h"
#include "sim/linux/supervisor/call_table.h"

namespace plumbline::supervisor {
namespace {

// A loop of calls that pass takes no simulated time, so one step can have any number of them.
constexpr std::size_t kStepBytesMax = 8 << 20;

}  // namespace

int Strace::run(ThreadId id, Tracee& thread, int signal) {
  show_unfinished(/*even_if_ready=*/false);
  last_ = id;
  for (;;) {
    if (thread.is_before_call()) {
      PLUMB_ASSERT(signal == 0 && open_.contains(id));
      const int status = thread.run_to_result();
      // A clone and an exec stop before their result, and an exit has none.
      if (!WIFSTOPPED(status) || status >> 16 != 0) return status;
    }
    take_result(id, thread, signal);
    if (signal != 0) add_line(id, "--- " + name_of_signal(signal) + " ---");
    const int status = thread.run(std::exchange(signal, 0));
    if (!thread.is_before_call() || !begin_call(id, thread)) return status;
  }
}

bool Strace::begin_call(ThreadId id, const Tracee& thread) {
  const Call call = thread.call();
  if (open_.contains(id) && open_.at(id).text.number() != call.number)
    end_call(id, open_.at(id).text.without_result() + " = ?");
  if (!open_.contains(id)) open_.emplace(id, OpenCall{CallText(thread), scheduler_.now()});
  return row_of(call.number).treatment(is_on_host_).lets_pass(call);
}

void Strace::take_result(ThreadId id, const Tracee& thread, int signal) {
  if (!open_.contains(id)) return;
  const CallText& text = open_.at(id).text;
  const auto result = static_cast<long>(thread.registers().rax);
  if (!thread.will_repeat_call()) return end_call(id, text.with_result(thread, result));
  if (signal == 0 || !thread.has_handler(signal)) return;
  // Otherwise the flags of the handler decide whether the call fails or begins again.
  end_call(id, result == Tracee::kBlocked ? text.with_result(thread, -EINTR)
                                          : text.without_result() + " = ? ERESTARTSYS");
}

void Strace::end_call(ThreadId id, const std::string& text) {
  const OpenCall call = open_.extract(id).mapped();
  const Nanos waited = scheduler_.now() - call.began;
  add_line(id, call.is_shown ? fmt::format("{} <{}.{:06}>", text, waited / 1'000'000'000,
                                           waited / 1'000 % 1'000'000)
                             : text);
}

void Strace::show_unfinished(bool even_if_ready) {
  const auto open = open_.find(last_);
  if (open == open_.end() || open->second.is_shown) return;
  if (!even_if_ready && !scheduler_.is_waiting(last_)) return;
  open->second.is_shown = true;
  add_line(last_, open->second.text.without_result() + " <unfinished ...>");
}

void Strace::note_start(ThreadId id, const std::vector<std::string>& command) {
  add_line(id, "+++ started as " + text_of_words(command) + " +++");
}

void Strace::note_end_of_thread(ThreadId id) {
  if (open_.contains(id)) end_call(id, open_.at(id).text.without_result() + " = ?");
}

void Strace::note_end_of_process(ThreadId process, int status) {
  add_line(process, WIFEXITED(status)
                        ? fmt::format("+++ exited with {} +++", WEXITSTATUS(status))
                        : fmt::format("+++ killed by {} +++", name_of_signal(WTERMSIG(status))));
}

void Strace::add_line(ThreadId id, const std::string& text) {
  if (lines_.size() < kStepBytesMax) {
    lines_ += fmt::format("{} {}\n", id, text);
  } else {
    ++dropped_;
  }
}

std::string Strace::take_lines(bool has_stopped) {
  show_unfinished(has_stopped);
  if (dropped_ > 0)
    lines_ += fmt::format("... {} more lines at this time\n", std::exchange(dropped_, 0));
  return std::exchange(lines_, {});
}

}  // namespace plumbline::supervisor
