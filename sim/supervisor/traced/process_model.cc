#include <fcntl.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <map>

#include "nodes/base/assert.h"
#include "sim/supervisor/traced/calls.h"
#include "sim/supervisor/traced/host.h"

namespace plumbline::programs::supervisor {
namespace {

class ProcessModel : public Model {
 public:
  explicit ProcessModel(Host& host) : host_(host), program_(host.program) {}

  bool handle(Thread& thread, const Call& call) override {
    if (call.number == SYS_open || call.number == SYS_creat || call.number == SYS_chdir)
      return handle_open(thread, call, 0);
    if (call.number == SYS_openat) return handle_open(thread, call, 1);
    if (call.number == SYS_signalfd || call.number == SYS_signalfd4) host_.has_signalfd = true;
    return handle_user_call(program_, thread, call) || handle_ipc_call(program_, thread, call) ||
           decline_on_host(program_, thread, call);
  }

  void take(const Note& note) override {
    switch (ProcessVerb{note.verb}) {
      case ProcessVerb::kEnvironment: next_ = {{}, split_list(note.bytes), note.text}; break;
      case ProcessVerb::kLaunch: start(note); break;
      case ProcessVerb::kInput:
        program_.streams.standard.at(note.id).add_input(note.bytes);
        unread_[note.id] += std::ssize(note.bytes);
        break;
      case ProcessVerb::kCloseInput: program_.streams.standard.at(note.id).end_input(); break;
      case ProcessVerb::kSignal: program_.signal_command(note.id, static_cast<int>(note.a)); break;
      default:
        PLUMB_ASSERT(has_verb(note, ProcessVerb::kDrop));
        program_.remove_command(note.id);
        unread_.erase(note.id);
    }
  }

  void settle() override {
    std::erase_if(unread_, [&](const auto& entry) {
      if (program_.streams.standard.at(entry.first).has_input()) return false;
      host_.notes.push_back(
          process_note(ProcessVerb::kInputRead, {.id = entry.first, .a = entry.second}));
      return true;
    });
  }

 private:
  bool handle_open(Thread& thread, const Call& call, int index) {
    const std::string given = thread.read_text(call.args[index]);
    const std::string path = absolute_path(thread, index == 0 ? AT_FDCWD : call.int_arg(0), given);
    if (const auto in_proc = path_in_proc(program_, path, path != given)) {
      open_in_proc(program_, thread, call, index, *in_proc);
      return true;
    }
    if (call.number == SYS_chdir) return false;
    refuse_named_pipe(thread, AT_FDCWD, path);
    return false;
  }

  void start(const Note& note) {
    next_.words = split_list(note.bytes);
    next_.logs_stdout = note.b != 0;
    try {
      program_.start_command(note.id, next_, note.a);
    } catch (const Stopped& stopped) {
      if (stopped.kind != "cannot-start" || !program_.streams.standard.contains(note.id)) throw;
      program_.pass_output(note.id, FileKind::kStderr, stopped.text + "\n");
      host_.notes.push_back(
          process_note(ProcessVerb::kEnded, {.id = note.id, .a = W_EXITCODE(127, 0)}));
    }
  }

  Host& host_;
  Program& program_;
  Invocation next_;
  std::map<CommandId, std::int64_t> unread_;  // bytes of input since its pipe was last empty
};

}  // namespace

std::unique_ptr<Model> make_process_model(Host& host) {
  return std::make_unique<ProcessModel>(host);
}

}  // namespace plumbline::programs::supervisor
