#include "scenarios/procedures/site.h"

#include "scenarios/procedures/process.h"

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
    Process* const one = process_on(machine);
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

void Site::start(Machine& machine) { simulation.start(machine.id); }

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
