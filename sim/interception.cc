#include "sim/interception.h"

#include <algorithm>

#include "sim/engine.h"
#include "sim/machine.h"
#include "sim/runtime.h"
#include "sim/trace/trace_details.h"

namespace plumbline::sim {
namespace {

constexpr trace::Kind kStalled{"moment.stalled", "fault {a} suspends a task: {b:name}"};
constexpr trace::Kind kContinued{"moment.continued", "a task continues {a:ms} late: {b:name}"};
constexpr trace::Kind kUnusual{"moment.unusual", "takes the unusual path {a:name}"};
constexpr trace::Kind kAnswerLost{"moment.answer_lost", "fault {a} drops the answer to {b:name}"};
constexpr trace::Kind kHeldBack{"moment.held", "fault {a} holds back {b:name} to n{c}"};
constexpr trace::Kind kCopyKept{"moment.copied", "fault {a} keeps a copy of {b:name} to n{c}"};
constexpr trace::Kind kAnswerHeld{"moment.answer_held",
                                  "fault {a} holds back the answer of n{c} to {b:name}"};
constexpr trace::Kind kPreempted{"moment.preempted",
                                 "thread {a} is preempted for {b:ms} at {c:name}"};

}  // namespace

void Interception::set_interceptor(Interceptor* interceptor) {
  interceptor_ = interceptor;
  if (interceptor == nullptr) return engine_.trace.set_on_reached({});
  engine_.trace.set_on_reached(
      [this](const trace::Probe& probe) { interceptor_->reached(last_node_, probe.name()); });
}

void Interception::begin_event(NodeId node) {
  last_node_ = node;
  message_name_.clear();
  call_names_.clear();
}

void Interception::note_start(NodeId node) {
  if (interceptor_ != nullptr) interceptor_->started(node);
}

void Interception::note_arrival(NodeId node, NodeId from) {
  if (interceptor_ != nullptr) interceptor_->received(node, from);
}

bool Interception::applies_to(const Machine& machine) const {
  return interceptor_ != nullptr && !machine.runtime->ending();
}

void Interception::stall_at_mark(Yield& yield, const Machine& machine, std::string_view mark) {
  if (!applies_to(machine)) return;
  interceptor_->reached(machine.id, mark);
  if (yield.can_suspend())
    stall(yield, machine, mark, interceptor_->hold_task(machine.id, mark, /*is_marked=*/true));
}

void Interception::stall_at_port(Yield& yield, const Machine& machine, std::string_view place) {
  if (!applies_to(machine)) return;
  subject_.assign(yield.scheduler().running_name()).append(" ").append(place);
  stall(yield, machine, subject_,
        interceptor_->hold_task(machine.id, subject_, /*is_marked=*/false));
}

// With the name of its task, a rare background job does not vanish among the requests of clients.
bool Interception::loses_answer(Yield& yield, const Machine& machine, std::string_view mark) {
  if (!applies_to(machine) || !yield.can_suspend()) return false;
  subject_.assign(mark).append(" of ").append(yield.scheduler().running_name());
  Hold* const hold = interceptor_->drop_answer(machine.id, subject_);
  if (hold == nullptr) return false;
  engine_.tell(machine.id, machine.incarnation, kAnswerLost, hold->fault,
               engine_.trace.name(subject_));
  stall(yield, machine, subject_, hold);
  return true;
}

void Interception::stall(Yield& yield, const Machine& machine, std::string_view point, Hold* hold) {
  if (hold == nullptr) return;
  const std::uint64_t name = engine_.trace.name(point);
  const TrueTime since = engine_.now;
  engine_.tell(machine.id, machine.incarnation, kStalled, hold->fault, name);
  hold->release = [this, owner = machine.owner(), waker = yield.waker(), event = engine_.events] {
    engine_.queue.push(engine_.now, owner, [waker] { waker.wake(); }, event);
  };
  yield.suspend();
  engine_.tell(machine.id, machine.incarnation, kContinued,
               static_cast<std::uint64_t>((engine_.now - since).ns), name);
}

bool Interception::takes_unusual_path(const Machine& machine, std::string_view mark) {
  if (!applies_to(machine) || !interceptor_->takes_unusual_path(machine.id, mark)) return false;
  engine_.tell(machine.id, machine.incarnation, kUnusual, engine_.trace.name(mark));
  return true;
}

std::optional<PreemptionOrder> Interception::take_preemption_order(const Machine& machine) {
  if (!applies_to(machine)) return std::nullopt;
  std::optional<PreemptionOrder> order = interceptor_->order_preemption(machine.id);
  if (order) order->names_places = engine_.trace.details() != nullptr;
  return order;
}

void Interception::note_preemption(const Machine& machine, const Preemption& preemption) {
  if (!applies_to(machine)) return;
  engine_.tell(machine.id, machine.incarnation, kPreempted, preemption.thread, preemption.hold_ns,
               engine_.trace.name(preemption.place));
  // The name depends on the debug symbols of the machine, so the hash must not cover it.
  if (TraceDetails* const details = engine_.trace.details();
      details && !preemption.function.empty())
    details->remarks[engine_.trace.total() - 1] = ", in " + preemption.function;
  interceptor_->preempted(machine.id, preemption);
}

void Interception::name_call(std::string_view host, std::string_view kind) {
  if (interceptor_ != nullptr) call_names_.push_back({std::string(host), std::string(kind)});
}

Hold* Interception::hold_message(const Machine& from, NodeId to, std::string_view kind) {
  if (!applies_to(from)) return nullptr;
  subject_ = kind;
  return interceptor_->hold_parcel({from.id, to, kind});
}

Hold* Interception::hold_call(const Machine& from, const Machine& to) {
  if (!applies_to(from)) return nullptr;
  const auto fits = [&](const CallName& name) { return name.host.empty() || name.host == to.name; };
  const auto named = std::find_if(call_names_.begin(), call_names_.end(), fits);
  subject_ = named == call_names_.end() ? "unnamed call" : named->kind;
  std::erase_if(call_names_, fits);
  return interceptor_->hold_parcel({from.id, to.id, subject_, /*is_call=*/true});
}

void Interception::record_hold(const Machine& from, NodeId to, const Hold& hold) {
  const trace::Kind& kind = hold.part == Hold::Part::kItself ? kHeldBack
                            : hold.part == Hold::Part::kCopy ? kCopyKept
                                                             : kAnswerHeld;
  engine_.tell(from.id, from.incarnation, kind, hold.fault, engine_.trace.name(subject_), to.value);
}

std::uint32_t Interception::ticket_of(std::uint32_t fault, bool is_repetition) {
  TraceDetails* const details = engine_.trace.details();
  return details == nullptr ? 0 : details->mishaps.note_late(fault, is_repetition);
}

}  // namespace plumbline::sim
