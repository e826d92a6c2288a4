#include "scenarios/stores/procedures/advisee.h"

#include <algorithm>
#include <set>

namespace plumbline::procedures {
namespace {

using Action = Advice::Action;

const trace::Probe kAdviceFollowed{"procedures.advice_followed", trace::Probe::Need::kOptional};

// Before each action, so that the store can help itself.
constexpr Duration kPatience = seconds(7);
constexpr int kActionsMax = 30;
constexpr int kTriesMax = 2;

bool has_exited(const Site& site, const Machine& machine) {
  return !site.is_up(machine) && !site.simulation.halted(machine.id).empty();
}

bool has_running_node(Site& site) {
  return std::ranges::any_of(site.machines, [&](const Machine& one) {
    return &one != site.discovery && !one.is_staging && site.is_up(one);
  });
}

}  // namespace

bool Advisee::settle() {
  Judge& judge = console_.judge;
  Overview overview;
  for (int round = 0; round < kActionsMax && !judge.has_objected(); ++round) {
    for (const TrueTime end = console_.now() + kPatience; console_.now() < end;) {
      const bool was_whole = overview.is_whole();
      if (was_whole) site_.spare_commands();
      console_.sleep(seconds(1));
      overview = console_.status();
      if (!was_whole || !overview.is_whole()) continue;
      // `status` cannot know a node that has refused to start, and that no member counts.
      const auto advises = [this](const Machine* one) {
        return has_exited(site_, *one) && one->advice;
      };
      if (round == 0 && std::ranges::any_of(site_.in_service(), advises)) break;
      // Nor can it know a stopped one. An operator who misses all keys starts such machines.
      if (round == 0 && judge.keys_at(*overview.best).empty()) {
        for (Machine* const one : site_.in_service()) site_.start(*one);
        break;
      }
      verify(overview);
      return !judge.has_objected();
    }
    read_logs(overview);
    const auto follow_one = [&](bool accepts_loss) {
      return std::ranges::any_of(overview.diagnosis.findings,
                                 [&](const auto& one) { return follow(one, accepts_loss); });
    };
    if (!follow_one(/*accepts_loss=*/false) && round > 1) follow_one(/*accepts_loss=*/true);
    if (overview.is_whole() && round == 0) console_.sleep(kPatience);
  }
  if (hands_.has_destroyed_all() && !hands_.is_deploying() && !overview.exits_with_0 &&
      overview.diagnosis.store == 0)
    return false;
  std::string left;
  for (const diagnosis::Finding& one : overview.diagnosis.findings)
    left += " " + sentence_of(one) + ".";
  judge.object("advice-helps", "the advice does not lead to a whole store." +
                                   (left.empty() ? " There is none." : left));
  return false;
}

void Advisee::verify(const Overview& overview) {
  Judge& judge = console_.judge;
  if (!console_.serves())
    judge.object("status", "status exits with 0, but the store takes no write");
  if (hands_.has_destroyed_all() && judge.keys_at(*overview.best).empty()) judge.give_up_all();
  judge.settle(*overview.best);
  for (const std::int64_t key : judge.keys_at(*overview.best)) {
    if (!judge.has_objected() && !console_.read(*overview.best, key) &&
        !console_.read(*overview.best, key))
      judge.object("status", "status exits with 0, but the store answers no read");
  }
  for (Machine& one : site_.machines) {
    one.is_intact = site_.process_on(one) != nullptr;
    one.is_in_service = one.is_intact && !one.is_staging;
    if (one.is_staging && !console_.serves_apart(one))
      judge.object("undisturbed", "the second cluster no longer serves on " + one.clients.host);
  }
  console_.chosen = 0;
}

// The last line of a node that has exited says what to do.
void Advisee::read_logs(const Overview& overview) {
  if (site_.discovery != nullptr) site_.start(*site_.discovery);
  for (Machine* const one : site_.in_service()) {
    // A node keeps waiting beside an interrupted `plumbd init`.
    if (one->advice && (has_exited(site_, *one) || one->advice->action == Action::kRepeatInit)) {
      carry_out(Advice(*one->advice), one);
    } else if (overview.diagnosis.store == 0 || !overview.diagnosis.has_member) {
      site_.start(*one);  // `status` reaches no member
    }
  }
}

Machine* Advisee::machine_of(NodeId node, const std::string& server) const {
  // A machine that waits to join again still has its former number.
  const auto rank = [this](const Machine& one) {
    const Process* const process = site_.process_on(one);
    return process != nullptr && process->store() != 0 ? 2 : int{site_.is_up(one)};
  };
  Machine* found = nullptr;
  for (Machine& one : site_.machines) {
    // A node that waits to join may not know its number, or may have had another one.
    if (one.clients.host == server && (one.node == node || !node || rank(one) == 1)) return &one;
    if (one.node != node) continue;
    if (one.is_in_service && (found == nullptr || rank(one) >= std::max(rank(*found), 1)))
      found = &one;
  }
  return found;
}

bool Advisee::follow(const diagnosis::Finding& finding, bool accepts_loss) {
  const auto attempt = [&](const Advice& advice) {
    // The survivor is not at the finding's server, although that may once have had its number.
    const std::string server = advice.action == Action::kRecover ? "" : finding.server;
    return advice.accepts_loss() == accepts_loss &&
           carry_out(advice, machine_of(advice.node, server));
  };
  int& tries = tries_[sentence_of(finding)];
  if ((tries < kTriesMax || !finding.if_gone) && attempt(finding.advice))
    return ++tries <= kTriesMax;
  return finding.if_gone && attempt(*finding.if_gone) && ++tries <= 2 * kTriesMax;
}

void Advisee::restart(Machine& machine) {
  site_.stop(machine);
  site_.start(machine);
}

bool Advisee::carry_out(const Advice& advice, Machine* machine) {
  if (advice.action == Action::kWait) return false;
  site_.simulation.trace().reached(kAdviceFollowed);
  site_.tell(machine != nullptr ? *machine : site_.machines.back(),
             "the advice is: " + sentence_of(advice));
  if (advice.accepts_loss()) return accept_loss(advice, machine);
  if (advice.action == Action::kRemove) return console_.remove(advice.node);
  if (advice.action == Action::kChooseCluster) return choose_cluster();
  if (machine == nullptr && advice.action == Action::kStartEmpty) {
    const auto gone = std::ranges::find(site_.machines, advice.node, &Machine::node);
    if (gone == site_.machines.end()) return false;
    machine = &*gone;
    if (std::exchange(machine->is_staging, false)) hands_.take_back_flags(*machine);
    machine->is_in_service = true;
  }
  if (machine == nullptr) return false;
  return carry_out_at(machine, advice);
}

// The operator knows which cluster was there, and which one a command has made.
bool Advisee::choose_cluster() {
  const std::uint64_t meant = console_.judge.meant();
  return std::exchange(console_.chosen, meant) != meant;
}

// If no machine is left to start, the cluster is to serve without the others.
bool Advisee::start_listed(const Machine& waiting) {
  bool has_started = false;
  for (Machine* const one : site_.in_service()) {
    has_started = has_started || (!site_.is_up(*one) && !has_exited(site_, *one));
    site_.start(*one);
  }
  Process* const own = site_.process_on(waiting);
  if (has_started || own == nullptr) return has_started;
  site_.tell(waiting, "the operator confirms its cluster");
  console_.judge.note_confirmation(own->store());
  own->confirm();
  return true;
}

bool Advisee::carry_out_at(Machine* machine, const Advice& advice) {
  switch (advice.action) {
    case Action::kReachPeers:
    case Action::kMeetOrConfirm: return false;  // read_logs() starts the members
    case Action::kStopCreating:
      for (Machine* const one : site_.in_service()) {
        if (one->unit.peers.size() != 1) continue;
        one->unit.peers.clear();
        restart(*one);
      }
      break;
    case Action::kRepeatRecovery: return accept_loss({Action::kRecover, advice.node}, machine);
    case Action::kExpectCluster:
      if (machine->unit.expected == console_.judge.meant()) hands_.enlist(*machine);
      machine->unit.expected = console_.judge.meant();
      break;
    case Action::kConfirm:
      if (Process* const own = site_.process_on(*machine);
          own && own->store() == console_.judge.meant())
        own->confirm();
      return true;
    case Action::kStartListed: return start_listed(*machine);
    case Action::kStop:
      site_.stop(*machine);
      machine->is_in_service = false;
      return true;
    case Action::kStart: site_.start(*machine); return true;
    case Action::kRestoreRecord: console_.send(advice); return true;
    case Action::kUseEmptyDiscovery:
      if (has_running_node(site_)) {
        site_.empty(*machine);
        hands_.take_back_flags(*machine);
        break;
      }
      site_.empty(*site_.discovery);
      site_.start(*site_.discovery);
      break;
    case Action::kPutBack:
      if (!machine->other_disk) return false;
      site_.exchange_disks(*machine);
      break;
    case Action::kJoinAgain: hands_.enlist(*machine); [[fallthrough]];
    case Action::kUndoInit:
    case Action::kStartEmpty: site_.empty(*machine); break;
    case Action::kDropFlag:
    case Action::kStopFormer: hands_.take_back_flags(*machine); break;
    case Action::kRepeatRestore: site_.empty(*machine); [[fallthrough]];
    case Action::kRepeatInit:
    case Action::kInit:
      if (advice.action == Action::kInit && !hands_.has_only_backup()) return false;
      site_.stop(*machine);
      hands_.restore(*machine);
      return true;
    case Action::kRestoreAll: hands_.restore_all(); return true;
    case Action::kNameAddresses:
      for (Machine* const one : site_.in_service()) {
        if (one->unit.peers.contains(advice.node))
          one->unit.peers[advice.node].host = machine->unit.name;
        restart(*one);
      }
      return true;
    default:
      for (Machine& one : site_.machines) {
        if (one.node == advice.node && !one.is_staging) site_.stop(one);
      }
  }
  restart(*machine);
  return true;
}

// While all acknowledged writes are on some disk, even such advice must lose none.
bool Advisee::accept_loss(const Advice& advice, Machine* machine) {
  const bool recovers = advice.action == Action::kRecover || advice.action == Action::kRecoverAside;
  if (recovers && (machine == nullptr || !advice.node)) return false;
  if (hands_.may_have_lost_writes()) {
    if (machine != nullptr) {
      hands_.accept_loss_at(*machine);
    } else {
      console_.judge.give_up_all();
    }
  }
  if (!recovers) {
    console_.send(advice);
    return true;
  }
  for (Machine& one : site_.machines) {
    if (!one.is_staging) site_.stop(one);
    one.is_in_service = &one == machine;
  }
  console_.judge.allow_new_store(console_.judge.present_keys());
  console_.recover(*machine, advice.action == Action::kRecoverAside);
  console_.sleep(seconds(2));
  site_.start(*machine);
  return true;
}

}  // namespace plumbline::procedures
