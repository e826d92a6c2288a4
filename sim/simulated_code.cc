#include "sim/simulated_code.h"

#include <cstdio>

#include "nodes/base/assert.h"
#include "nodes/base/marks.h"
#include "nodes/base/why.h"
#include "sim/engine.h"
#include "sim/machine.h"
#include "sim/runtime.h"
#include "sim/trace/trace_details.h"
#include "sim/vitals.h"

namespace plumbline::sim {
namespace {

// The one piece of state outside of a Simulation: who runs now. It decides nothing; the tripwire
// and the text of a failed assertion need it where no object can be handed to them.
thread_local bool simulated = false;
thread_local bool on_worker = false;
thread_local const Engine* running_engine = nullptr;
thread_local const Machine* running_machine = nullptr;

void pass_output_to(const Engine& engine, const Machine* next) {
  const TraceDetails* const details = engine.trace.details();
  if (details == nullptr || !details->collect_output) return;
  details->collect_output(next == nullptr ? NodeId() : next->id);
}

void set_running_machine(const Machine* machine) {
  running_machine = machine;
  if (vitals == nullptr) return;
  vitals->node = {};
  if (machine != nullptr) machine->name.copy(vitals->node.data(), vitals->node.size());
}

}  // namespace

bool in_simulated_code() { return simulated; }

std::string running_context() {
  if (running_engine == nullptr) return {};
  const std::int64_t ns = running_engine->now.ns;
  char text[96];
  std::snprintf(text, sizeof text, ", incarnation %u, at %lld.%09lld s, seed ",
                running_machine->incarnation.value, static_cast<long long>(ns / 1'000'000'000),
                static_cast<long long>(ns % 1'000'000'000));
  return "[" + running_machine->name + text + std::to_string(running_engine->random.seed()) + "]";
}

bool on_simulated_worker() { return simulated && on_worker; }

TrueTime simulated_time() {
  PLUMB_ASSERT(simulated);
  return running_engine->now;
}

bool serves_libc() { return simulated && running_engine->options.serve_libc; }

std::uint64_t served_bits() { return running_machine->runtime->draw_for_libc(); }

Instant served_instant() { return running_machine->clock.instant(running_engine->now); }

WallTime served_wall_time() { return running_machine->clock.wall(running_engine->now); }

SimWorkers& running_workers() {
  PLUMB_ASSERT(simulated);
  return running_machine->runtime->workers();
}

SimulatedCodeScope::SimulatedCodeScope(const Engine& engine, const Machine& machine)
    : flag_before_(simulated), engine_before_(running_engine), machine_before_(running_machine) {
  pass_output_to(engine, &machine);
  simulated = true;
  running_engine = &engine;
  set_running_machine(&machine);
}

SimulatedCodeScope::~SimulatedCodeScope() {
  simulated = flag_before_;
  pass_output_to(*running_engine, machine_before_);
  running_engine = engine_before_;
  set_running_machine(machine_before_);
}

WorkerScope::WorkerScope() : flag_before_(on_worker) { on_worker = true; }

WorkerScope::~WorkerScope() { on_worker = flag_before_; }

OutsideScope::OutsideScope() : flag_before_(simulated) { simulated = false; }

OutsideScope::~OutsideScope() { simulated = flag_before_; }

}  // namespace plumbline::sim

// These are in this file because each simulation needs it. A weak reference alone would not make
// the linker take a file from the library.
namespace plumbline::marks::simulator {

using sim::running_machine;
using sim::simulated;

void may_stall(Yield& yield, std::string_view name) {
  if (!simulated) return;
  running_machine->runtime->interception().stall_at_mark(yield, *running_machine, name);
}

bool loses_answer(Yield& yield, std::string_view name) {
  return simulated &&
         running_machine->runtime->interception().loses_answer(yield, *running_machine, name);
}

bool unusual(std::string_view name) {
  return simulated &&
         running_machine->runtime->interception().takes_unusual_path(*running_machine, name);
}

void name_message(std::string_view kind) {
  if (simulated) running_machine->runtime->interception().name_message(kind);
}

void name_call(std::string_view host, std::string_view kind) {
  if (simulated) running_machine->runtime->name_call(host, kind);
}

std::uint64_t note_queued() {
  return simulated && running_machine->up() ? running_machine->runtime->note_queued() : 0;
}

void note_taken(std::uint64_t ticket) {
  if (simulated && running_machine->up()) running_machine->runtime->note_taken(ticket);
}

void begin_request(const void* request, std::string_view host, std::string_view form) {
  if (simulated) running_machine->runtime->begin_request(request, host, form);
}

void end_request(const void* request, Answer answer, std::string_view detail) {
  if (simulated) running_machine->runtime->end_request(request, answer, detail);
}

void note_reason(Why why, std::string_view text) {
  if (simulated) running_machine->runtime->ledger().note_reason(why, text);
}

void give_reason(const void* request, Why why) {
  if (simulated) running_machine->runtime->ledger().give_reason(request, why);
}

Holding hold(std::string_view name) {
  return simulated && running_machine->up() ? running_machine->runtime->hold(name) : nullptr;
}

}  // namespace plumbline::marks::simulator
