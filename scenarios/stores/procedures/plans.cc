#include "scenarios/stores/procedures/plans.h"

#include <algorithm>
#include <array>
#include <utility>

#include "scenarios/stores/procedures/store_kind.h"

namespace plumbline::procedures {
namespace {

using Kind = Step::Kind;
using Machines = std::vector<Machine*>;

constexpr std::size_t kUsualMembers = 3;
constexpr std::size_t kMostMembers = 5;

class Manual {
 public:
  Manual(Site& site, const Draw& draw) : site_(site), draw_(draw), all_(site.in_service()) {
    for (std::size_t i = 1; i < all_.size(); ++i) std::swap(all_[i], all_[draw(i + 1)]);
  }

  Plan draw() {
    if (all_.size() < kUsualMembers) {
      grow(kUsualMembers - all_.size());
      return plan_;
    }
    while (plan_.empty()) {
      switch (draw_(9)) {
        case 0:
          grow(std::min(1 + draw_(2), kMostMembers - std::min(kMostMembers, all_.size())));
          break;
        case 1: shrink({Kind::kRemove, Kind::kAwait, Kind::kRetire}); break;
        case 2: shrink({Kind::kDie, Kind::kRemove}); break;
        case 3: replace_disk(); break;
        case 4: move(); break;
        case 5: add(all_, {Kind::kStop, Kind::kStart, Kind::kAwait}); break;
        case 6: restart_all(); break;
        case 7: restore(); break;
        default: recover(); break;
      }
    }
    return plan_;
  }

  Plan draw_incident() {
    if (all_.size() < kUsualMembers) return draw();
    if (!has_fixed_members() && draw_(2) == 0) {
      grow(all_.size() == kUsualMembers ? 1 : 0);
      add(first(), {Kind::kBackUp, Kind::kRemove, Kind::kAwait, Kind::kRetire, Kind::kStage});
      all_ = others();
      if (draw_(2) == 0) {
        add(all_, {Kind::kStop, Kind::kStart, Kind::kAwait});
        return plan_;
      }
    }
    add(first(), {Kind::kCutPower});
    const std::size_t mishap = draw_(6);
    if (mishap == 1 || mishap > 3) {
      boot_founders_without_volumes();
    } else if (mishap != 0) {
      // The machine that has lost its disk boots first.
      add(first(), {Kind::kEmpty, Kind::kStart, Kind::kAwait});
    }
    add(all_, {Kind::kStart});
    return plan_;
  }

 private:
  bool has_fixed_members() const { return site_.kind.is_ring() && site_.discovery == nullptr; }
  Machines first() const { return {all_.front()}; }
  Machines others() const { return {all_.begin() + 1, all_.end()}; }

  void add(const Machines& machines, std::initializer_list<Kind> kinds) {
    for (Machine* const machine : machines) {
      for (const Kind kind : kinds) plan_.push_back({kind, machine});
    }
  }

  // A majority of the machines whose commands do not join a cluster. A single one loses its disk.
  void boot_founders_without_volumes() {
    Machines founders = all_;
    std::erase_if(founders, [](const Machine* one) { return one->unit.joins; });
    if (founders.empty()) founders = all_;
    if (founders.size() == 1) return add(founders, {Kind::kEmpty, Kind::kStart, Kind::kAwait});
    founders.resize(founders.size() / 2 + 1);
    for (Machine* const one : founders)
      plan_.push_back({.kind = Kind::kStart, .machine = one, .lacks_volume = true});
    add(first(), {Kind::kAwait});
  }

  void join(const Machines& machines) {
    add(machines, {Kind::kEmpty, Kind::kEnlist, Kind::kStart, Kind::kAwait});
  }

  void grow(std::size_t count) {
    for (Machine& one : site_.machines) {
      if (count == 0 || has_fixed_members() || one.is_in_service || one.is_staging ||
          &one == site_.discovery)
        continue;
      join({&one});
      --count;
    }
  }

  void shrink(std::initializer_list<Kind> kinds) {
    if (!has_fixed_members()) add(first(), kinds);
  }

  void replace_disk() {
    if (site_.discovery != nullptr && draw_(3) == 0)
      add({site_.discovery}, {Kind::kEmpty, Kind::kStart});
    add(first(), {Kind::kEmpty, Kind::kStart, Kind::kAwait});
  }

  void move() {
    add(first(), {Kind::kStop, Kind::kRename, Kind::kStart});
    for (Machine* const one : others()) {
      if (!one->unit.peers.empty()) add({one}, {Kind::kStop, Kind::kStart});
    }
  }

  void restart_all() {
    add(all_, {Kind::kStop});
    add(all_, {Kind::kStart});
  }

  void restore() {
    add(first(), {Kind::kBackUp});
    add(all_, {Kind::kStop});
    if (site_.discovery != nullptr) add({site_.discovery}, {Kind::kEmpty, Kind::kStart});
    add(has_fixed_members() ? all_ : first(), {Kind::kEmpty, Kind::kRestore, Kind::kDropFlags});
    add(first(), {Kind::kAwait});
    if (!has_fixed_members()) join(others());
  }

  void recover() {
    if (site_.kind.is_ring()) {
      add(others(), {Kind::kEmpty});
      return add(others(), {Kind::kStart});
    }
    add(others(), {Kind::kDie});
    if (site_.kind.has_etcd_flags && !site_.uses_init && draw_(2) == 0) {
      add(first(), {Kind::kStop, Kind::kForce, Kind::kAwait, Kind::kDropFlags});
    } else {
      add(first(), {Kind::kStop, Kind::kRecover, Kind::kStart, Kind::kAwait});
    }
    join(others());
  }

  Site& site_;
  const Draw& draw_;
  Machines all_;
  Plan plan_;
};

void keep_flags(Plan& plan) {
  std::erase_if(plan, [](const Step& one) { return one.kind == Kind::kDropFlags; });
}

// The same mistake is often made on all machines.
void spoil_starts(Plan& plan, std::size_t from, bool spreads, bool Step::* slip, const Site& site) {
  for (std::size_t i = from; i < plan.size(); ++i) {
    if (plan[i].kind != Kind::kStart || plan[i].machine == site.discovery) continue;
    plan[i].*slip = true;
    if (!spreads) return;
  }
}

}  // namespace

Plan draw_procedure(Site& site, const Draw& draw) { return Manual(site, draw).draw(); }

Plan draw_incident(Site& site, const Draw& draw) { return Manual(site, draw).draw_incident(); }

Plan plan_rival(Site& site) {
  const Machines all = site.in_service();
  const auto founder = std::ranges::find_if(all, [&](const Machine* one) {
    const Unit& unit = one->unit;
    return !unit.joins && !unit.no_bootstrap &&
           (unit.peers.size() == 1 || site.discovery != nullptr || (unit.restore && !unit.node));
  });
  if (founder == all.end() || all.size() < kUsualMembers) return {};
  Plan plan{{Kind::kCutPower, *founder}};
  for (Machine* const one : {site.discovery, *founder}) {
    if (one != nullptr) plan.insert(plan.end(), {{Kind::kEmpty, one}, {Kind::kStart, one}});
  }
  plan.push_back({Kind::kAwait, *founder});
  for (Machine* const one : all) plan.push_back({Kind::kStart, one});
  plan.push_back({Kind::kAwait, *founder});
  return plan;
}

void restart_with_flags(Plan& plan) {
  Plan restarts;
  for (const Step& step : plan) {
    if (step.kind != Kind::kDropFlags) continue;
    for (const Kind kind : {Kind::kStop, Kind::kStart, Kind::kAwait})
      restarts.push_back({kind, step.machine});
  }
  keep_flags(plan);
  plan.insert(plan.end(), restarts.begin(), restarts.end());
}

void spoil(Plan& plan, Site& site, const Draw& draw) {
  if (plan.empty()) return;
  const std::size_t at = draw(plan.size());
  const auto place = plan.begin() + static_cast<std::ptrdiff_t>(at);
  const Step step = *place;
  Machine* const any = site.in_service()[draw(site.in_service().size())];
  const bool is_typed =
      step.kind != Kind::kDie && step.kind != Kind::kCutPower && step.kind != Kind::kEnlist;
  switch (draw(8)) {
    case 0:
      if (is_typed) plan.erase(place);
      break;
    case 1:
      if (is_typed)
        plan.insert(place + static_cast<std::ptrdiff_t>(1 + draw(plan.size() - at)), step);
      break;
    case 2: place->is_interrupted = true; break;
    case 3:
      if (step.kind <= Kind::kForce && step.machine != site.discovery) place->machine = any;
      break;
    case 4: keep_flags(plan); break;
    case 5: spoil_starts(plan, at, draw(2) == 0, &Step::lacks_volume, site); break;
    case 6: spoil_starts(plan, at, draw(2) == 0, &Step::has_late_name, site); break;
    default: plan.insert(place, {Kind::kClone, any}); break;
  }
}

void add_silence_and_init(Plan& plan, Site& site, const Draw& draw) {
  const std::vector<Machine*> members = site.in_service();
  const std::size_t cut_at = draw(2 * plan.size() + 1);
  const bool runs_init = draw(2) == 0;
  Plan spoiled;
  for (std::size_t i = 0; i < plan.size(); ++i) {
    Step step = plan[i];
    if (i == cut_at) spoiled.push_back({Kind::kCutOff, members[draw(members.size())]});
    if (runs_init && step.kind == Kind::kStart && step.machine != site.discovery) {
      if (draw(3) == 0) spoiled.push_back({Kind::kCutOff, step.machine});
      spoiled.push_back({Kind::kInit, step.machine});
    }
    step.is_silent = step.kind == Kind::kDie && draw(2) == 0;
    spoiled.push_back(step);
  }
  plan = std::move(spoiled);
}

std::string describe(const Step& step) {
  constexpr std::array kWords = {"stops it",
                                 "starts it",
                                 "empties its directory",
                                 "removes it from the members",
                                 "restores the backup on it",
                                 "recovers it",
                                 "starts it with --force-new-cluster",
                                 "gives it the flags to join",
                                 "takes it out of service",
                                 "gives it another address",
                                 "takes a backup",
                                 "removes the flags for one occasion",
                                 "waits for a whole store",
                                 "clones its machine",
                                 "finds the machine gone",
                                 "finds all machines without power",
                                 "begins a second cluster on it",
                                 "runs `plumbd init` on it",
                                 "finds the machine cut off"};
  return std::string("the operator ") + kWords.at(static_cast<std::size_t>(step.kind)) +
         (step.lacks_volume ? ", without its volume" : "") +
         (step.has_late_name ? ", and its name follows late" : "") +
         (step.is_silent ? ", and silent" : "") +
         (step.is_interrupted ? ", which is interrupted" : "");
}

}  // namespace plumbline::procedures
