#include "scenarios/subjects/script/simulated/host_commands.h"

#include <csignal>
#include <sstream>
#include <utility>

#include "nodes/fiber/sync.h"
#include "nodes/world/log.h"
#include "scenarios/processes/launch/host_folders.h"
#include "scenarios/processes/launch/log_tail.h"
#include "scenarios/run/sim_cluster.h"

namespace plumbline::servers {
namespace {

constexpr std::size_t kLogBytesMax = 4 << 20;
constexpr std::size_t kPipeBytes = 64 << 10;
constexpr std::size_t kLineBytesMax = 16 << 20;
// Each start of each of them keeps its memory until the campaign ends.
constexpr std::uint32_t kParkedClientsMax = 16;

class HostCommand final : public harness::Command {
 public:
  void launch(hosts::Host& host, hosts::Launch launch, bool exchanges_lines) {
    if (exchanges_lines) launch.on_output = [this](std::string_view bytes) { take(bytes); };
    process_ = host.launch(std::move(launch));
  }

  void signal(int number) override {
    if (number == SIGSTOP || number == SIGCONT) is_paused_ = number == SIGSTOP;
    if (process_) process_->signal(number);
  }
  std::optional<harness::ProcessEnd> ended() override {
    if (!process_) return harness::ProcessEnd{.code = 126};
    const std::optional<int> status = process_->status();
    return status ? std::optional(harness::ProcessEnd::of_status(*status)) : std::nullopt;
  }

  void send(const std::string& line) override { process_->send(line); }
  bool has_read_all() const override { return process_->has_read_all(); }
  void close_input() override { process_->close_input(); }
  std::optional<std::string> receive(Yield& yield, Tasks& tasks, Instant deadline) override {
    if (!has_lines_.wait_until(yield, tasks, deadline)) return std::nullopt;
    has_lines_.clear();
    if (lines_.size() > kPipeBytes && !is_paused_) process_->signal(SIGCONT);
    return std::exchange(lines_, {});
  }
  std::string unfinished() const override { return unfinished_; }

 private:
  // A generator prints without an end, and waits as it would at a full pipe.
  void take(std::string_view bytes) {
    const std::size_t whole =
        unfinished_.size() > kLineBytesMax ? bytes.size() : bytes.rfind('\n') + 1;
    if (whole > 0) {
      lines_ += std::exchange(unfinished_, {}).append(bytes.substr(0, whole));
      has_lines_.set();
    }
    unfinished_ += bytes.substr(whole);
    if (lines_.size() > kPipeBytes) process_->signal(SIGSTOP);
  }

  std::string lines_;
  std::string unfinished_;
  fiber::Event has_lines_;
  bool is_paused_ = false;
  std::unique_ptr<hosts::Process> process_;  // null if the host was down
};

}  // namespace

hosts::Launch launch_of(NodeId host, const harness::ChildOptions& options) {
  hosts::Launch launch{.command = options.arguments,
                       .environment = options.environment,
                       .name = options.output,
                       .folder = options.folder,
                       .user = options.user,
                       .inherits_environment = options.inherits_environment};
  if (host.value < scenarios::SimCluster::kFirstClient && options.inherits_environment)
    launch.environment.push_back("TMPDIR=" + harness::host_tmpdir(host));
  launch.command.insert(launch.command.begin(), options.program);
  return launch;
}

class HostCommands::Booted final : public Node {
 public:
  Booted(HostCommands& commands, World& its_world)
      : world(its_world), host(commands.hosts_->boot(world)), commands_(commands) {
    commands_.booted_[world.self] = this;
  }
  ~Booted() override { commands_.booted_.erase(world.self); }

  World& world;
  const std::unique_ptr<hosts::Host> host;
  std::unique_ptr<Node> tenant;

 private:
  HostCommands& commands_;
};

HostCommands::HostCommands(std::shared_ptr<hosts::Hosts> hosts, TakeLine take_line,
                           TakeRemark take_remark)
    : hosts_(std::move(hosts)),
      take_line_(std::move(take_line)),
      take_remark_(std::move(take_remark)) {}

std::unique_ptr<Node> HostCommands::boot(
    World& world, const std::function<std::unique_ptr<Node>()>& make_tenant) {
  auto booted = std::make_unique<Booted>(*this, world);
  if (make_tenant) booted->tenant = make_tenant();
  return booted;
}

hosts::Host& HostCommands::host(NodeId node) const { return *booted_.at(node)->host; }

std::unique_ptr<harness::Command> HostCommands::launch(NodeId host,
                                                       const harness::ChildOptions& options,
                                                       Lines lines, const hosts::Launch& told) {
  auto command = std::make_unique<HostCommand>();
  if (!booted_.contains(host)) {
    PLUMB_ASSERT(lines == Lines::kLogged, "a node exchanges lines only with its own commands");
    add_output(host, options.output, "the host is down\n");
    return command;
  }
  hosts::Launch launch = launch_of(host, options);
  launch.on_log = std::bind_front(&HostCommands::add_output, this, host, options.output);
  launch.role = told.role;
  launch.is_from_parked_runtime = told.is_from_parked_runtime;
  launch.on_end = told.on_end;
  launch.keeps_input_open = told.keeps_input_open;
  launch.on_out_of_memory = told.on_out_of_memory;
  launch.on_crash = told.on_crash;
  launch.on_crash_of_child = told.on_crash_of_child;
  if (take_remark_) launch.on_remark = std::bind_front(take_remark_, host);
  command->launch(*booted_.at(host)->host, std::move(launch), lines == Lines::kExchanged);
  return command;
}

std::unique_ptr<harness::Command> HostCommands::start(std::optional<NodeId> host,
                                                      harness::ChildOptions options, Lines lines) {
  crashes_.erase(options.output);
  const auto keep = [this, log = options.output](const frames::Stack& stack) {
    crashes_[log] = stack;
  };
  return launch(host.value_or(kScriptNode), options, lines,
                {.on_crash = keep, .role = supervisor::Role::kClient});
}

std::unique_ptr<harness::Command> HostCommands::start_client(NodeId client,
                                                             harness::ChildOptions options) {
  const bool is_parked =
      parks_runtimes_ && client.value < scenarios::SimCluster::kFirstClient + kParkedClientsMax;
  return launch(client, options, Lines::kExchanged,
                {.role = supervisor::Role::kClient, .is_from_parked_runtime = is_parked});
}

void HostCommands::add_output(NodeId host, const std::string& log, std::string_view bytes) {
  std::string& text = logs_[log];
  if (text.size() > 2 * kLogBytesMax) text.erase(0, text.size() - kLogBytesMax);
  std::istringstream lines(masks_[log].append(bytes, text));
  if (!log.ends_with(".log") || !booted_.contains(host)) return;
  for (std::string line; std::getline(lines, line);) {
    log_text(booted_.at(host)->world, inputs::masked(line));
    if (take_line_) take_line_(host, log, line);
  }
}

std::string HostCommands::last_output(const std::string& log) const {
  return logs_.contains(log) ? harness::last_output_in(std::istringstream(logs_.at(log))) : "";
}

}  // namespace plumbline::servers
