#include "scenarios/subjects/maelstrom/program_node.h"

#include <algorithm>
#include <utility>

#include "nodes/base/marks.h"
#include "nodes/world/log.h"
#include "scenarios/subjects/maelstrom/disk_service.h"
#include "scenarios/subjects/maelstrom/program_cluster.h"
#include "scenarios/subjects/maelstrom/setup.h"
#include "sim/linux/protocol/lines.h"
#include "sim/trace/trace_details.h"

namespace plumbline::programs {
namespace {

// Of one node in a simulated second. Without a limit, messages that multiply would take hours.
constexpr std::size_t kStepsAndMessagesMax = 50'000;
constexpr Duration kWakeMin = microseconds(1);
constexpr Duration kWakeMax = seconds(1'000'000);  // after the end of any run

// A fault with a trigger may strike here.
void mark_moment(const std::string& name) { marks::may_stall(Yield::never(), name); }

}  // namespace

ProgramNode::ProgramNode(World& world, ProgramCluster& cluster)
    : world_(world),
      cluster_(cluster),
      child_(*cluster.scenario().program),
      setup_(setup_requests(cluster.scenario(), world.self.value)) {
  world.tasks.spawn("disk", [this](Yield& yield) {
    while (const std::optional<Message> request = disk_requests_.pop(yield)) {
      cluster_.note_use_of_disk();
      const Json answer = serve_disk(yield, world_.disk, request->body);
      if (member(answer, "code") == kCrash) has_disk_error_ = true;
      step(line_of(reply_to(*request, answer)));
    }
  });
  // In a later event, so that all nodes are up when the first one sends.
  world.tasks.call_at(world.clock.now(), [this] {
    world_.transport.set_receiver([this](NodeId from, BytesView line) { receive(from, line); });
    continue_setup();
  });
}

void ProgramNode::receive(NodeId from, BytesView line) {
  was_asked_ = was_asked_ || is_client(from);
  if (is_set_up() || !is_client(from)) return step(line);
  early_requests_.emplace_back(line);
}

void ProgramNode::step(std::string_view message) {
  if (has_stopped_) return;
  Step step = child_.step(step_line(message, step_members(!message.empty())));
  append_log(log_, cluster_.note_step(world_.self, step));
  note_cores(step);
  for (const sim::Preemption& one : step.preemptions())
    sim::OperatingSystem::of(world_).note_preemption(one);
  if (is_straced())
    cluster_.simulation().trace().details()->take_system_calls(world_.self, step.calls());
  if (!step.log.empty()) log_text(world_, step.log);
  cluster_.refused_write().take_step(name(), step.log, step.stopped.has_value());
  // How far a program gets in an endless step depends on the machine, so its messages are dropped.
  if (step.stopped) return stop(*step.stopped);
  if (is_flooding(step.messages.size())) {
    return stop({"hang",
                 "it has more than 50,000 events in one second; look for messages that multiply, "
                 "or for a timer without a delay"});
  }
  take_state(std::move(step.done));
  for (Message& sent : step.messages) route(std::move(sent));
}

Json ProgramNode::step_members(bool has_message) {
  Json members = {{"now_ns", (world_.clock.now() + boot_.clock_offset).ns},
                  {"wall_ns", world_.clock.wall().ns}};
  if (has_message) members["id"] = messages_in_++;
  if (!seeded_future_) {
    members.update({{"lockstep", kLockstepVersion},
                    {"start", world_.incarnation.value},
                    {"boot", boot_.first_start.value}});
  }
  if (!seeded_future_ && is_timed(*cluster_.scenario().program)) members["timed"] = true;
  if (!seeded_future_ && is_straced()) members["strace"] = true;
  if (CoreOrder order = cluster_.core_order();
      !seeded_future_ && (order.includes(name()) || !order.race_file.empty())) {
    order.node = name();
    members["cores"] = supervisor::encode_core_order(order);
    child_.take_cores();
  }
  if (const auto order = sim::OperatingSystem::of(world_).take_preemption_order()) {
    Json& list =
        members["preempt"] = {order->seed, order->steps_per_second, int{order->names_places}};
    for (const std::uint32_t id : order->spared) list.push_back(id);
  }
  const std::uint64_t future = cluster_.futures_begun();
  if (std::exchange(seeded_future_, future) != future)
    members["seed"] = world_.random.below(Key("program.seed").with(future), std::uint64_t{1} << 53);
  return members;
}

void ProgramNode::write_cores() {
  if (seeded_future_ && !has_stopped_)
    note_cores(child_.step(step_line({}, {{"write_cores", true}})));
}

void ProgramNode::note_cores(const Step& step) {
  for (const CoreFile& core : step.cores) cluster_.note_core({name(), cluster_.now(), core});
}

std::string ProgramNode::name() const { return cluster_.simulation().name(world_.self); }

bool ProgramNode::is_straced() const {
  return sim::is_straced(cluster_.simulation().trace().details(), world_.self);
}

bool ProgramNode::is_flooding(std::size_t messages) {
  if (world_.clock.now() > second_began_ + seconds(1)) {
    second_began_ = world_.clock.now();
    work_in_second_ = 0;
  }
  work_in_second_ += 1 + messages;
  return work_in_second_ > kStepsAndMessagesMax;
}

void ProgramNode::take_state(Done done) {
  for (const std::string& probe : done.probes) {
    cluster_.count_probe(probe);
    mark_moment(probe);
  }
  if (done.role.empty()) done.role = state_.role;
  if (!done.term) done.term = state_.term;
  state_ = std::move(done);
  if (timer_) world_.tasks.cancel_timer(*std::exchange(timer_, std::nullopt));
  if (!state_.wake_ns) return;
  const Instant now = world_.clock.now() + boot_.clock_offset;
  const Instant wake = std::clamp(Instant{*state_.wake_ns}, now + kWakeMin, now + kWakeMax);
  timer_ = world_.tasks.call_at(wake - boot_.clock_offset, [this] {
    timer_.reset();
    step({});
  });
}

void ProgramNode::route(Message message) {
  if (message.dest == kSetupClient) return take_setup_answer(message.body);
  has_sent_ = true;
  mark_moment("sent." + label_of(text_in(message.body, "type")));
  if (message.dest == kDiskService) return disk_requests_.push(std::move(message));
  if (cluster_.router().send(world_, message)) return;
  stop({"protocol", "sent a message to an unknown name (" + excerpt_of(message.dest) +
                        "); use one of node_ids, the src of a request, or a service"});
}

void ProgramNode::take_setup_answer(const Json& body) {
  if (is_set_up()) return;
  const Json& request = setup_.front().body;
  const std::string type = text_in(request, "type");
  const std::optional<std::int64_t> answered = integer_of(member(body, "in_reply_to"));
  if (answered && answered != integer_of(request["msg_id"])) return;
  if (!answered || text_in(body, "type") != type + "_ok") {
    return stop({"protocol", "gave a wrong answer to " + type + " (" + excerpt_of(text_of(body)) +
                                 "); it needs the type " + type +
                                 "_ok, and the msg_id as in_reply_to"});
  }
  setup_.pop_front();
  world_.tasks.call_at(world_.clock.now(), [this] { continue_setup(); });
}

void ProgramNode::continue_setup() {
  if (!is_set_up()) return step(line_of(setup_.front()));
  for (const std::string& line : std::exchange(early_requests_, {})) step(line);
}

void ProgramNode::stop(const Stopped& stopped) {
  has_stopped_ = true;
  const Failure failure = failure_of(name(), stopped, log_);
  // To exit is the right answer to a disk that fails.
  const bool is_excused = cluster_.disk_was_damaged(world_.self) ||
                          (has_disk_error_ && cluster_.disk_was_tormented(world_.self));
  if (stopped.kind == "exit" && is_excused) return world_.tasks.halt(failure.sentence);
  cluster_.fail(world_, failure);
}

std::optional<std::string> ProgramNode::describe_silence() const {
  if (is_set_up() && (has_sent_ || !was_asked_)) return std::nullopt;
  const std::string what = is_set_up() ? "any client" : text_in(setup_.front().body, "type");
  return "has not answered " + what + "; " + explain_silence(state_);
}

}  // namespace plumbline::programs
