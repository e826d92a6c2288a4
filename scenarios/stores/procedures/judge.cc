#include "scenarios/stores/procedures/judge.h"

#include <algorithm>

#include "nodes/base/hex.h"

namespace plumbline::procedures {
namespace {

const trace::Probe kFoundedAlone{"procedures.founded_out_of_reach", trace::Probe::Need::kOptional};
const trace::Probe kRivalDetected{"procedures.rival_detected", trace::Probe::Need::kOptional};
const trace::Probe kStoreReplaced{"procedures.store_replaced", trace::Probe::Need::kOptional};

constexpr Duration kAnswerWithin = milliseconds(1500);
constexpr Duration kGiveWayWithin = seconds(5);
constexpr Duration kClocksApart = seconds(10);

// The first digit spreads the keys over the partitions.
std::string name_of(std::int64_t key) {
  return "k" + std::to_string(key % 10) + "-" + std::to_string(key);
}

}  // namespace

void Judge::object(const char* property, const std::string& sentence) {
  recorder_.object(property, sentence);
}

std::uint64_t Judge::admit(const Process* process) {
  const std::uint64_t store = process == nullptr ? 0 : process->store();
  // No node can know that it is a copy of the only voter; docs/operating/disks.md says so.
  if (store == 0 || process->machine().is_lone_clone) return 0;
  if (seen_.insert(store).second) {
    const auto any_has = [&](bool (Process::*fact)() const) {
      return std::ranges::any_of(site_.processes(), [&](const Process* one) {
        return one->store() == store && (one->*fact)();
      });
    };
    if (inits_.contains(store) && !has_majority(store)) {
      object("one-store", process->machine().clients.host + " answers for the new store " +
                              hex16(store) + ", which most of its listed machines lack");
    } else if (present_ == 0) {
      keys_[present_ = store];
    } else if (inits_.contains(store)) {
      // With most machines in it, the operator has replaced the present store by an empty one.
      keys_[store] = {};
      allow_new_store({});
    } else if (of_new_store_ && (restored_.contains(store) || any_has(&Process::is_on_purpose))) {
      keys_[store] = *of_new_store_;
      floors_.emplace(store, highest_before_);
    } else if (!site_.uses_init && !any_has(&Process::has_ignored_survivor) &&
               (any_has(&Process::may_have_founded) || founded_empty_.contains(store))) {
      // The limit that docs/operating/bootstrap.md states.
      site_.simulation.trace().reached(kFoundedAlone);
      unreached_.insert(store);
    }
  }
  if (keys_.contains(store)) return store;
  const Machine& machine = process->machine();
  const std::string fact = machine.clients.host + " answers for the store " + hex16(store) +
                           ", not for " + hex16(present_);
  if (!unreached_.contains(store)) {
    object("one-store", fact);
  } else if (called_since_.contains(machine.id) &&
             site_.simulation.now() > called_since_.at(machine.id) + kGiveWayWithin) {
    object("one-store", fact + ", which has a quorum and has been calling it for 5 s");
  }
  return 0;
}

void Judge::note_init(std::uint64_t store, const Machine& machine) {
  inits_[store] = {&machine, site_.count_listed(machine)};
}

void Judge::note_confirmation(std::uint64_t store) {
  if (inits_.contains(store)) inits_.at(store).listed = 1;
}

bool Judge::has_majority(std::uint64_t store) {
  Init& init = inits_.at(store);
  // The list may have become shorter before the first start.
  init.listed = std::min(init.listed, site_.count_listed(*init.first));
  for (const Process* const one : site_.processes()) {
    if (one->store() == store) init.joined.insert(one->machine().id);
  }
  return 2 * init.joined.size() > init.listed;
}

std::uint64_t Judge::meant() const {
  for (const Process* const one : site_.processes()) {
    const bool is_asked_for =
        keys_.contains(one->store()) ||
        (of_new_store_ && one->is_on_purpose() && !seen_.contains(one->store()));
    if (one->store() != 0 && one->store() != present_ && (is_asked_for || present_ == 0))
      return one->store();
  }
  return present_;
}

// Nothing outside stops a healthy cluster.
void Judge::watch_outside(const Machine& machine) {
  const Process* const own = site_.process_on(machine);
  const std::string& name = machine.clients.host;
  if (const std::uint64_t rival = own != nullptr ? own->rival() : 0) {
    site_.simulation.trace().reached(kRivalDetected);
    if (site_.uses_init || machine.is_staging)
      object("undisturbed", name + " refuses clients because of the cluster " + hex16(rival));
  }
  if (machine.is_intact && !site_.is_up(machine) && !site_.simulation.halted(machine.id).empty())
    object("undisturbed",
           name + " has intact data, but exits: " + site_.simulation.halted(machine.id));
  if (own == nullptr || !machine.is_staging || own->store() == 0) return;
  for (const Process* const other : site_.processes()) {
    if (other->store() == own->store())
      object("undisturbed", name + " is of another cluster, but has the store of " +
                                other->machine().clients.host);
  }
}

void Judge::watch() {
  const std::vector<Process*> all = site_.processes();
  for (const auto& [store, init] : inits_) has_majority(store);
  for (const Machine& machine : site_.machines) {
    const Process* const own = site_.process_on(machine);
    watch_outside(machine);
    if (own != nullptr && own->may_have_founded() && !own->has_ignored_survivor())
      founded_empty_.insert(own->store());
    const auto calls_it = [&](const Process* other) {
      return other->store() == present_ && other->has_quorum() && other->counts(own->node()) &&
             other->calls(*own);
    };
    if (own != nullptr && own->store() != present_ && std::ranges::any_of(all, calls_it)) {
      called_since_.emplace(machine.id, site_.simulation.now());
    } else {
      called_since_.erase(machine.id);
    }
  }
}

bool Judge::write(Yield& yield, World& world, const Machine& machine, std::uint32_t client) {
  const std::int64_t key = ++next_key_;
  const Incarnation before = site_.simulation.incarnation(machine.id);
  const std::size_t index =
      recorder_.invoked(client, checker::Function::kWrite, name_of(key), {checker::Value(key)});
  std::uint64_t revision = 0;
  const Call call{yield, world, machine.clients, world.clock.now() + kAnswerWithin, &revision};
  const bool is_done = site_.kind.access(call, name_of(key), /*writes=*/true).value_or(false);
  recorder_.answered(index, is_done ? checker::Outcome::kOk : checker::Outcome::kUnknown);
  if (!is_done || before != site_.simulation.incarnation(machine.id)) return false;
  const std::uint64_t store = admit(site_.process_on(machine));
  if (store != 0 && !has_given_up_) keys_[store].insert(key);
  if (store != 0 && !site_.kind.is_ring()) check_revision(machine, store, revision);
  return true;
}

// The limit that docs/operating/backups.md states: a store that has begun by one clock may be
// ahead of another clock, for as long as they differ.
std::uint64_t Judge::highest_given() const {
  std::uint64_t highest = 0;
  for (const auto& [store, given] : given_) {
    if (!floors_.contains(store) || site_.simulation.now() > given.since + kClocksApart)
      highest = std::max(highest, given.highest);
  }
  return highest;
}

void Judge::check_revision(const Machine& machine, std::uint64_t store, std::uint64_t revision) {
  Given& given = given_.try_emplace(store, Given{site_.simulation.now()}).first->second;
  given.highest = std::max(given.highest, revision);
  if (!floors_.contains(store) || revision > floors_.at(store)) return;
  object("new-revisions", machine.clients.host + " gives a write the revision " +
                              std::to_string(revision) + ", but a client has got " +
                              std::to_string(floors_.at(store)) + " before that store began");
}

bool Judge::read(Yield& yield, World& world, const Machine& machine, std::int64_t key) {
  const Call call{yield, world, machine.clients, world.clock.now() + kAnswerWithin};
  const Incarnation before = site_.simulation.incarnation(machine.id);
  const std::optional<bool> is_there = site_.kind.access(call, name_of(key), /*writes=*/false);
  if (!is_there || before != site_.simulation.incarnation(machine.id)) return false;
  const std::uint64_t store = admit(site_.process_on(machine));
  if (!*is_there && store != 0 && keys_[store].contains(key)) {
    object("last-copy", machine.clients.host + " calls the acknowledged key " + name_of(key) +
                            " absent, although the operator has not given it up");
  }
  return true;
}

Judge::Keys Judge::keys_at(const Machine& machine) const {
  const Process* const process = site_.process_on(machine);
  return process != nullptr && keys_.contains(process->store()) ? keys_.at(process->store())
                                                                : Keys();
}

// After two such commands, either may have made the new store.
void Judge::allow_new_store(const Keys& keys) {
  if (!of_new_store_) {
    of_new_store_ = keys;
    highest_before_ = highest_given();
  }
  std::erase_if(*of_new_store_, [&](std::int64_t key) { return !keys.contains(key); });
}

void Judge::give_up_except(const Keys& kept) {
  has_given_up_ = true;
  for (auto& [store, keys] : keys_)
    std::erase_if(keys, [&](std::int64_t key) { return !kept.contains(key); });
  allow_new_store(kept);
}

void Judge::settle(const Machine& machine) {
  const Process* const process = site_.process_on(machine);
  const std::uint64_t store = process == nullptr ? 0 : process->store();
  for (const Process* const other : site_.processes()) {
    if (other->store() != 0 && other->store() != store)
      object("status",
             "status exits with 0, but " + other->machine().clients.host + " has another store");
  }
  if (!keys_.contains(store) && !expects_nothing()) {
    object("last-copy", "the advice has led to the store " + hex16(store) +
                            ", which lacks the keys of " + hex16(present_));
  }
  if (store != present_) site_.simulation.trace().reached(kStoreReplaced);
  keys_ = {{store, keys_[store]}};
  present_ = store;
  seen_ = {store};
  inits_.clear();
  restored_.clear();
  unreached_.clear();
  founded_empty_.clear();
  of_new_store_.reset();
  has_given_up_ = false;
}

}  // namespace plumbline::procedures
