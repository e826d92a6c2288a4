#include "scenarios/subjects/maelstrom/child.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstring>
#include <utility>

#include "scenarios/subjects/common/settle.h"
#include "scenarios/subjects/maelstrom/process_tree.h"
#include "sim/linux/coverage/table.h"
#include "sim/linux/descriptors/close_from.h"
#include "sim/linux/descriptors/exec_words.h"
#include "sim/linux/inputs/folder_view.h"
#include "sim/linux/inputs/mounts.h"
#include "sim/linux/inputs/secrets.h"
#include "sim/linux/inputs/variables.h"
#include "sim/linux/machine/environment.h"
#include "sim/linux/protocol/lines.h"
#include "sim/linux/protocol/masked_stacks.h"
#include "sim/simulated_code.h"

namespace plumbline::programs {
namespace {

constexpr int kLookEveryMs = 250;
constexpr int kDescriptorOfRecords = 200;  // far from those that a script may use
constexpr std::size_t kLogBytesMax = 1 << 20;
constexpr std::size_t kLineBytesMax = 32 << 20;
constexpr std::size_t kStepMessagesMax = 20'000;

// In the new process. Seeds ignore signals and limit their memory, which a program must not
// inherit.
[[noreturn]] void execute(const scenarios::ProgramSpec& program, const std::string& records) {
  ::setsid();
  for (int number = 1; number < NSIG; ++number) ::signal(number, SIG_DFL);
  rlimit limit{};
  ::getrlimit(RLIMIT_AS, &limit);
  limit.rlim_cur = limit.rlim_max;
  ::setrlimit(RLIMIT_AS, &limit);
  limit = {};
  ::setrlimit(RLIMIT_CORE, &limit);
  std::vector<std::string> words = program.command;
  std::vector<std::string> variables = environment_of(program);
  if (program.lockstep) {
    variables.emplace_back("PYTHONHASHSEED=0");
    // This path stays writable whatever the node mounts, and also serves its children.
    const std::string folder =
        "/proc/" + std::to_string(::getpid()) + "/fd/" + std::to_string(kDescriptorOfRecords);
    variables = inputs::overridden(variables, records::variables_for_records(folder));
  } else {
    words.insert(words.begin(), {"/proc/self/exe", std::string(kSuperviseCommand)});
    for (std::string& one : variables) one.insert(0, supervisor::kNodeVariablePrefix);
    for (const std::string& own : inputs::variables_of_shell()) {
      if (!own.starts_with(supervisor::kNodeVariablePrefix)) variables.push_back(own);
    }
  }
  std::vector<char*> environment = descriptors::pointers_to(variables);
  environ = environment.data();  // for its PATH
  const inputs::FolderView view = inputs::view_of(program.folder, program.shown_as);
  const std::string& folder = view.moves() ? program.shown_as : program.folder;
  // The supervisor refuses the changes of the other nodes.
  if ((!view.moves() || inputs::enter_view(view)) &&
      (!program.lockstep || inputs::make_files_read_only(records)) && ::chdir(folder.c_str()) == 0)
    ::execvp(words[0].c_str(), descriptors::pointers_to(words).data());
  const std::string reason = std::strerror(errno);
  const Json stopped = {{"stopped", "cannot-start"}, {"text", words[0] + ": " + reason}};
  ::dprintf(STDOUT_FILENO, "%s\n", text_of(stopped).c_str());
  ::raise(SIGKILL);  // the seed's handlers of an exit must not run
  std::abort();
}

void close_end(int& end) {
  if (end >= 0) ::close(std::exchange(end, -1));
}

// Takes at most what a pipe can hold, and closes the pipe at its end.
void read_pipe(int& pipe, std::string& into) {
  char chunk[16 << 10];
  for (int reads = 0; reads < 64 && pipe >= 0; ++reads) {
    const ssize_t size = ::read(pipe, chunk, sizeof chunk);
    if (size == 0) close_end(pipe);
    if (size > 0) into.append(chunk, static_cast<std::size_t>(size));
    if (size < std::ssize(chunk)) return;
  }
}

// Finds a step that never ends. Time in which the program waits for a processor does not count.
class StepTimer {
 public:
  StepTimer(pid_t child, Duration limit) : child_(child), limit_(limit) {}

  std::optional<Stopped> check() {
    const auto now = std::chrono::steady_clock::now();
    if (now - checked_ < std::chrono::milliseconds(kLookEveryMs)) return std::nullopt;
    checked_ = now;
    const TreeUse use = use_of_tree(child_);
    if (!first_) first_ = use.computed;
    const bool has_computed = std::exchange(last_, use.computed) != use.computed;
    if (use.is_asleep && !has_computed) slept_ = slept_ + milliseconds(kLookEveryMs);
    if (use.computed - *first_ > limit_)
      return Stopped{"hang", "it computes without an end; look for an endless loop"};
    if (slept_ <= limit_) return std::nullopt;
    return Stopped{"protocol", R"(waits without ending its step; print {"done":true} after each )"
                               "line of input, and flush stdout"};
  }

 private:
  pid_t child_;
  Duration limit_;
  std::chrono::steady_clock::time_point checked_ = std::chrono::steady_clock::now();
  std::optional<Duration> first_;
  Duration last_;
  Duration slept_;
};

}  // namespace

Child::Child(const scenarios::ProgramSpec& program) : is_supervised_(!program.lockstep) {
  const sim::OutsideScope outside;
  inputs::use_secrets(secrets_of(program));
  const pid_t parent = ::getpid();
  if (program.lockstep) {
    auto folder = records::RecordFolder::create();
    if (!folder) {
      failed_start_ = {"cannot-start", folder.error().detail};
      return;
    }
    records_ = std::move(*folder);
  }
  if (::pipe2(input_, O_CLOEXEC) == 0 && ::pipe2(output_, O_CLOEXEC) == 0 &&
      ::pipe2(log_, O_CLOEXEC) == 0)
    id_ = ::fork();
  if (id_ < 0) failed_start_ = {"cannot-start", std::strerror(errno)};
  if (id_ == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (::getppid() != parent) ::raise(SIGKILL);
    ::dup2(input_[0], STDIN_FILENO);
    ::dup2(output_[1], STDOUT_FILENO);
    ::dup2(log_[1], STDERR_FILENO);
    if (is_supervised_) {
      coverage::Table::hand_over(3);
    } else {
      descriptors::close_from(3);
    }
    if (records_)
      ::dup2(::open(records_->path().c_str(), O_PATH | O_CLOEXEC), kDescriptorOfRecords);
    execute(program, records_ ? records_->path() : "");
  }
  close_end(output_[1]);
  close_end(log_[1]);
  for (const int end : {input_[1], output_[0], log_[0]}) ::fcntl(end, F_SETFL, O_NONBLOCK);
}

Child::~Child() {
  const sim::OutsideScope outside;
  close_end(input_[1]);
  // The supervisor now ends and reaps its program, whose CPU time then counts for the seed.
  pollfd hangup{output_[0], 0, 0};
  if (is_supervised_ && is_between_steps_) ::poll(&hangup, 1, 60'000);
  for (int* const end : {input_, output_, log_}) close_end(*end);
  if (id_ < 0) return;
  ::kill(id_, SIGKILL);
  ::kill(-id_, SIGKILL);
  while (::waitpid(id_, nullptr, 0) < 0 && errno == EINTR) continue;
  records_.reset();
}

Step Child::step(std::string_view line) {
  const sim::OutsideScope outside;
  Step step{.stopped = failed_start_};
  // The supervisor finds hangs itself.
  StepTimer timer(id_, seconds(is_supervised_ ? 120 : 5));
  while (!step.stopped) {
    transfer(line, step);
    if (take_lines(step)) break;
    if (output_[0] < 0) step.stopped = find_exit();
    if (!step.stopped) step.stopped = timer.check();
  }
  is_between_steps_ = !step.stopped && output_[0] >= 0;
  read_pipe(log_[0], step.log);
  if (records_) step.records = records_->take_new();
  if (!inputs::secrets_in_use().empty()) mask_step(step);
  return step;
}

// The messages stay as they are, because other programs read them.
void Child::mask_step(Step& step) {
  std::string log = inputs::take_whole_lines(unfinished_log_, std::exchange(step.log, {}));
  if (step.stopped) log += std::exchange(unfinished_log_, {});
  for (std::string_view rest = log; !rest.empty();) {
    const std::string_view line = rest.substr(0, std::min(rest.find('\n'), rest.size() - 1) + 1);
    rest.remove_prefix(line.size());
    step.log += line.starts_with(supervisor::kNotePrefix) ? inputs::masked_quotes(line)
                                                          : inputs::masked(line);
  }
  step.done.calls = inputs::masked_quotes(step.done.calls);
  if (!step.stopped) return;
  step.stopped->text = inputs::masked_quotes(step.stopped->text);
  step.stopped->calls = inputs::masked_quotes(step.stopped->calls);
  step.stopped->stacks = supervisor::masked_stacks(std::move(step.stopped->stacks));
}

frames::Stacks Child::take_stacks() {
  if (!is_supervised_ || !is_between_steps_) return {};
  return step("{\"stacks\":true}\n").stopped.value_or(Stopped()).stacks;
}

void Child::transfer(std::string_view& unsent, Step& step) {
  const ssize_t written = unsent.empty() ? 0 : ::write(input_[1], unsent.data(), unsent.size());
  if (written > 0) unsent.remove_prefix(static_cast<std::size_t>(written));
  pollfd ends[] = {
      {output_[0], POLLIN, 0}, {log_[0], POLLIN, 0}, {unsent.empty() ? -1 : input_[1], POLLOUT, 0}};
  ::poll(ends, std::size(ends), output_[0] < 0 ? 1 : kLookEveryMs);
  if (ends[0].revents != 0) read_pipe(output_[0], unread_);
  if (ends[1].revents != 0) read_pipe(log_[0], step.log);
  if (step.log.size() > 2 * kLogBytesMax) step.log.erase(0, step.log.size() - kLogBytesMax);
}

// Returns whether the step has ended. A line after `done` belongs to the next step.
bool Child::take_lines(Step& step) {
  for (std::size_t end = 0; !step.stopped && (end = unread_.find('\n')) != unread_.npos;) {
    const std::string text = unread_.substr(0, end);
    unread_.erase(0, end + 1);
    if (auto core = takes_cores_ ? supervisor::parse_core_line(text) : std::nullopt) {
      step.cores.push_back(std::move(*core));
      continue;
    }
    if (auto record = is_supervised_ ? supervisor::parse_record_line(text) : std::nullopt) {
      step.records.push_back(std::move(*record));
      continue;
    }
    Result<Line> line = parse_line(text);
    if (!line) {
      step.stopped = {"protocol", line.error().detail};
    } else if (auto* const stopped = std::get_if<Stopped>(&*line)) {
      step.stopped = std::move(*stopped);
    } else if (auto* const done = std::get_if<Done>(&*line)) {
      step.done = std::move(*done);
      if (is_supervised_ && !step.done.is_of_supervisor)
        step.stopped = {"protocol", R"(prints {"done":true}; add --lockstep)"};
      return true;
    } else if (step.messages.size() == kStepMessagesMax) {
      step.stopped = {"hang", "it sends messages without a pause; look for an endless loop"};
    } else {
      step.messages.push_back(std::get<Message>(std::move(*line)));
    }
  }
  if (unread_.size() > kLineBytesMax)
    step.stopped = {"protocol", "wrote a line of more than 32 MiB; end each with a newline"};
  return step.stopped.has_value();
}

std::optional<Stopped> Child::find_exit() const {
  siginfo_t end{};
  ::waitid(P_PID, static_cast<id_t>(id_), &end, WEXITED | WNOHANG | WNOWAIT);
  if (end.si_pid == 0) return std::nullopt;
  // The kernel and its helpers send these signals when memory runs out.
  if (end.si_code == CLD_KILLED &&
      (end.si_status == SIGKILL || (is_supervised_ && end.si_status == SIGTERM))) {
    const supervisor::Stopped killed = supervisor::killed_from_outside(end.si_status);
    return Stopped{killed.kind, killed.text};
  }
  const char* const cause =
      end.si_code == CLD_EXITED ? "exited with status " : "was killed by signal ";
  return Stopped{"exit", "the program " + std::string(cause) + std::to_string(end.si_status)};
}

}  // namespace plumbline::programs
