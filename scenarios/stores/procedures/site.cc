#include "scenarios/stores/procedures/site.h"

#include <algorithm>

#include "scenarios/stores/procedures/process.h"

namespace plumbline::procedures {
namespace {

constexpr trace::Kind kSiteEvent{"operator.event", "n{a}: {b:name}"};

}  // namespace

Process* Site::process_on(const Machine& machine) const {
  auto* const process = dynamic_cast<Process*>(simulation.node(machine.id));
  return process != nullptr && process->listens() ? process : nullptr;
}

Process* Site::process_at(const Address& peers) const {
  for (const Machine& machine : machines) {
    Process* const one = machine.silence == Machine::Silence::kNone ? process_on(machine) : nullptr;
    if (one != nullptr && one->unit().name == peers.host && simulation.now() >= machine.named_from)
      return one;
  }
  return nullptr;
}

std::vector<Process*> Site::processes() const {
  std::vector<Process*> all;
  for (const Machine& machine : machines) {
    if (Process* const process = machine.is_staging ? nullptr : process_on(machine))
      all.push_back(process);
  }
  return all;
}

std::vector<Machine*> Site::in_service() {
  std::vector<Machine*> all;
  for (Machine& machine : machines) {
    if (machine.is_in_service) all.push_back(&machine);
  }
  return all;
}

std::size_t Site::count_listed(const Machine& machine) {
  return std::max(machine.unit.peers.size(), machine.unit.joins ? in_service().size() : 1);
}

void Site::start(Machine& machine) {
  if (machine.silence == Machine::Silence::kUntilStart)
    set_silence(machine, Machine::Silence::kNone);
  simulation.start(machine.id);
}

void Site::set_silence(Machine& machine, Machine::Silence silence) {
  machine.silence = silence;
  const auto is_silent = [](const Machine& one) { return one.silence != Machine::Silence::kNone; };
  for (const NodeId other : simulation.nodes()) {
    if (other == machine.id) continue;
    const auto peer = std::ranges::find(machines, other, &Machine::id);
    const network::LinkState link{.blocked = is_silent(machine) ||
                                             (peer != machines.end() && is_silent(*peer))};
    simulation.set_link(machine.id, other, link);
    simulation.set_link(other, machine.id, link);
  }
}

void Site::run(Machine& machine, Machine::Program program) {
  machine.program = program;
  machine.is_intact = false;
  start(machine);
  machine.program = Machine::Program::kNode;
}

void Site::exchange_disks(Machine& machine) {
  stop(machine);
  machine.is_intact = false;
  ++machine.old_disks;
  if (machine.other_disk) return simulation.swap_disk(machine.id, *machine.other_disk);
  machine.other_disk = simulation.disk(machine.id).copy();
  simulation.wipe_disk(machine.id);
}

void Site::empty(Machine& machine) {
  stop(machine);
  machine.is_intact = false;
  simulation.wipe_disk(machine.id);
}

void Site::copy_disk(const Machine& from, Machine& to) {
  stop(to);
  to.is_intact = false;
  ++to.old_disks;
  sim::DiskState copy = simulation.disk(from.id).copy();
  simulation.swap_disk(to.id, copy);
}

void Site::tell(const Machine& machine, const std::string& text) {
  simulation.tell(kSiteEvent, machine.id.value, simulation.trace().name(text));
}

}  // namespace plumbline::procedures
