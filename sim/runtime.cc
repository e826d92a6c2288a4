#include "sim/runtime.h"

#include <algorithm>

#include "nodes/world/memory_budget.h"
#include "sim/disk/disk.h"
#include "sim/net/connection_threads.h"
#include "sim/trace/trace_details.h"
#include "sim/workers.h"

namespace plumbline::sim {
namespace {

constexpr trace::Kind kHalted{"node.halted", "halts: {a:name}"};
constexpr trace::Kind kRestarts{"node.restarts", "restarts by itself: {a:name}"};
constexpr Duration kQuietSpanMax = seconds(1);

// Takes a sleeper's timer away when its fiber is ended before it rings.
class TimerGuard {
 public:
  TimerGuard(Timers& timers, TimerId timer) : timers_(timers), timer_(timer) {}
  ~TimerGuard() { timers_.cancel(timer_); }
  TimerGuard(const TimerGuard&) = delete;
  TimerGuard& operator=(const TimerGuard&) = delete;

 private:
  Timers& timers_;
  TimerId timer_;
};

}  // namespace

TimerId Timers::add(Instant when, UniqueFunction<void()> call) {
  std::uint32_t slot = 0;
  if (free_.empty()) {
    slot = static_cast<std::uint32_t>(timers_.size());
    timers_.emplace_back();
  } else {
    slot = free_.back();
    free_.pop_back();
  }
  timers_[slot].when = when;
  timers_[slot].call = std::move(call);
  arm(slot);
  return TimerId(std::uint64_t{timers_[slot].generation} << 32 | (slot + 1));
}

void Timers::cancel(TimerId timer) {
  const auto slot = static_cast<std::uint32_t>(timer.value) - 1;
  const auto generation = static_cast<std::uint32_t>(timer.value >> 32);
  if (slot >= timers_.size() || timers_[slot].generation != generation || !timers_[slot].call)
    return;
  engine_.queue.cancel(timers_[slot].event);
  const UniqueFunction<void()> dropped = std::move(timers_[slot].call);
  free_slot(slot);
}

void Timers::rearm() {
  for (std::uint32_t slot = 0; slot < timers_.size(); ++slot) {
    if (!timers_[slot].call) continue;
    engine_.queue.cancel(timers_[slot].event);
    arm(slot);
  }
}

void Timers::clear() {
  for (Timer& timer : timers_) engine_.queue.cancel(timer.event);
  free_.clear();
  const std::vector<Timer> dropped = std::move(timers_);
  timers_.clear();
}

void Timers::arm(std::uint32_t slot) {
  Timer& timer = timers_[slot];
  const TrueTime at = machine_.clock.true_time(engine_.now, timer.when);
  timer.event = {};
  if (at == TrueTime::never()) return;  // the clock stands still; rearm() when it goes on
  timer.event = engine_.post(at, machine_.owner(), [this, slot, generation = timer.generation] {
    fire(slot, generation);
  });
}

void Timers::fire(std::uint32_t slot, std::uint32_t generation) {
  // An event that was held while its node was paused may be one that has been cancelled or armed
  // anew since.
  if (slot >= timers_.size() || timers_[slot].generation != generation || !timers_[slot].call)
    return;
  if (machine_.clock.instant(engine_.now) < timers_[slot].when) return;
  UniqueFunction<void()> call = std::move(timers_[slot].call);
  engine_.queue.cancel(timers_[slot].event);
  free_slot(slot);
  call();
}

void Timers::free_slot(std::uint32_t slot) {
  ++timers_[slot].generation;
  free_.push_back(slot);
}

Runtime::Runtime(Engine& engine, Net& net, Connections& connections, Machine& machine)
    : engine_(engine),
      net_(net),
      connections_(connections),
      machine_(machine),
      scheduler_(engine.stacks,
                 [this] {
                   // Inside an event the pump at its end does it; else somebody outside woke a
                   // fiber.
                   if (!running_ && !ending_) engine_.post(engine_.now, machine_.owner(), [] {});
                 }),
      timers_(engine, machine),
      disk_(std::make_unique<SimDisk>(engine, machine)),
      workers_(std::make_unique<SimWorkers>(engine, machine)),
      world_{machine.id, machine.incarnation, *this, *this, *this, *this, *disk_,
             *this,      *workers_,           *this} {
  if (engine.options.connection_threads == 0) return;
  connection_threads_ = std::make_unique<SimConnectionThreads>(engine, machine, world_.tasks);
  world_.connection_threads = connection_threads_.get();
}

Runtime::~Runtime() = default;

bool Runtime::deliver(NodeId from, BytesView payload) {
  if (!receiver_ || ending_) return false;
  receiver_(from, payload);
  return true;
}

void Runtime::report_close(NodeId peer) {
  if (close_handler_ && !ending_) close_handler_(peer);
}

// The event is held until the pause ends.
void Runtime::note_pause() {
  if (resume_handler_) engine_.post(engine_.now, machine_.owner(), [this] { resume_handler_(); });
}

void Runtime::stop() {
  engine_.ledger.note_end_of(machine_.id, engine_.now);
  ending_ = true;
  scheduler_.freeze();
}

void Runtime::unwind() {
  scheduler_.end_all();
  if (connection_threads_) connection_threads_->end_loans();
}

void Runtime::drop_callbacks() {
  const Receiver dropped = std::move(receiver_);
  close_handler_ = {};
  resume_handler_ = {};
  timers_.clear();
}

TaskId Runtime::spawn(const char* name, UniqueFunction<void(Yield&)> body) {
  if (ending_) return {};
  return scheduler_.spawn(name, [held = hold(std::string("tasks \"") + name + '"'),
                                 body = std::move(body)](Yield& yield) mutable { body(yield); });
}

NodeId Runtime::node_named(std::string_view host) const {
  const Machine* const found = connections_.find(host);
  return found == nullptr ? NodeId() : found->id;
}

void Runtime::name_call(std::string_view host, std::string_view kind) {
  // A wrapper of Streams may translate the host.
  engine_.interception.name_call(knows_host(host) ? host : "", kind);
  if (TraceDetails* const details = engine_.trace.details()) {
    details->calls.push_back({engine_.events, machine_.id, node_named(host),
                              TraceDetails::Call::Step::kSent, std::string(kind)});
  }
}

void Runtime::begin_request(const void* request, std::string_view host, std::string_view form) {
  if (ending_) return;
  if (TraceDetails* const details = engine_.trace.details()) {
    details->begin_call(request, {engine_.events, machine_.id, node_named(host),
                                  TraceDetails::Call::Step::kSent, std::string(form)});
  }
  if (!engine_.ledger.keeps(machine_.id)) return;
  engine_.ledger.begin(request, {machine_.id, node_named(host), std::string(form), engine_.now});
}

void Runtime::end_request(const void* request, marks::Answer answer, std::string_view detail) {
  if (TraceDetails* const details = engine_.trace.details())
    details->end_call(request, engine_.events, ending_ ? marks::Answer::kNone : answer, detail);
  if (engine_.ledger.keeps(machine_.id)) engine_.ledger.end(request, engine_.now, answer, detail);
}

// A ticket is the number of the event plus one, because 0 stands for none.
std::uint64_t Runtime::note_queued() {
  return engine_.trace.details() == nullptr ? 0 : engine_.events + 1;
}

void Runtime::note_taken(std::uint64_t ticket) {
  if (TraceDetails* const details = engine_.trace.details(); details != nullptr && !ending_)
    details->note_taken({engine_.events, engine_.trace.total(), ticket - 1});
}

marks::Holding Runtime::hold(std::string_view name) {
  const auto found = held_.find(name);
  return found != held_.end() ? found->second : held_[std::string(name)] = std::make_shared<char>();
}

Holdings Runtime::holdings() const {
  Holdings all{{"timers", timers_.count()},
               {"files", machine_.disk.names().size()},
               {"bytes on its disk", machine_.disk.reserved()}};
  for (const auto& [name, held] : held_) all[name] = held.use_count() - 1;
  if (world_.memory) {
    all["bytes of memory for clients"] = world_.memory->held();
    all["waiters for memory"] = world_.memory->waiters();
  }
  return all;
}

void Runtime::cancel(TaskId task) {
  if (!ending_) scheduler_.cancel(task);
}

void Runtime::sleep_until(Yield& yield, Instant when) {
  const fiber::Waker waker = yield.waker();
  const TimerId timer = call_at(when, [waker] { waker.wake(); });
  const TimerGuard guard(timers_, timer);
  yield.suspend();
  engine_.interception.stall_at_port(yield, machine_, "after a sleep");
}

TimerId Runtime::call_at(Instant when, UniqueFunction<void()> call) {
  return ending_ ? TimerId{} : timers_.add(when, std::move(call));
}

void Runtime::cancel_timer(TimerId timer) {
  if (!ending_) timers_.cancel(timer);
}

QuietSpan Runtime::quiet_span() {
  const MachineClock& clock = machine_.clock;
  TrueTime end = std::min(engine_.now + kQuietSpanMax, engine_.limit);
  if (!engine_.queue.empty()) end = std::min(end, engine_.queue.next_time());
  if (machine_.processor_percent < 100 || clock.is_wall_frozen()) end = engine_.now;
  return {clock.instant(end), clock.last_anchor(), clock.rate()};
}

void Runtime::halt(std::string reason) {
  if (ending_) return;
  engine_.tell(machine_.id, machine_.incarnation, kHalted, engine_.trace.name(reason));
  machine_.halted = std::move(reason);
  machine_.was_halted = true;
  end_soon();
}

void Runtime::restart(std::string reason) {
  if (ending_) return;
  engine_.tell(machine_.id, machine_.incarnation, kRestarts, engine_.trace.name(reason));
  machine_.starts_again = true;
  end_soon();
}

void Runtime::end_soon() {
  if (!machine_.dying) machine_.dying = CrashKind::kProcess;
  stop();
  // Halted from outside of its own events: an empty one takes the node down.
  if (!running_) engine_.post(engine_.now, machine_.owner(), [] {});
}

void Runtime::send(NodeId to, MessageLabel label, Bytes payload) {
  if (!ending_) net_.send(machine_, to, label, std::move(payload));
}

void Runtime::set_receiver(Receiver receiver) {
  if (!ending_) receiver_ = std::move(receiver);
}

void Runtime::set_close_handler(CloseHandler handler) {
  if (!ending_) close_handler_ = std::move(handler);
}

Result<std::unique_ptr<Listener>> Runtime::listen(const Address& address) {
  if (ending_) return Errc::kCrashed;
  return connections_.listen(machine_, address);
}

Result<std::unique_ptr<Stream>> Runtime::connect(Yield& yield, const Address& address) {
  return connect_on(yield, address, {});
}

Result<std::unique_ptr<Stream>> Runtime::connect_on(Yield& yield, const Address& address,
                                                    Route route) {
  if (ending_) return Errc::kCrashed;
  return connections_.connect(yield, machine_, address, route);
}

std::uint64_t Runtime::bits(const Key& key) {
  return engine_.random.bits(key.with(machine_.id).with(machine_.incarnation));
}

std::uint64_t Runtime::below(const Key& key, std::uint64_t bound) {
  return engine_.random.below(key.with(machine_.id).with(machine_.incarnation), bound);
}

void Runtime::emit(const trace::Kind& kind, std::uint64_t a, std::uint64_t b, std::uint64_t c,
                   std::uint64_t d) {
  if (!ending_) engine_.tell(machine_.id, machine_.incarnation, kind, a, b, c, d);
}

void Runtime::log(std::string_view text) {
  TraceDetails* const details = engine_.trace.details();
  if (details == nullptr || ending_) return;
  if (details->collect_output) details->collect_output(std::nullopt);
  details->texts.add_lines(TextType::kLog, machine_.id,
                           {engine_.trace.total(), engine_.now, engine_.events}, text);
}

void Runtime::reached(const trace::Probe& probe) {
  if (!ending_) engine_.trace.reached(probe);
}

}  // namespace plumbline::sim
