#include "scenarios/subjects/command/command_host.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "nodes/world/log.h"
#include "scenarios/processes/launch/host_folders.h"
#include "scenarios/subjects/common/assertions/record.h"
#include "scenarios/system/preflight_progress.h"
#include "sim/linux/hosts/trial_boot.h"
#include "sim/vitals.h"

namespace plumbline::commands {
namespace {

constexpr trace::Kind kBegins{"command.begins", "the {a:name} begins"};
constexpr trace::Kind kEnds{"command.ends", "the {a:name} ends with {b:name}"};

constexpr std::size_t kOutputBytesMax = 64 << 20;
constexpr std::size_t kLogBytesMax = 1 << 20;
constexpr const char* kPrintedFile = "/printed";

void add_printed(sim::DiskState& disk, const std::string& text) {
  disk.wipe("tmp/");
  const std::shared_ptr<sim::Inode> file = *disk.create(std::string("tmp") + kPrintedFile);
  file->write(0, text);
  file->finish_sync(file->begin_sync());
}

}  // namespace

std::string Outcome::ending() const {
  if (end && !objection.empty())
    return has_exited_with_0() ? objection : end->text() + " and " + objection;
  if (end) return end->text();
  return stopped ? (stopped->kind == "hang" ? "a hang: " : "") + stopped->text : "no end";
}

sim::DiskState copy_with_cache(const sim::DiskState& disk) {
  sim::DiskState copy = disk.copy();
  for (const auto& [path, name] : disk.names()) {
    if (name.file && name.file->has_lost()) *copy.names().at(path).file = *name.file;
  }
  return copy;
}

CommandHost::CommandHost(sim::Simulation& simulation, hosts::Options options, bool observes_calls)
    : simulation_(simulation), hosts_(Errc::kUnsupported) {
  if (sim::vitals != nullptr) {
    sim::vitals->waits_for_children = true;
    sim::vitals->event_time_max = seconds(120);  // the supervisor finds hangs sooner
  }
  options.on_stop = [this](NodeId, const std::string& kind, const std::string& text) {
    finish(programs::Stopped{kind, text});
  };
  options.on_record = [this, next = options.on_record](NodeId host, std::string_view line) {
    if (outcome_.objection.empty() && assertions::may_be_failure(line))
      outcome_.objection = inputs::masked_quotes(assertions::describe_failure(line));
    if (next) next(host, line);
  };
  options.planned_failure = [this](NodeId) { return errand_.failure; };
  options.before_file_call = [this](NodeId, const sim::FileCall& call) {
    if (errand_.before_call && !errand_.before_call(call, simulation_, outcome_.output.size()))
      finish();
  };
  if (!observes_calls) options.before_file_call = nullptr;
  hosts_ = hosts::Hosts::open(simulation, std::move(options));
}

CommandHost::~CommandHost() {
  on_end_ = {};
  errand_.before_call = {};
  if (process_) simulation_.kill(kHostNode);
}

hosts::Launch CommandHost::launch_of(const std::string& name, const std::string& line) {
  return {.command = {"/bin/sh", "-c", line},
          .environment = {"DATA=" + harness::host_data(kHostNode),
                          "TMPDIR=" + harness::host_tmpdir(kHostNode)},
          .name = name,
          .role = supervisor::Role::kClient};
}

std::unique_ptr<Node> CommandHost::boot(World& world) {
  // The checks of all disks begin alike.
  std::function<void()> send_input;
  if (errand_.printed) {
    send_input = [this] {
      process_->send(*errand_.printed);
      process_->close_input();
    };
  }
  std::unique_ptr<hosts::Host> host = (*hosts_)->boot(world, send_input);
  hosts::Launch launch = launch_of(errand_.name, errand_.line);
  launch.on_output = [this, &world](std::string_view bytes) { take_output(world, bytes, true); };
  launch.on_log = [this, &world](std::string_view bytes) { take_output(world, bytes, false); };
  launch.on_end = [this] { finish(); };
  launch.on_remark = [this](const std::string& text) {
    outcome_.remarks.add("the " + errand_.name, text);
  };
  launch.on_crash = [this](const frames::Stack& stack) { outcome_.stacks = {stack}; };
  if (errand_.printed)
    launch.environment.push_back("PRINTED=" + harness::host_tmpdir(kHostNode) + kPrintedFile);
  process_ = host->launch(std::move(launch));
  if (!send_input) process_->close_input();
  return host;
}

void CommandHost::begin(Errand errand, std::function<void(Outcome)> on_end) {
  errand_ = std::move(errand);
  on_end_ = std::move(on_end);
  outcome_ = {};
  limit_ = simulation_.schedule(simulation_.now() + errand_.limit, [this] {
    outcome_.is_over_time = true;
    finish(programs::Stopped{
        "hang",
        fmt::format("it has not ended after {} simulated seconds; if it needs more, raise --time",
                    errand_.limit.ns / seconds(1).ns)});
  });
  if (!hosts_) {
    const supervisor::MachineNeed& machine = hosts::probe_hosts();
    return finish(
        programs::Stopped{"cannot-start", machine.is_met ? hosts_.error().detail : machine.remedy});
  }
  sim::DiskState disk = errand_.disk ? copy_with_cache(*errand_.disk) : sim::DiskState();
  if (errand_.printed) add_printed(disk, *errand_.printed);
  disk.set_serial(simulation_.disk(kHostNode).serial());
  simulation_.power_loss(kHostNode);
  simulation_.swap_disk(kHostNode, disk);
  simulation_.step_wall_clock(kHostNode, errand_.clock_ahead);
  simulation_.tell(kBegins, simulation_.trace().name(errand_.name));
  simulation_.start(kHostNode);
}

void CommandHost::take_output(World& world, std::string_view bytes, bool is_stdout) {
  if (is_stdout) outcome_.output += bytes;
  if (outcome_.output.size() > kOutputBytesMax)
    finish(programs::Stopped{"hang", "it has printed 64 MiB without an end; let it print less"});
  std::string& log = outcome_.log;
  if (log.size() > 2 * kLogBytesMax) log.erase(0, log.size() - kLogBytesMax);
  const std::string lines = log_mask_.append(bytes, log);
  if (!lines.empty()) log_text(world, inputs::masked(lines.substr(0, lines.size() - 1)));
}

void CommandHost::finish(std::optional<programs::Stopped> stopped) {
  if (!on_end_) return;
  outcome_.stopped = std::move(stopped);
  if (const std::optional<int> status = process_ ? process_->status() : std::nullopt)
    outcome_.end = harness::ProcessEnd::of_status(*status);
  simulation_.cancel(limit_);
  simulation_.schedule(simulation_.now(), [this, on_end = std::exchange(on_end_, {})] {
    const sim::DiskState& disk = simulation_.disk(kHostNode);
    if (std::ranges::any_of(disk.files(), &sim::Inode::has_lost))
      outcome_.cached_disk = std::make_shared<sim::DiskState>(copy_with_cache(disk));
    if (outcome_.stopped && outcome_.stopped->kind == "hang" && !errand_.may_last && hosts_)
      outcome_.stacks = (*hosts_)->take_stacks(kHostNode);
    simulation_.kill(kHostNode);  // which reports the last changes of mappings
    process_.reset();
    log_mask_ = {};
    simulation_.tell(kEnds, simulation_.trace().name(errand_.name),
                     simulation_.trace().name(outcome_.end ? outcome_.end->text() : "no status"));
    outcome_.ended = simulation_.now();
    outcome_.disk = std::make_shared<sim::DiskState>(disk.copy());
    on_end(std::move(outcome_));
  });
}

Outcome run_errand(sim::Options simulated, hosts::Options options, Errand errand,
                   inputs::Inputs* inputs) {
  sim::Simulation simulation(std::move(simulated));
  options.names_callers = errand.names_callers;
  options.shares_past = errand.printed.has_value();
  CommandHost host(simulation, std::move(options), errand.before_call != nullptr);
  simulation.add_node(kHostNode, "n1", [&](World& world) { return host.boot(world); });
  std::optional<Outcome> outcome;
  const std::string activity = "runs the " + errand.name;
  host.begin(std::move(errand), [&](Outcome ended) { outcome = std::move(ended); });
  simulation.run_until([&] {
    scenarios::PreflightProgress::note_state(simulation.now(), [&] { return activity; });
    return outcome.has_value();
  });
  if (inputs != nullptr && host.hosts() != nullptr) inputs->merge(host.hosts()->inputs());
  return outcome.value_or(Outcome{.stopped = {{"hang", "it has made too many calls"}}});
}

}  // namespace plumbline::commands
