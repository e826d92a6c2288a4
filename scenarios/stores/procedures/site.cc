#include "scenarios/stores/procedures/site.h"

#include <algorithm>
#include <utility>

#include "scenarios/stores/procedures/process.h"

namespace plumbline::procedures {
namespace {

constexpr trace::Kind kSiteEvent{"operator.event", "n{a}: {b:name}"};
const trace::Probe kRepeated{"procedures.interrupted_and_repeated", trace::Probe::Need::kOptional};
const trace::Probe kOverlooked{"procedures.interrupted_unnoticed", trace::Probe::Need::kOptional};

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

void Site::stop(Machine& machine) {
  machine.command.reset();
  simulation.kill(machine.id);
}

bool Site::chance(const char* purpose, const Machine& machine, std::uint64_t percent) {
  const Key key = Key(purpose).with(machine.id).with(simulation.incarnation(machine.id));
  return simulation.random().chance(key, percent * 10'000);
}

void Site::plan_interruption(Machine& machine, World& world) {
  machine.command.reset();
  const bool is_rare = machine.program != Machine::Program::kNode || machine.unit.restore ||
                       machine.unit.forces_new_cluster;
  // On a used directory, the judge could not tell whether `init` has made the cluster there.
  const bool is_unclear = machine.program == Machine::Program::kInit && !machine.is_repeating &&
                          !simulation.disk(machine.id).names().empty();
  // Only advice leads on from a start that was interrupted in --restore, and this one gets none.
  if (!interrupts || is_unclear || (machine.is_staging && machine.unit.restore)) return;
  if (chance("procedures.interrupted", machine, is_rare ? 90 : 30))
    machine.command = {machine.unit, machine.program, sim::draw_interruption(world.disk)};
}

void Site::repeat_if_interrupted(Machine& machine) {
  if (!machine.command || !machine.command->interruption->has_struck || is_up(machine)) return;
  const Machine::Command command = *std::exchange(machine.command, std::nullopt);
  // A node that has survived its failed call has now lost power with its machine.
  if (!command.interruption->crash && simulation.halted(machine.id).empty()) return;
  const bool makes_store = command.program == Machine::Program::kRecover || command.unit.restore ||
                           command.unit.forces_new_cluster;
  if (is_hasty && makes_store && machine.is_in_service && chance("procedures.hasty", machine, 25)) {
    simulation.trace().reached(kOverlooked);
    machine.is_intact = false;
    return tell(machine, "is interrupted, which the operator overlooks");
  }
  simulation.trace().reached(kRepeated);
  tell(machine, "is interrupted, and the operator repeats the command");
  const Unit usual = std::exchange(machine.unit, command.unit);
  machine.program = command.program;
  machine.is_repeating = true;
  simulation.start(machine.id);
  machine.is_repeating = false;
  machine.program = Machine::Program::kNode;
  machine.unit = usual;
  auto* const again = dynamic_cast<Process*>(simulation.node(machine.id));
  if (again != nullptr && command.is_confirmed) again->confirm();
}

void Site::spare_commands() {
  for (Machine& one : machines) {
    if (!one.command) continue;
    one.command->interruption->is_armed = false;
    one.command->unit = one.unit;  // a node may stop for its failed call much later
  }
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
