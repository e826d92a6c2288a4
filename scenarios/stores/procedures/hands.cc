#include "scenarios/stores/procedures/hands.h"

#include <algorithm>
#include <span>

namespace plumbline::procedures {
namespace {

const trace::Probe kForcedRemoval{"procedures.forced_removal", trace::Probe::Need::kOptional};

constexpr Duration kAwaitAtMost = seconds(12);
constexpr Duration kCloneRunsFor = seconds(5);

// On an empty directory, such a node creates a cluster by itself.
void list_only_itself(Machine& machine) {
  machine.unit.node = NodeId(1);
  machine.unit.peers = {{NodeId(1), {machine.unit.name, kPeerPort}}};
}

}  // namespace

// Returns the list for --peer.
startup::Book Hands::prepare_site(std::size_t count, bool has_list) {
  if (site_.kind.is_ring() && !has_list) site_.start(*(site_.discovery = &site_.machines.back()));
  startup::Book list;
  for (std::size_t i = 0; i < count; ++i)
    list[site_.machines[i].id] = {site_.machines[i].unit.name, kPeerPort};
  return list;
}

void Hands::deploy(std::size_t count, bool has_list) {
  const startup::Book list = prepare_site(count, has_list);
  const bool has_choice = !site_.uses_init && !site_.kind.is_ring();
  const bool confirms = has_choice && draw_(3) == 0;
  const bool inits = site_.uses_init || (has_choice && !confirms && (!has_list || draw_(2) == 0));
  Machine& first = site_.machines.front();
  for (std::size_t i = 0; i < count; ++i) {
    Machine& machine = site_.machines[i];
    if (confirms && i == (has_list ? count / 2 + 1 : 1)) confirm_and_await(first);
    enlist(machine);
    machine.unit.joins = !has_list && i > 0;
    if (has_list) machine.unit = {machine.unit.name, machine.id, list};
    machine.unit.no_bootstrap = site_.uses_init;
    machine.unit.joins |= site_.uses_init && !has_list;
    if (inits && i == 0) init(machine, nullptr);
    site_.start(machine);
    if (!has_list && (i > 0 || !confirms)) await();
  }
  if (confirms && count <= (has_list ? 2 : 1)) confirm_and_await(first);
  // So is the command of a first node whose cluster has grown under an earlier release.
  if (has_choice && !has_list && draw_(2) == 0) list_only_itself(first);
}

void Hands::confirm_and_await(Machine& machine) {
  console_.sleep(seconds(1) + up_to(seconds(4)));
  site_.tell(machine, "the operator confirms its cluster");
  if (Process* const own = site_.process_on(machine)) own->confirm();
  await();
}

void Hands::deploy_listed(std::size_t count, bool has_list, std::size_t inits) {
  const startup::Book list = prepare_site(count, has_list);
  for (Machine& one : std::span(site_.machines).first(count)) {
    enlist(one);
    if (has_list)
      one.unit = {.name = one.unit.name, .node = one.id, .peers = list, .no_bootstrap = true};
  }
  for (Machine& one : std::span(site_.machines).first(inits)) init_by_mistake(one);
  for (Machine* const one : site_.in_service()) {
    site_.start(*one);
    console_.sleep(up_to(seconds(2)));
  }
}

void Hands::carry_out(const Plan& plan) {
  members_.clear();
  destroyed_.clear();
  restored_ring_ = 0;
  restored_before_ = last_restored_;
  settled_ = console_.judge.present_keys();
  console_.sleep(seconds(1));
  for (Machine& one : site_.machines) {
    if (one.is_in_service) members_[one.id] = one.unit;
    one.other_disk.reset();
    one.unit.expected = 0;
    one.began_empty = false;
  }
  site_.is_hasty = true;
  for (const Step& step : plan) {
    if (step.machine->is_staging) continue;
    site_.tell(*step.machine, describe(step));
    take(step);
    console_.sleep(up_to(draw_(2) == 0 ? milliseconds(50) : seconds(2)));
    if (step.is_interrupted && step.machine != site_.discovery && !step.machine->is_staging)
      site_.simulation.power_loss(step.machine->id);
    if (step.kind == Step::Kind::kRecover) console_.sleep(seconds(1));
  }
  site_.is_hasty = false;
  for (Machine& one : site_.machines) {
    if (one.silence != Machine::Silence::kCutOff) continue;
    console_.sleep(up_to(seconds(8)));
    site_.tell(one, "is connected again");
    site_.set_silence(one, Machine::Silence::kNone);
  }
  for (Machine& one : site_.machines) {
    if (!std::exchange(one.lacks_volume, false)) continue;
    console_.sleep(up_to(seconds(8)));
    site_.tell(one, "its volume returns");
    site_.exchange_disks(one);
    if (one.is_in_service) site_.start(one);
  }
}

void Hands::take(const Step& step) {
  Machine& machine = *step.machine;
  if (step.kind == Step::Kind::kRestore || step.kind == Step::Kind::kForce ||
      step.kind == Step::Kind::kRename)
    machine.is_intact = false;
  switch (step.kind) {
    case Step::Kind::kStop: return site_.stop(machine);
    case Step::Kind::kStart: return start(step);
    case Step::Kind::kEmpty: return empty(machine);
    case Step::Kind::kRemove: return remove(machine);
    case Step::Kind::kRestore: return restore(machine);
    case Step::Kind::kEnlist: return enlist(machine);
    case Step::Kind::kRename: return rename(machine);
    case Step::Kind::kAwait: return await();
    case Step::Kind::kClone: return clone(machine);
    case Step::Kind::kStage: return stage(machine);
    case Step::Kind::kCutPower: return cut_power();
    case Step::Kind::kInit: return init_by_mistake(machine);
    case Step::Kind::kCutOff: return site_.set_silence(machine, Machine::Silence::kCutOff);
    case Step::Kind::kRecover:
      accept_loss_at(machine);
      return console_.recover(machine, /*from_aside=*/false);
    case Step::Kind::kForce:
      accept_loss_at(machine);
      machine.unit.forces_new_cluster = true;
      return start(step);
    case Step::Kind::kBackUp:
      if (auto saved = console_.back_up()) backup_ = std::move(saved);
      return;
    case Step::Kind::kDropFlags:
      machine.unit.restore = nullptr;
      machine.unit.forces_new_cluster = false;
      return;
    case Step::Kind::kDie:
    case Step::Kind::kRetire:
      if (step.is_silent) site_.set_silence(machine, Machine::Silence::kUntilStart);
      machine.is_in_service = false;
      return empty(machine);
  }
}

void Hands::start(const Step& step) {
  Machine& machine = *step.machine;
  if (site_.is_up(machine) || (!machine.is_in_service && &machine != site_.discovery)) return;
  if (step.lacks_volume && !std::exchange(machine.lacks_volume, true))
    site_.exchange_disks(machine);
  if (step.has_late_name) machine.named_from = console_.now() + up_to(seconds(10));
  site_.start(machine);
}

void Hands::empty(Machine& machine) {
  site_.empty(machine);
  if (!members_.contains(machine.id)) return;
  // A second time, it destroys what the procedure has put there.
  const bool has_run = !destroyed_.insert(machine.id).second && machine.has_run;
  if (has_run && may_have_lost_writes()) console_.judge.give_up_all();
  machine.has_run = false;
}

void Hands::remove(const Machine& machine) {
  const Overview before = console_.status();
  const bool has_served = before.exits_with_0 && console_.serves();
  // --force skips a check that a whole store passes.
  const bool is_forced = site_.interrupts && before.is_whole() && machine.id.value % 2 == 0;
  if (is_forced) site_.simulation.trace().reached(kForcedRemoval);
  if (console_.remove(machine.node, is_forced) && has_served && !console_.serves())
    console_.judge.object("keeps-quorum",
                          "the store takes no write since it has accepted the removal of node " +
                              std::to_string(machine.node.value));
}

void Hands::accept_loss_at(const Machine& machine) {
  // Only a node of three has a replica of each partition.
  const bool has_all =
      members_.contains(machine.id) && !destroyed_.contains(machine.id) &&
      (!(site_.kind.has_partitions() || site_.kind.is_ring()) || members_.size() <= 3);
  if (has_all) {
    console_.judge.give_up_except(settled_);
  } else {
    console_.judge.give_up_all();
  }
}

void Hands::restore(Machine& machine) {
  if (!backup_ || site_.is_up(machine)) return;
  if (site_.uses_init) {
    console_.judge.allow_new_store(backup_->keys);
    const bool has_shares = site_.kind.is_ring() && site_.discovery == nullptr;
    if (init(machine, backup_, restored_ring_) && has_shares) restored_ring_ = site_.last_created;
    console_.judge.note_restore(site_.last_created);
    return site_.start(machine);
  }
  if (!site_.kind.is_ring()) machine.unit = {machine.unit.name};
  machine.unit.restore = last_restored_ = backup_;
  // Members of a ring restore independently, so they derive its identity from the backup. A second
  // restore of that backup gives up the later keys, although the judge sees no new store.
  if (site_.kind.is_ring() && restored_before_ == backup_ && may_have_lost_writes())
    console_.judge.give_up_except(backup_->keys);
  console_.judge.allow_new_store(backup_->keys);
  site_.start(machine);
}

// The ring may have served in between, and may get the same identity again.
void Hands::restore_all() {
  if (backup_ != nullptr) console_.judge.give_up_except(backup_->keys);
  for (Machine* const one : site_.in_service()) site_.empty(*one);
  for (Machine* const one : site_.in_service()) restore(*one);
}

bool Hands::init(Machine& machine, std::shared_ptr<const Backup> backup, std::uint64_t share_of) {
  const Unit usual = machine.unit;
  machine.unit.restore = std::move(backup);
  machine.unit.expected = share_of;
  site_.last_created = 0;
  site_.run(machine, Machine::Program::kInit);
  machine.unit = usual;
  while (site_.is_up(machine)) console_.sleep(milliseconds(100));
  return site_.last_created != 0;
}

void Hands::init_by_mistake(Machine& machine) {
  if (machine.is_in_service && !site_.is_up(machine) && init(machine, nullptr))
    console_.judge.note_init(site_.last_created, machine);
}

// The machine keeps its addresses, and its node has the number 1, as a node of the first may have.
void Hands::stage(Machine& machine) {
  if (machine.is_in_service || std::ranges::any_of(site_.machines, &Machine::is_staging)) return;
  const bool is_expected = std::ranges::any_of(
      site_.processes(), [&](const Process* one) { return one->counts(machine.node); });
  // Without `plumbd init`, an empty node at the address of a member is that member.
  if (!site_.uses_init && (is_expected || !console_.status().is_whole())) return;
  site_.empty(machine);
  site_.set_silence(machine, Machine::Silence::kNone);
  machine.is_staging = true;
  machine.unit = {.name = machine.unit.name, .node = NodeId(1), .no_bootstrap = site_.uses_init};
  const std::shared_ptr<const Backup> backup = draw_(2) == 0 ? backup_ : nullptr;
  if (site_.uses_init) {
    init(machine, backup);
  } else {
    machine.unit.restore = backup;
    list_only_itself(machine);
  }
  site_.start(machine);
  if (!console_.serves_apart(machine))
    console_.judge.object("undisturbed", "a new cluster does not serve on " + machine.clients.host);
  machine.is_intact = true;
}

void Hands::cut_power() {
  for (const Machine& one : site_.machines) {
    if (site_.is_up(one)) site_.simulation.power_loss(one.id);
  }
  for (Machine& one : site_.machines) {
    if (one.is_staging || &one == site_.discovery) site_.start(one);
  }
}

void Hands::take_back_flags(Machine& machine) {
  if (members_.contains(machine.id) && members_.at(machine.id).name == machine.unit.name)
    machine.unit = members_.at(machine.id);
  take({Step::Kind::kDropFlags, &machine});
}

void Hands::enlist(Machine& machine) {
  const NodeId number = members_.contains(machine.id) ? machine.node : NodeId(++last_number_);
  machine.unit = {.name = machine.unit.name,
                  .node = site_.kind.is_ring() ? number : NodeId(),
                  .joins = true,
                  .no_bootstrap = site_.uses_init};
  machine.is_in_service = true;
}

void Hands::rename(Machine& machine) {
  const std::string name = "moved" + std::to_string(++last_number_);
  for (Machine& other : site_.machines) {
    for (auto& [node, address] : other.unit.peers) {
      if (address.host == machine.unit.name) address.host = name;
    }
  }
  machine.unit.name = name;
}

void Hands::clone(const Machine& original) {
  Machine& copy = site_.machines[site_.machines.size() - 2];
  if (site_.is_up(copy) || copy.is_in_service || copy.is_staging || !site_.is_up(original)) return;
  if (original.silence != Machine::Silence::kNone || copy.silence == Machine::Silence::kCutOff)
    return;
  site_.spare_commands();  // the original must keep running
  const bool was_whole = console_.status().is_whole() && console_.now() >= original.named_from;
  const Process* const first = site_.process_on(original);
  if (first == nullptr) return;
  // With --no-bootstrap, a copy looks for its original before it serves.
  const bool looks = site_.uses_init && console_.now() >= original.named_from;
  copy.is_lone_clone = first->is_only_voter() && !looks;
  site_.copy_disk(original, copy);
  const std::string name = copy.unit.name;
  copy.unit = original.unit;
  copy.unit.name = name;
  site_.start(copy);
  for (const TrueTime end = console_.now() + kCloneRunsFor; console_.now() < end;) {
    console_.sleep(milliseconds(100));
    const Process* const second = site_.process_on(copy);
    const auto calls_it = [second](const Process* one) { return one->calls(*second); };
    if (was_whole && second != nullptr && std::ranges::any_of(site_.processes(), calls_it))
      console_.judge.object("keeps-address", "a clone has taken the place of node " +
                                                 std::to_string(original.node.value) +
                                                 ", which runs");
  }
  if (!copy.is_lone_clone) return;
  if (was_whole && site_.is_up(copy) && console_.status().exits_with_0)
    console_.judge.object("status", "status exits with 0 beside a clone of the only member");
  site_.stop(copy);
  copy.is_lone_clone = false;
}

void Hands::await() {
  const TrueTime end = console_.now() + kAwaitAtMost;
  do {
    console_.sleep(milliseconds(500));
  } while (console_.now() < end && !console_.status().is_whole());
}

}  // namespace plumbline::procedures
