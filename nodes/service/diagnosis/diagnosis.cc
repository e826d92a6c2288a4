#include "nodes/service/diagnosis/diagnosis.h"

#include <algorithm>
#include <utility>

#include "nodes/base/hex.h"

namespace plumbline::diagnosis {
namespace {

using Action = Advice::Action;
using Data = Report::Data;
using Addresses = std::map<NodeId, std::string>;

std::string name_of(NodeId node) { return "node " + std::to_string(node.value); }

// The caller has another address for the node than that node has.
bool misses(const Report& caller, const Report& one) {
  return one.addresses.contains(one.node) && caller.addresses.contains(one.node) &&
         one.addresses.at(one.node) != caller.addresses.at(one.node);
}

// The servers that have one identity.
struct Side {
  void add(const Report& report) {
    if (best == nullptr || report.progress > best->progress) best = &report;
    if (report.origin.cause() > origin.cause()) origin = report.origin;
    has_quorum = has_quorum || report.has_quorum;
    is_named = is_named || report.is_named;
    rival = std::max(rival, report.rival);
    nodes.insert(report.node);
    reports.push_back(&report);
  }
  bool has_run_any_of(const Side& other, bool at_same_address) const {
    return std::ranges::any_of(other.reports, [&](const Report* one) {
      return best->have_run.contains(one->node) && !(at_same_address && misses(*best, *one));
    });
  }
  // Its nodes have lost their data, and have founded it without the members that still have theirs.
  // A node that has joined it since may have the number of such a member, but not its address.
  bool is_second_to(const Side& other) const {
    const auto has_left = [&](bool at_same_address) {
      return other.has_run_any_of(*this, at_same_address) &&
             !has_run_any_of(other, at_same_address);
    };
    if (rival != 0 || other.rival != 0) return rival == other.best->store;
    return origin.cause() == wire::Origin::BY_DEFAULT &&
           (has_left(/*at_same_address=*/false) || has_left(/*at_same_address=*/true));
  }
  // `plumbd init` has created it empty, and it has accepted no write.
  bool has_nothing() const {
    return origin.cause() == wire::Origin::BY_COMMAND &&
           std::ranges::none_of(reports, &std::string::empty, &Report::awaited);
  }

  const Report* best = nullptr;
  wire::Origin origin;
  bool has_quorum = false;
  bool is_named = false;
  std::uint64_t rival = 0;
  std::set<NodeId> nodes;
  std::vector<const Report*> reports;
};

class Doctor {
 public:
  explicit Doctor(const std::vector<Report>& reports) : reports_(reports) {
    result_.store = choose_store(reports);
    side_ = side_of(result_.store);
    // An empty node at the address of a member does not know yet that it is that member.
    for (Report& one : reports_) {
      for (const auto& [node, address] : one.waits_for.empty() ? Addresses() : best().addresses) {
        if (is_member(node) && one.addresses == Addresses{{one.node, address}}) {
          one.node = node;
          one.data = Data::kLost;
        }
      }
    }
  }

  Diagnosis run() {
    for (const Report& one : reports_) {
      if (one.waits_for.empty()) {
        examine(one);
      } else {
        examine_waiting(one);
      }
    }
    for (const Report* const one : side_.reports) examine_callers(*one);
    // This may end the doubts of the nodes that wait.
    std::stable_partition(result_.findings.begin(), result_.findings.end(), [](const Finding& one) {
      return one.advice.action == Action::kUndoInit;
    });
    const auto is_in = [this](const Report& one) { return is_member(one.node); };
    result_.has_member = best().members.empty() || std::ranges::any_of(reports_, is_in);
    // A node that has left does not know where the members are now.
    if (!result_.has_member) return result_;
    for (const NodeId node : best().members) {
      const bool is_followed = node == best().leader;
      if (std::ranges::count(reports_, node, &Report::node) != 0 || is_followed) continue;
      add({name_of(node) + " does not answer", "", {Action::kStart, node}, do_without(node)});
    }
    result_.awaits_members = !best().awaited.empty();
    if (result_.awaits_members) {
      add({"the cluster of " + name_of(best().node) + " at " + best().server + " " + best().awaited,
           best().server,
           {Action::kStartListed, best().node}});
    }
    if (best().discovery_lacks_record) {
      result_.findings.insert(result_.findings.begin(),
                              {"the discovery lacks the record of this ring",
                               best().server,
                               {Action::kRestoreRecord, best().node}});
    }
    return result_;
  }

 private:
  const Report& best() const { return *side_.best; }
  bool is_member(NodeId node) const { return best().members.contains(node); }
  void add(Finding finding) { result_.findings.push_back(std::move(finding)); }

  Side side_of(std::uint64_t store) const {
    Side side;
    for (const Report& one : reports_) {
      if (one.store == store) side.add(one);
    }
    return side;
  }

  // Otherwise only the operator knows which of the two stores is to go on.
  bool is_surely_astray(const Report& one) const {
    const Side other = side_of(one.store);
    return !other.is_named || other.has_nothing() ||
           (other.rival == result_.store && side_.rival == 0);
  }

  void examine_callers(const Report& one) {
    if (one.rival != 0) {
      result_.is_one = false;
      add({name_of(one.node) + " refuses clients, because a start has created its cluster " +
               hex16(one.store) + " at an address where the cluster " + hex16(one.rival) +
               " expects a member; to return to that one, name its servers too",
           one.server,
           {Action::kConfirm, one.node}});
    }
    for (const std::uint64_t other : one.other_stores) {
      if (other != one.rival)
        result_.remarks.push_back(name_of(one.node) + " of the cluster " + hex16(one.store) +
                                  " ignores the calls of the cluster " + hex16(other));
    }
  }

  void examine_waiting(const Report& one) {
    // A cluster with a quorum would have taken it in, so its command has no address of a member.
    const bool is_misled = side_.has_quorum && !one.is_of_ring && !one.needs_identity;
    if (one.data == Data::kLost && !one.needs_identity && !is_misled) return examine_data(one);
    if (result_.store != 0 && one.node && side_.nodes.contains(one.node))
      return add({name_of(one.node) + " runs a second time, at " + one.server,
                  one.server,
                  {Action::kStop, one.node}});
    const Action alone = one.may_have_cluster ? Action::kReachPeers : Action::kInit;
    const Action otherwise = result_.store == 0 ? alone : Action::kWait;
    add({"the node at " + one.server + " waits: " + one.waits_for, one.server,
         is_misled ? Advice{Action::kJoinAgain, one.node, best().server}
                   : Advice{one.needs_identity ? Action::kExpectCluster : otherwise, one.node}});
  }

  Advice last_resort() const {
    if (best().is_of_ring) return {Action::kRefill};
    return {Action::kRecover, best().data == Data::kWhole ? best().node : NodeId()};
  }

  std::optional<Advice> do_without(NodeId gone) const {
    if (best().waits_to_found) return std::nullopt;
    if (!best().is_of_ring) return side_.has_quorum ? Advice{Action::kRemove, gone} : last_resort();
    // A refill may need the answers of all owners, and a removal waits for the refill.
    if (std::ranges::count(reports_, Data::kFilling, &Report::data) == 0)
      return Advice{Action::kRemove, gone};
    return Advice{Action::kStartEmpty, gone, "--node " + std::to_string(gone.value)};
  }

  // Another process has its number, and is the one that the members work with.
  bool has_double(const Report& one) const {
    return std::ranges::any_of(reports_, [&](const Report& other) {
      if (other.node != one.node || other.store != result_.store) return false;
      if (one.is_of_ring)
        return !other.hears_no_member() && (one.hears_no_member() || one.store != other.store);
      return misses(other, one) && !misses(best(), other);
    });
  }

  // Nodes may reach each other through proxies, so another address counts only beside a symptom.
  const Report* find_misled(const Report& one) const {
    const auto found = std::ranges::find_if(reports_, [&](const Report& caller) {
      const bool is_cut_off =
          !caller.has_quorum || !one.has_quorum || one.unheard.contains(caller.node);
      const bool is_ours = caller.store == result_.store || caller.data == Data::kLost;
      return is_cut_off && is_ours && is_member(caller.node) && !has_double(caller) &&
             misses(caller, one);
    });
    return found == reports_.end() ? nullptr : &*found;
  }

  // A member of a ring that answers us, but not this node, which suffers from that.
  NodeId find_unheard(const Report& one) const {
    if (!one.is_of_ring || (one.data == Data::kWhole && !one.hears_no_member())) return {};
    const auto found = std::ranges::find_first_of(one.unheard, side_.nodes);
    return found == one.unheard.end() ? NodeId() : *found;
  }

  Advice way_back(const Report& stray) const {
    if (side_of(stray.store).has_nothing()) return {Action::kUndoInit, stray.node};
    if (!is_member(stray.node) || has_double(stray)) return {Action::kStop, stray.node};
    if (is_out_of_sight(stray)) return {Action::kJoinAgain, stray.node, best().server};
    return {Action::kStartEmpty, stray.node};
  }

  // No member calls it at its present address, so it does not find the store by itself.
  bool is_out_of_sight(const Report& stray) const {
    const bool is_unknown = !best().addresses.empty() && !best().addresses.contains(stray.node);
    return is_unknown || (!stray.is_of_ring && side_.has_quorum && misses(best(), stray));
  }

  void examine(const Report& one) {
    const auto find = [&](const std::string& problem, Action action) {
      add({name_of(one.node) + " " + problem, one.server, {action, one.node}});
    };
    if (one.store != 0 && one.store != result_.store) {
      result_.is_one = false;
      add({name_of(one.node) + " has the data of another store (" + hex16(one.store) + " at " +
               one.server + ", not " + hex16(result_.store) + ")",
           one.server, is_surely_astray(one) ? way_back(one) : Advice{Action::kChooseCluster}});
    } else if (result_.store != 0 && one.joined_store != 0 && one.joined_store != result_.store) {
      find("waits for the data of the cluster " + hex16(one.joined_store), Action::kStartEmpty);
    } else if (result_.store != 0 && !is_member(one.node)) {
      const bool may_join = one.data == Data::kFilling || !side_.has_quorum;
      // If the members have lost their data, their advice needs this node.
      const bool has_last_copy = side_.reports.size() == 1 &&
                                 std::ranges::count(reports_, Data::kLost, &Report::data) != 0;
      const bool stays = has_last_copy || (may_join && one.members.contains(one.node));
      find("is no member of this store", stays ? Action::kWait : Action::kStop);
    } else if (one.is_displaced) {
      find("at " + one.server + " has lost its place to a process with the same number",
           Action::kRestart);
    } else if (has_double(one)) {
      // A copy of the only member needs no other node to serve.
      if (one.has_quorum && one.members.size() == 1) result_.is_one = false;
      find("runs a second time, at " + one.server, Action::kStop);
    } else if (one.waits_to_found && (result_.store == 0 || one.members.size() == 1)) {
      examine_founder(one);
    } else if (const Report* const caller = find_misled(one)) {
      find("is at " + one.addresses.at(one.node) + ", but " + name_of(caller->node) +
               " calls it at " + caller->addresses.at(one.node),
           Action::kNameAddresses);
    } else if (const NodeId silent = find_unheard(one)) {
      find("at " + one.server + " gets no message from " + name_of(silent), Action::kNameAddresses);
    } else {
      examine_data(one);
    }
  }

  void examine_founder(const Report& one) {
    if (result_.store != 0 && !is_out_of_sight(one)) return examine_data(one);
    add({name_of(one.node) + " has an empty directory, and waits to create a cluster", one.server,
         result_.store == 0 ? Advice{Action::kMeetOrConfirm, one.node}
                            : Advice{Action::kJoinAgain, one.node, best().server}});
  }

  void examine_data(const Report& one) {
    const std::string node = name_of(one.node);
    const std::string aside =
        one.aside.empty() ? "" : ", and has set older data aside in " + one.aside;
    const bool heals = side_.has_quorum && !one.is_of_ring;
    if (one.data == Data::kWhole || (one.data == Data::kNone && result_.store == 0)) return;
    if (one.data == Data::kNotRestored) {
      add({node + " has not restored the backup",
           one.server,
           {Action::kRestoreAll, one.node},
           last_resort()});
    } else if (one.data == Data::kFilling || (heals && aside.empty())) {
      add({node + " counts in no quorum yet" + aside, one.server, {Action::kWait, one.node}});
    } else {
      const bool has_last_copy =
          !aside.empty() && !one.is_of_ring && (heals || best().data != Data::kWhole);
      add({node + " has lost its data" + aside,
           one.server,
           {Action::kPutBack, one.node},
           has_last_copy ? Advice{Action::kRecoverAside, one.node} : last_resort()});
    }
  }

  std::vector<Report> reports_;
  Side side_;
  Diagnosis result_;
};

}  // namespace

std::string sentence_of(const Finding& finding) {
  const std::string first = finding.problem + "; " + sentence_of(finding.advice);
  if (!finding.if_gone) return first;
  if (!finding.if_gone->accepts_loss())
    return first + ", or " + sentence_of(*finding.if_gone) + " if it is permanently lost";
  return first + ". If that is permanently lost, " + sentence_of(*finding.if_gone);
}

std::uint64_t choose_store(const std::vector<Report>& reports) {
  std::map<std::uint64_t, Side> sides;
  for (const Report& one : reports) {
    if (one.store != 0) sides[one.store].add(one);
  }
  const auto rank = [&](const auto& entry) {
    const Side& side = entry.second;
    const bool is_second = std::ranges::any_of(
        sides, [&](const auto& other) { return side.is_second_to(other.second); });
    const bool is_asked_for = side.origin.cause() >= wire::Origin::ON_PURPOSE;
    return std::tuple(side.is_named, !is_second, !side.has_nothing(), side.has_quorum,
                      side.nodes.size(), is_asked_for);
  };
  return sides.empty() ? 0 : std::ranges::max_element(sides, {}, rank)->first;
}

Diagnosis diagnose(const std::vector<Report>& reports) {
  return reports.empty() ? Diagnosis{.has_member = false} : Doctor(reports).run();
}

Finding diagnose_range(const mkv::Partition& range) {
  const std::set<std::uint32_t> missing(range.missing().begin(), range.missing().end());
  const std::string number = std::to_string(range.id() != 0 ? range.id() : range.group());
  std::string problem = (range.id() != 0 ? "partition " : "vacant group ") + number;
  const char* separator = missing.size() == 1 ? " is missing its replica on node "
                                              : " is missing its replicas on nodes ";
  for (const std::uint32_t node : missing)
    problem += std::exchange(separator, ",") + std::to_string(node);
  const auto survivor =
      std::find_if(range.nodes().begin(), range.nodes().end(),
                   [&](const mkv::Node& node) { return !missing.contains(node.number()); });
  const bool has_copy = survivor != range.nodes().end();
  if (has_copy && (range.leader() != 0 || 2 * range.missing_size() <= range.nodes_size()))
    return {problem, "", {Action::kWait}};
  const std::string subject = (range.id() != 0 ? "" : "--group ") + number;
  const Advice loss = has_copy ? Advice{Action::kPromote, NodeId(survivor->number()), subject}
                               : Advice{Action::kReset, {}, subject};
  if (!has_copy) problem += "; no copy is left";
  if (range.awaited().empty()) return {problem, "", loss};
  return {problem + (has_copy ? "" : " on the disks in use"),
          "",
          {Action::kPutBack, NodeId(range.awaited(0))},
          loss};
}

}  // namespace plumbline::diagnosis
