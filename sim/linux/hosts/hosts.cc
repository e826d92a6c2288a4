#include "sim/linux/hosts/hosts.h"

#include <algorithm>
#include <set>
#include <utility>
#include <variant>

#include "nodes/base/assert.h"
#include "sim/linux/hosts/commands.h"
#include "sim/linux/hosts/file_part.h"
#include "sim/linux/hosts/inputs.h"
#include "sim/linux/hosts/part.h"
#include "sim/linux/hosts/socket_part.h"
#include "sim/linux/hosts/supervisor_process.h"
#include "sim/linux/inputs/secrets.h"
#include "sim/linux/protocol/file_notes.h"
#include "sim/linux/protocol/masked_stacks.h"
#include "sim/linux/protocol/socket_notes.h"
#include "sim/operating_system.h"
#include "sim/trace/trace_details.h"

namespace plumbline::hosts {
namespace {

namespace socket_note = supervisor::socket_note;
using process_note::ToSimulator;
using process_note::ToSupervisor;
using supervisor::CoreFile;
using supervisor::masked_stacks;
using supervisor::Stopped;

// Two runs that differ show it in their system calls long before their traffic does.
constexpr trace::Kind kCalls{"host.calls", "its system calls so far have the hash {a:x}"};
constexpr Duration kTraceCallsEvery = milliseconds(100);
constexpr Duration kStepGapMin{process_note::kStepGapMinNs};
constexpr Duration kStepGapMax = seconds(1'000'000);  // after the end of any run
// A command may wait for its input in a way that the supervisor does not count as a use.
constexpr Duration kFirstUseWithin = seconds(1);
constexpr std::int64_t kServersMax = 253;

void locate_mounts(supervisor::HostLayout& layout, const inputs::FolderView& view) {
  for (supervisor::HostMount& mount : layout.mounts) {
    mount.source = view.real_path(mount.source);
    while (mount.target.size() > 1 && mount.target.ends_with('/')) mount.target.pop_back();
  }
}

struct Run : Hosts, std::enable_shared_from_this<Run> {
  Run(sim::Simulation& its_simulation, Options its_options)
      : simulation(its_simulation), options(std::move(its_options)) {}

  std::unique_ptr<Host> boot(World& world, std::function<void()> at_first_use) override;
  void change_layout(NodeId server, supervisor::HostLayout layout) override {
    locate_mounts(layout, options.view);
    next_layouts[server] = std::move(layout);
  }
  std::string root_of(NodeId server) override {
    supervisor.stop_parking();
    return supervisor.root_of(server.value);
  }
  std::string recall(std::string_view subject, const Read& read) override {
    return supervisor.recall(
        subject, [&] { return read([&](NodeId node) { return supervisor.root_of(node.value); }); });
  }
  void park() override { supervisor.park(); }
  void reseed() override;
  std::map<std::string, std::uint64_t> inputs() override { return hash_inputs(machine_files); }
  std::map<std::string, std::uint64_t> outputs() const override { return output_hashes; }
  frames::Stacks take_stacks(NodeId host) override;

  sim::Simulation& simulation;
  Options options;
  const Note open = ToSupervisor::encode(process_note::Open{
      options.servers, options.view, options.host_folders, options.cores, options.layouts});
  SupervisorProcess supervisor{options.shares_past ? SupervisorProcess::Sharing::kWorld
                                                   : SupervisorProcess::Sharing::kNothing};
  bool has_stopped = false;
  std::map<NodeId, Host*> running;
  std::set<NodeId> serving;
  std::map<NodeId, supervisor::HostLayout> next_layouts;  // until the supervisor has them
  std::set<std::string> machine_files;
  std::map<std::string, std::uint64_t> output_hashes;
  std::map<NodeId, frames::Stacks> stacks_of_hang;
};

// Drives one incarnation of a host. The commands and the parts queue notes with send(). A timer
// then makes a step: it sends these notes, and passes each note of the answer to the owner of its
// topic. The answer also has the time of the next step.
//
// Invariants
//  1. At most one step is scheduled, and a note that is queued makes it due at once.
//  2. The first step begins with Start. The destructor sends ShutDown only if that step was made.
class SteppedHost : public Host {
 public:
  SteppedHost(std::shared_ptr<Run> run, World& world, std::function<void()> at_first_use)
      : run_(std::move(run)),
        world_(world),
        at_first_use_(std::move(at_first_use)),
        link_{world,
              run_->simulation,
              run_->options,
              run_->open,
              run_->running,
              run_->serving,
              [this](Note note) { send(std::move(note)); },
              at_first_use_ != nullptr} {
    PLUMB_ASSERT(!run_->running.contains(world.self), "a host boots while it is up");
    run_->running[world.self] = this;
    const std::uint64_t seed = world.random.below(Key("host.seed"), std::uint64_t{1} << 53);
    process_note::Start start{seed, boot_.first_start.value, run_->options.on_burst != nullptr};
    if (run_->next_layouts.contains(world.self))
      start.layout = run_->options.layouts[world.self.value - 1] = run_->next_layouts[world.self];
    changes_layout_ = start.layout.has_value();
    send(ToSupervisor::encode(start));
    sim::OperatingSystem::of(world).set_resume_handler(
        [this] { send(ToSupervisor::encode(process_note::Resumed{})); });
    parts_[Note::Topic::kSockets] = make_socket_part(link_);
    parts_[Note::Topic::kFiles] = make_file_part(link_);
    if (at_first_use_)
      world.tasks.call_at(world.clock.now() + kFirstUseWithin, [this] { release(); });
  }

  ~SteppedHost() override {
    run_->running.erase(world_.self);
    if (!has_started_) return;
    for (const Note& note : exchange({ToSupervisor::encode(process_note::ShutDown{})})) {
      if (note.topic != Note::Topic::kProcesses) parts_.at(note.topic)->take_last(note);
      if (ToSimulator::holds<Stopped>(note)) take(note);
    }
  }

  std::unique_ptr<Process> launch(Launch launch) override {
    return commands_.launch(std::move(launch));
  }

  void write_cores() override {
    if (!has_started_ || run_->has_stopped) return;
    for (const Note& note : run_->supervisor.exchange(
             {ToSupervisor::encode(process_note::BeginStep{world_.self.value, 0, 0}),
              ToSupervisor::encode(process_note::WriteCores{})})) {
      if (ToSimulator::holds<CoreFile>(note)) take(note);
    }
  }

  frames::Stacks take_stacks() {
    if (!has_started_ || stacks_) return stacks_.value_or(frames::Stacks());
    stacks_.emplace();
    for (const Note& note : exchange({ToSupervisor::encode(process_note::TakeStacks{})})) {
      if (ToSimulator::holds<process_note::AllStacks>(note)) take(note);
    }
    return *stacks_;
  }

  void reseed() {
    send(ToSupervisor::encode(
        process_note::Reseed{world_.random.below(Key("host.reseed"), std::uint64_t{1} << 53)}));
  }

 private:
  void release() {
    if (!at_first_use_) return;
    run_->supervisor.stop_parking();  // the requests lack the bytes of late files
    for (const auto& [topic, part] : parts_) part->before_first_use();
    std::exchange(at_first_use_, {})();
    send(ToSupervisor::encode(process_note::Release{}));
  }

  void send(Note note) {
    if (unsent_.empty()) step_at(world_.clock.now());
    unsent_.push_back(std::move(note));
  }

  void step_at(Instant when) {
    if (timer_) world_.tasks.cancel_timer(*timer_);
    timer_ = world_.tasks.call_at(when, [this] {
      timer_.reset();
      if (stacks_) return;
      for (const auto& [topic, part] : parts_) part->before_step();
      if (timer_) world_.tasks.cancel_timer(*std::exchange(timer_, {}));
      if (auto order = sim::OperatingSystem::of(world_).take_preemption_order()) {
        order->earns_by_calls = run_->options.runs_to_an_end;
        unsent_.push_back(ToSupervisor::encode(*order));
      }
      PLUMB_ASSERT(has_started_ || ToSupervisor::holds<process_note::Start>(unsent_.front()));
      has_started_ = true;
      if (std::exchange(changes_layout_, false)) run_->next_layouts.erase(world_.self);
      for (Note& note : exchange(std::exchange(unsent_, {}), quiet_span())) {
        // What the programs have done after a cut of the power has never happened.
        if (!run_->simulation.is_power_cut(world_.self) || ToSimulator::holds<Stopped>(note))
          take(std::move(note));
      }
    });
  }

  // A replay may stop after any event, to look at the programs.
  std::optional<process_note::RunOn> quiet_span() const {
    if (run_->simulation.trace().details() != nullptr) return std::nullopt;
    const auto [end, anchor, drift_ppm] = sim::OperatingSystem::of(world_).quiet_span();
    if (end <= world_.clock.now() + kStepGapMin) return std::nullopt;
    return {{(end + boot_.clock_offset).ns, (anchor + boot_.clock_offset).ns, drift_ppm}};
  }

  std::vector<Note> exchange(std::vector<Note> notes,
                             const std::optional<process_note::RunOn>& span = {}) {
    if (run_->has_stopped) return {};
    const process_note::BeginStep step{
        world_.self.value, (world_.clock.now() + boot_.clock_offset).ns, world_.clock.wall().ns,
        sim::is_straced(run_->simulation.trace().details(), world_.self)};
    notes.insert(notes.begin(), ToSupervisor::encode(step));
    notes = run_->supervisor.exchange(notes, span);
    while (
        supervisor::file_note::ToSimulator::holds<supervisor::file_note::AskContents>(notes.back()))
      notes = run_->supervisor.exchange({parts_.at(notes.back().topic)->answer(notes.back())});
    run_->has_stopped = ToSimulator::holds<Stopped>(notes.back());
    return notes;
  }

  void take(Note note) {
    if (note.topic == Note::Topic::kProcesses)
      return std::visit([this](const auto& one) { on(one); }, ToSimulator::decode(note));
    const bool has_bytes = socket_note::ToSimulator::holds<socket_note::Payload>(note) ||
                           socket_note::ToSimulator::holds<socket_note::Datagram>(note);
    Part& part = *parts_.at(note.topic);
    part.take(std::move(note));
    if (has_bytes) parts_.at(Note::Topic::kFiles)->after_send();
  }

  void on(const auto& about_command) { commands_.take(about_command); }
  void on(const process_note::Ended& ended) {
    next_trace_ = {};
    commands_.take(ended);
  }
  // A host that starts later in a run has a past of its own.
  void on(const process_note::Held&) {
    if (run_->simulation.incarnation(world_.self).value == 1) run_->park();
    release();
  }
  template <class Answer>
    requires supervisor::file_note::kIsAnyOf<Answer, process_note::Root, process_note::CpuTimes,
                                             process_note::Ready, process_note::Parked,
                                             process_note::Refusal>
  void on(const Answer&) {
    PLUMB_ASSERT(false, "a step has the answer to another request");
  }
  void on(const process_note::MachineFile& file) {
    run_->machine_files.insert(run_->options.view.real_path(file.path));
  }
  void on(const process_note::SystemCalls& calls) {
    run_->simulation.trace().details()->take_system_calls(world_.self,
                                                          inputs::masked_quotes(calls.lines));
  }
  void on(const process_note::Record& record) {
    if (run_->options.on_record) run_->options.on_record(world_.self, record.line);
  }
  void on(const CoreFile& core) { run_->options.on_core(world_.self, core); }
  void on(const sim::Preemption& preemption) {
    sim::OperatingSystem::of(world_).note_preemption(preemption);
  }
  void on(const process_note::AllStacks& all) { stacks_ = masked_stacks(all.stacks); }
  void on(const Stopped& stopped) {
    run_->stacks_of_hang[world_.self] = masked_stacks(stopped.stacks);
    if (run_->options.on_stop)
      run_->options.on_stop(world_.self, stopped.kind, inputs::masked_quotes(stopped.text));
  }
  void on(const process_note::Done& done) {
    const Instant now = world_.clock.now();
    if (now >= next_trace_) {
      world_.trace.emit(kCalls, done.hash_of_calls);
      next_trace_ = now + kTraceCallsEvery;
    }
    if (done.has_read_clock && run_->options.on_clock_read)
      run_->options.on_clock_read(world_.self, done.has_read_wall_clock);
    if (done.is_at_burst) run_->options.on_burst();
    if (done.next_deadline_ns && unsent_.empty())
      step_at(std::clamp(Instant{*done.next_deadline_ns} - boot_.clock_offset, now + kStepGapMin,
                         now + kStepGapMax));
  }

  std::shared_ptr<Run> run_;
  World& world_;
  const sim::Boot boot_ = sim::OperatingSystem::of(world_).boot();
  std::vector<Note> unsent_;
  std::optional<TimerId> timer_;
  bool has_started_ = false;
  bool changes_layout_ = false;           // in its first step
  std::optional<frames::Stacks> stacks_;  // once they were taken
  Instant next_trace_;
  std::function<void()> at_first_use_;  // until then
  Link link_;
  Commands commands_{link_, run_->output_hashes};
  std::map<Note::Topic, std::unique_ptr<Part>> parts_;
};

std::unique_ptr<Host> Run::boot(World& world, std::function<void()> at_first_use) {
  return std::make_unique<SteppedHost>(shared_from_this(), world, std::move(at_first_use));
}

void Run::reseed() {
  for (const auto& [node, host] : running) static_cast<SteppedHost*>(host)->reseed();
}

frames::Stacks Run::take_stacks(NodeId host) {
  if (has_stopped || !running.contains(host)) return stacks_of_hang[host];
  return static_cast<SteppedHost*>(running.at(host))->take_stacks();
}

}  // namespace

Result<std::shared_ptr<Hosts>> Hosts::open(sim::Simulation& simulation, Options options) {
  inputs::use_secrets(options.secrets);
  if (options.servers > kServersMax)
    return Error{Errc::kInvalid, std::to_string(options.servers) +
                                     " servers need too many addresses; use at most 253"};
  for (std::int64_t node = std::ssize(options.layouts) + 1; node <= options.servers; ++node) {
    options.layouts.push_back({.names = {"n" + std::to_string(node)},
                               .address = supervisor::kSubnet + static_cast<std::uint32_t>(node)});
  }
  for (supervisor::HostLayout& layout : options.layouts) locate_mounts(layout, options.view);
  const auto run = std::make_shared<Run>(simulation, std::move(options));
  const Note answer = run->supervisor.exchange({run->open}).front();
  if (ToSimulator::holds<Stopped>(answer))
    return Error{Errc::kUnsupported, ToSimulator::decode_as<Stopped>(answer).text};
  return std::shared_ptr<Hosts>(run);
}

}  // namespace plumbline::hosts
