#include <fcntl.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <variant>

#include "nodes/base/assert.h"
#include "sim/linux/machine/host_users.h"
#include "sim/linux/machine/namespaces.h"
#include "sim/linux/park/command.h"
#include "sim/linux/supervisor/calls.h"
#include "sim/linux/supervisor/host.h"

namespace plumbline::supervisor {
namespace {

// Docker's soft limit of files has been either of these two. Programs size their tables by it.
Limits limits_of_container(const ContainerLayout& container) {
  Limits limits = fixed_limits();
  limits[RLIMIT_NOFILE] = {1'024, 1'048'576};
  limits[RLIMIT_NPROC] = {RLIM_INFINITY, RLIM_INFINITY};
  for (const auto& [resource, soft, hard] : container.limits) limits.at(resource) = {soft, hard};
  return limits;
}

class ProcessModel : public Model {
 public:
  explicit ProcessModel(Host& host) : host_(host), program_(host.program) {}

  bool handle(Thread& thread, const Call& call) override {
    if (call.number == SYS_open || call.number == SYS_creat || call.number == SYS_chdir)
      return handle_open(thread, call, 0);
    if (call.number == SYS_openat) return handle_open(thread, call, 1);
    if (call.number == SYS_signalfd || call.number == SYS_signalfd4) host_.has_signalfd = true;
    return false;
  }

  void take(const Note& note) override {
    std::visit([this](const auto& one) { on(one); }, process_note::ToSupervisor::decode(note));
  }

  void settle() override {
    if (host_.first_use && host_.first_use->take_calm(program_)) host_.send(process_note::Held{});
    std::erase_if(unread_, [&](const auto& entry) {
      if (program_.streams.standard.at(entry.first).has_input()) return false;
      host_.send(process_note::InputRead{entry.first, entry.second});
      return true;
    });
  }

 private:
  bool handle_open(Thread& thread, const Call& call, int index) {
    const std::string given = thread.read_text(call.args[index]);
    const bool has_flags = call.number == SYS_open || call.number == SYS_openat;
    const auto path = path_in_proc(program_, thread, index == 0 ? AT_FDCWD : call.int_arg(0), given,
                                   !has_flags || (call.args[index + 1] & O_NOFOLLOW) == 0);
    if (path) open_in_proc(program_, thread, call, index, *path);
    return path.has_value();
  }

  void start(const process_note::Launch& launch) {
    program_.streams.standard[launch.command];  // which also a command that cannot start has
    host_.roles[launch.command] = launch.role;
    if (launch.is_under_test) host_.under_test.insert(launch.command);
    if (launch.parked.process != 0 && park::adopt_command(host_, launch.command, launch.parked))
      return;
    Invocation invocation{launch.words, launch.environment, launch.folder, launch.logs_stdout,
                          /*leaves_group=*/false};
    std::error_code error;
    const auto create_folder = [&] { std::filesystem::create_directories(launch.folder, error); };
    if (!launch.folder.empty()) create_folder();
    if (error == std::errc::read_only_file_system && host_.has_image())
      while_writable("/", create_folder);
    if (error) {
      throw Stopped{"cannot-start", "cannot start a command in " + launch.folder + ": " +
                                        error.message() + "; choose another folder"};
    }
    HostUser user;
    const ContainerLayout container =
        host_.is_container() ? *host_.layout().container : ContainerLayout();
    if (host_.is_container()) invocation.limits = limits_of_container(container);
    if (!launch.user.empty() || host_.has_image()) {
      user = find_host_user(launch.user, container.groups);
      if (std::ranges::none_of(launch.environment,
                               [](auto& one) { return one.starts_with("HOME="); }))
        invocation.environment.push_back("HOME=" + user.home);
    }
    user.settings.limits = invocation.limits;
    program_.start_command(launch.command, invocation, launch.salt);
    for (auto& [id, thread] : program_.threads) {
      if (thread.command == launch.command) thread.settings = user.settings;
    }
  }

  void on(const process_note::Launch& launch) {
    try {
      start(launch);
    } catch (const Stopped& stopped) {
      if (stopped.kind != "cannot-start" || !program_.streams.standard.contains(launch.command))
        throw;
      program_.pass_output(launch.command, FileKind::kStderr, stopped.text + "\n");
      host_.send(process_note::Ended{launch.command, W_EXITCODE(127, 0)});
    }
  }
  void on(const process_note::Input& input) {
    program_.streams.standard.at(input.command).add_input(input.bytes);
    unread_[input.command] += std::ssize(input.bytes);
  }
  void on(const process_note::CloseInput& close) {
    program_.streams.standard.at(close.command).end_input();
  }
  void on(const process_note::Signal& signal) {
    program_.signal_command(signal.command, signal.number);
  }
  void on(const process_note::Resumed&) {
    for (auto& [id, thread] : program_.threads) program_.interrupt_by_stop(thread);
  }
  void on(const process_note::Reseed& reseed) { program_.scheduler.set_seed(reseed.seed); }

  void on(const process_note::HoldAtFirstUse& hold) { host_.first_use.emplace(hold.folders); }

  void on(const process_note::Release&) {
    host_.first_use.reset();
    FirstUse::release(program_);
  }

  void on(const process_note::Drop& drop) {
    program_.remove_command(drop.command);
    unread_.erase(drop.command);
    host_.roles.erase(drop.command);
    host_.under_test.erase(drop.command);
  }
  void on(const sim::PreemptionOrder& order) {
    program_.preempter.follow(order, program_.scheduler);
  }
  void on(const auto&) { PLUMB_ASSERT(false, "a note that frames a step stands within it"); }

  Host& host_;
  Program& program_;
  std::map<CommandId, std::int64_t> unread_;  // bytes of input since its pipe was last empty
};

}  // namespace

std::unique_ptr<Model> make_process_model(Host& host) {
  return std::make_unique<ProcessModel>(host);
}

}  // namespace plumbline::supervisor
