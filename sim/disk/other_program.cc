// Another program on the volume of a node. Its file has only a size.

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "sim/engine.h"
#include "sim/machine.h"
#include "sim/world.h"

namespace plumbline::sim {
namespace {

constexpr trace::Kind kOtherProgramTakes{
    "disk.other_program", "another program takes all free space but {a} bytes, every {b:ms}"};
constexpr trace::Kind kOtherProgramEnds{"disk.other_program_ends",
                                        "the other program's file of {a} bytes is removed"};

void take_free_space(Machine& machine) {
  const std::uint64_t spared = machine.disk.named_bytes() + machine.other_program->floor_bytes;
  const std::uint64_t rest = machine.disk_capacity - std::min(machine.disk_capacity, spared);
  machine.other_bytes = std::max(machine.other_bytes, rest);
}

void poll_free_space(Engine& engine, Machine& machine) {
  take_free_space(machine);
  if (machine.other_program->every.ns == 0) return;
  machine.other_poll = engine.post(engine.now + machine.other_program->every, Owner{},
                                   [&engine, &machine] { poll_free_space(engine, machine); });
}

}  // namespace

std::uint64_t DiskState::named_bytes() const {
  std::uint64_t bytes = 0;
  std::set<std::uint64_t> counted;
  for (const auto& [path, name] : names_) {
    if (!name.is_directory() && counted.insert(name.file->id()).second)
      bytes += name.file->reserved();
  }
  return bytes;
}

// Only the node frees space, and only its next call can show that the space is gone.
std::uint64_t Machine::capacity_for_node() {
  if (other_program && other_program->every.ns == 0) take_free_space(*this);
  return disk_capacity - std::min(disk_capacity, other_bytes);
}

void Simulation::set_other_program(NodeId id, const std::optional<OtherProgram>& program) {
  Machine& m = machine(id);
  if (m.other_program == program) return;
  engine_->queue.cancel(m.other_poll);
  m.other_program = program;
  if (!program)
    return engine_->tell(id, m.incarnation, kOtherProgramEnds, std::exchange(m.other_bytes, 0));
  engine_->tell(id, m.incarnation, kOtherProgramTakes, program->floor_bytes,
                static_cast<std::uint64_t>(program->every.ns));
  poll_free_space(*engine_, m);
}

std::uint64_t Simulation::disk_capacity(NodeId id) const { return machine(id).disk_capacity; }

}  // namespace plumbline::sim
