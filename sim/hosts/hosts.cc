#include "sim/hosts/hosts.h"

#include <algorithm>
#include <set>
#include <utility>

#include "sim/hosts/commands.h"
#include "sim/hosts/file_part.h"
#include "sim/hosts/inputs.h"
#include "sim/hosts/part.h"
#include "sim/hosts/socket_part.h"
#include "sim/hosts/supervisor_process.h"
#include "sim/supervisor/socket_notes.h"

namespace plumbline::hosts {
namespace {

using programs::supervisor::ProcessVerb;
using programs::supervisor::SocketVerb;

// Two runs that differ show it in their system calls long before their traffic does.
constexpr trace::Kind kCalls{"host.calls", "its system calls so far have the hash {a:x}"};
constexpr Duration kTraceCallsEvery = milliseconds(100);
constexpr Duration kStepGapMin = microseconds(1);
constexpr Duration kStepGapMax = seconds(1'000'000);  // after the end of any run
constexpr std::int64_t kServersMax = 253;

struct Run : Hosts, std::enable_shared_from_this<Run> {
  Run(sim::Simulation& its_simulation, Options its_options)
      : simulation(its_simulation), options(std::move(its_options)) {}

  std::unique_ptr<Host> boot(World& world) override;
  std::string root_of(NodeId server) const override {
    return roots.contains(server) ? roots.at(server)
                                  : "/proc/" + std::to_string(supervisor.id()) + "/root";
  }
  std::map<std::string, std::uint64_t> inputs() override { return hash_inputs(machine_files); }
  std::map<std::string, std::uint64_t> outputs() const override { return output_hashes; }

  sim::Simulation& simulation;
  Options options;
  SupervisorProcess supervisor;
  bool has_stopped = false;
  std::map<NodeId, Host*> running;
  std::map<NodeId, std::string> roots;
  std::set<std::string> machine_files;
  std::map<std::string, std::uint64_t> output_hashes;
};

class SteppedHost : public Host {
 public:
  SteppedHost(std::shared_ptr<Run> run, World& world)
      : run_(std::move(run)),
        world_(world),
        link_{world, run_->simulation, run_->options, run_->running,
              [this](Note note) { send(std::move(note)); }} {
    run_->running[world.self] = this;
    send(process_note(ProcessVerb::kBoot,
                      {.id = world.random.below(Key("host.seed"), std::uint64_t{1} << 53)}));
    parts_[Note::Topic::kSockets] = make_socket_part(link_);

    parts_[Note::Topic::kFiles] = make_file_part(link_);
  }

  ~SteppedHost() override {
    run_->running.erase(world_.self);
    if (!has_booted_) return;
    for (const Note& note : exchange({process_note(ProcessVerb::kShutDown)})) {
      if (note.topic != Note::Topic::kProcesses) parts_.at(note.topic)->take_last(note);
      if (has_verb(note, ProcessVerb::kStopped)) take(note);
    }
  }

  std::unique_ptr<Process> launch(Launch launch) override {
    return commands_.launch(std::move(launch));
  }

 private:
  void send(Note note) {
    if (unsent_.empty()) step_at(world_.clock.now());
    unsent_.push_back(std::move(note));
  }

  void step_at(Instant when) {
    if (timer_) world_.tasks.cancel_timer(*timer_);
    timer_ = world_.tasks.call_at(when, [this] {
      timer_.reset();
      for (const auto& [topic, part] : parts_) part->before_step();
      if (timer_) world_.tasks.cancel_timer(*std::exchange(timer_, {}));
      has_booted_ = true;
      for (Note& note : exchange(std::exchange(unsent_, {}))) take(std::move(note));
    });
  }

  std::vector<Note> exchange(std::vector<Note> notes) {
    if (run_->has_stopped) return {};
    const Note clocks{
        .id = world_.self.value, .a = world_.clock.now().ns, .b = world_.clock.wall().ns};
    notes.insert(notes.begin(), process_note(ProcessVerb::kStep, clocks));
    notes = run_->supervisor.exchange(notes);
    run_->has_stopped = has_verb(notes.back(), ProcessVerb::kStopped);
    return notes;
  }

  void take(Note note) {
    if (const Note::Topic topic = note.topic; topic != Note::Topic::kProcesses) {
      const SocketVerb verb{note.verb};
      parts_.at(topic)->take(std::move(note));
      if (topic == Note::Topic::kSockets &&
          (verb == SocketVerb::kBytes || verb == SocketVerb::kDatagram))
        parts_.at(Note::Topic::kFiles)->after_send();
      return;
    }
    switch (ProcessVerb{note.verb}) {
      case ProcessVerb::kRoot: run_->roots[world_.self] = note.text; break;
      case ProcessVerb::kMachineFile:
        run_->machine_files.insert(run_->options.view.real_path(note.text));
        break;
      case ProcessVerb::kDone: end_step(note); break;
      case ProcessVerb::kStopped:
        if (run_->options.on_stop) run_->options.on_stop(world_.self, note.text, note.bytes);
        break;
      default:
        if (has_verb(note, ProcessVerb::kEnded)) next_trace_ = {};
        commands_.take(note);
    }
  }

  void end_step(const Note& done) {
    const Instant now = world_.clock.now();
    if (now >= next_trace_) {
      world_.trace.emit(kCalls, done.id);
      next_trace_ = now + kTraceCallsEvery;
    }
    if (done.a >= 0 && unsent_.empty())
      step_at(std::clamp(Instant{done.a}, now + kStepGapMin, now + kStepGapMax));
  }

  std::shared_ptr<Run> run_;
  World& world_;
  std::vector<Note> unsent_;
  std::optional<TimerId> timer_;
  bool has_booted_ = false;
  Instant next_trace_;
  Link link_;
  Commands commands_{link_, run_->output_hashes};
  std::map<Note::Topic, std::unique_ptr<Part>> parts_;
};

std::unique_ptr<Host> Run::boot(World& world) {
  return std::make_unique<SteppedHost>(shared_from_this(), world);
}

}  // namespace

Result<std::shared_ptr<Hosts>> Hosts::open(sim::Simulation& simulation, Options options) {
  if (options.servers > kServersMax)
    return Error{Errc::kInvalid, std::to_string(options.servers) +
                                     " servers need too many addresses; use at most 253"};
  using programs::supervisor::join_list;
  const real::FolderView& view = options.view;
  const Note request = process_note(ProcessVerb::kOpen,
                                    {.a = options.servers,
                                     .text = view.moves() ? join_list({view.real, view.shown}) : "",
                                     .bytes = join_list(options.host_folders)});
  const auto run = std::make_shared<Run>(simulation, std::move(options));
  const Note answer = run->supervisor.exchange({request}).back();
  if (has_verb(answer, ProcessVerb::kStopped)) return Error{Errc::kUnsupported, answer.bytes};
  return std::shared_ptr<Hosts>(run);
}

}  // namespace plumbline::hosts
