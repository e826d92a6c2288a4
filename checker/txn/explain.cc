#include "checker/txn/explain.h"

#include <algorithm>
#include <set>
#include <utility>

#include "checker/history/store_text.h"
#include "checker/history/text.h"

namespace plumbline::checker::txn {
namespace {

// Of a longer cycle a sentence says only how it closes; the argument has the rest.
constexpr std::size_t kHopsSaid = 4;
constexpr std::size_t kStepsSaid = 12;

// So that the last hop is the one to wonder about: real time, else an anti-dependency.
Cycle rotated(Cycle cycle) {
  for (const EdgeKind last : {EdgeKind::kRealtime, EdgeKind::kRw}) {
    const auto at =
        std::find_if(cycle.begin(), cycle.end(), [&](const Hop& hop) { return hop.kind == last; });
    if (at == cycle.end()) continue;
    std::rotate(cycle.begin(), at + 1, cycle.end());
    break;
  }
  return cycle;
}

std::string bare_key(const Key& key) {
  const std::string text = to_text(*key.name);
  return key.name->is_string() && text.back() == '"' ? text.substr(1, text.size() - 2) : text;
}

std::string edge_name(EdgeKind kind) {
  switch (kind) {
    case EdgeKind::kWw: return "ww";
    case EdgeKind::kWr: return "wr";
    case EdgeKind::kRw: return "rw";
    case EdgeKind::kSession: return "session";
    default: return "real time";
  }
}

std::string step_text(const Step& step, const Key& key, const std::string& name) {
  if (step.reads()) return "read " + to_text(*step.value) + " of " + name;
  return (key.is_list() ? "append " : "write ") + to_text(*step.value) + " to " + name;
}

}  // namespace

Report Explainer::report(const Finding& finding) const {
  Report report;
  report.verdict = Verdict::kInvalid;
  report.topic = name_of(finding.anomaly);
  report.sentence = sentence(finding);
  if (finding.key != kNone) report.key = bare_key(compiled_.keys[finding.key]);
  std::vector<std::uint32_t> involved = finding.transactions;
  const Cycle cycle = rotated(finding.cycle);
  for (const Hop& hop : cycle) involved.push_back(hop.from);
  for (const std::size_t i : orders_behind(cycle)) {
    for (const Hop& hop : versions_.orders[i].path) {
      involved.insert(involved.end(), {hop.from, hop.to});
    }
  }
  report.argument = argument(finding, cycle);
  for (const Hop& hop : cycle) {
    report.cycle.push_back({compiled_.transactions[hop.from].index,
                            compiled_.transactions[hop.to].index, edge_name(hop.kind),
                            why(hop, [this](std::uint32_t txn) { return index_name(txn); })});
  }
  std::sort(involved.begin(), involved.end());
  involved.erase(std::unique(involved.begin(), involved.end()), involved.end());
  report.from = kNever;
  for (const std::uint32_t transaction : involved) {
    const std::uint32_t index = compiled_.transactions[transaction].index;
    const Operation& op = history_.operations[index];
    report.witness.push_back(index);
    report.from = std::min(report.from, op.invoked_at);
    report.to = std::max(report.to, op.returned_at == kNever ? op.invoked_at : op.returned_at);
  }
  std::sort(report.witness.begin(), report.witness.end());
  return report;
}

std::string Explainer::sentence(const Finding& finding) const {
  if (!finding.cycle.empty()) return cycle_sentence(rotated(finding.cycle));
  return direct_sentence(finding, [this](std::uint32_t txn) { return index_name(txn); });
}

std::vector<std::size_t> Explainer::orders_behind(const Cycle& cycle) const {
  std::set<std::size_t> all;
  const auto add = [&](const Cycle& path) {
    for (const Hop& hop : path) {
      const std::size_t i = order_of(hop);
      if (i < versions_.orders.size()) all.insert(i);
    }
  };
  add(cycle);
  // A path relies only on what precedes it.
  for (auto at = all.rbegin(); at != all.rend(); ++at) add(versions_.orders[*at].path);
  return {all.begin(), all.end()};
}

std::size_t Explainer::order_of(const Hop& hop) const {
  const std::size_t none = versions_.orders.size();
  if (hop.kind != EdgeKind::kWw && hop.kind != EdgeKind::kRw) return none;
  if (none == 0 || !direct_why(hop, [](std::uint32_t) { return std::string(); }).empty())
    return none;
  const std::vector<Versions::Read> reads = reads_of(hop.from);
  for (std::size_t i = 0; i < none; ++i) {
    const Versions::Order& order = versions_.orders[i];
    if (element(order.newer).transaction != hop.to) continue;
    if (hop.kind == EdgeKind::kWw && element(order.older).transaction == hop.from) return i;
    const auto saw = [&](auto& read) { return read.version == order.older && read.replaced_known; };
    if (hop.kind == EdgeKind::kRw && std::any_of(reads.begin(), reads.end(), saw)) return i;
  }
  return none;
}

// The path, as a reason for the order.
std::string Explainer::order_text(const Versions::Order& order, const Name& name) const {
  const Element& newer = element(order.newer);
  const std::string then = state_text(order.newer);
  std::string out = "key " + bare_key(compiled_.keys[newer.key]) + " had " +
                    state_text(order.older) + " before " + then + " because ";
  for (const Hop& hop : order.path) out += why(hop, name) + ", ";
  const std::uint32_t last = order.path.back().to;
  return out + "and " + name(last) +
         (last == newer.transaction ? " " + wrote(newer.key) : " read") + " " + then;
}

std::string Explainer::cycle_sentence(const Cycle& cycle) const {
  const Name name = [this](std::uint32_t txn) { return index_name(txn); };
  const Hop& last = cycle.back();
  std::string out = "no order of the transactions explains their reads: ";
  const std::size_t first_order = order_of(cycle.front());
  const std::size_t last_order = order_of(last);
  if (cycle.size() == 2 && std::max(first_order, last_order) < versions_.orders.size()) {
    return out + order_text(versions_.orders[first_order], name) + "; but " +
           order_text(versions_.orders[last_order], name);
  }
  if (cycle.size() > kHopsSaid) {
    out += name(cycle.front().from) + " comes before " + name(last.from) + " through " +
           std::to_string(cycle.size() - 2) + " other transactions";
  }
  for (std::size_t i = 0; i + 1 < cycle.size() && cycle.size() <= kHopsSaid; ++i) {
    out += (i == 0 ? "" : ", ") + name(cycle[i].from) + " comes before " + name(cycle[i].to) +
           " because " + why(cycle[i], name);
  }
  return out + ", but " + name(last.from) + " comes before " + name(last.to) + " because " +
         why(last, name);
}

std::vector<std::string> Explainer::argument(const Finding& finding, const Cycle& cycle) const {
  std::vector<std::uint32_t> order = finding.transactions;
  for (const Hop& hop : cycle) order.push_back(hop.from);
  const std::vector<std::size_t> behind = orders_behind(cycle);
  for (const std::size_t i : behind) {
    for (const Hop& hop : versions_.orders[i].path) order.insert(order.end(), {hop.from, hop.to});
  }
  // Each transaction once, in the order in which it is first needed.
  for (const std::uint32_t txn : std::exchange(order, {})) {
    if (std::find(order.begin(), order.end(), txn) == order.end()) order.push_back(txn);
  }
  const Name name = [&order](std::uint32_t txn) {
    const auto at = std::find(order.begin(), order.end(), txn);
    return "T" + std::to_string(at - order.begin() + 1);
  };
  std::vector<std::string> lines;
  for (std::size_t i = 0; i < order.size(); ++i) {
    lines.push_back(let_line(order[i], name(order[i]), i == 0));
  }
  if (cycle.empty()) lines.push_back("Then " + direct_sentence(finding, name) + ".");
  for (const std::size_t i : behind) {
    lines.push_back("Then " + order_text(versions_.orders[i], name) + ".");
  }
  for (std::size_t i = 0; i < cycle.size(); ++i) {
    const bool closes = i + 1 == cycle.size();
    const std::string claim = name(cycle[i].from) + " < " + name(cycle[i].to) + " because ";
    lines.push_back((closes   ? "But "
                     : i == 0 ? "Then "
                              : "And ") +
                    claim + why(cycle[i], name) + (closes ? ": a contradiction." : "."));
  }
  return lines;
}

std::string Explainer::let_line(std::uint32_t transaction, const std::string& name,
                                bool first) const {
  const Transaction& txn = compiled_.transactions[transaction];
  std::string out = (first ? "Let " : "    ") + name + " = #" + std::to_string(txn.index) +
                    " by c" + std::to_string(txn.process) + ":";
  const auto steps = compiled_.steps_of(transaction);
  for (std::size_t i = 0; i < steps.size() && i < kStepsSaid; ++i) {
    out += i == 0 ? " " : ", ";
    out += step_text(steps[i], compiled_.keys[steps[i].key], key_text(steps[i].key));
  }
  if (steps.size() > kStepsSaid) {
    out += " and " + std::to_string(steps.size() - kStepsSaid) + " more steps";
  }
  if (txn.outcome == Outcome::kUnknown) out += "; its outcome is unknown";
  if (txn.outcome == Outcome::kFail) out += "; it definitely failed";
  return out + ".";
}

std::string Explainer::why(const Hop& hop, const Name& name) const {
  std::string direct = direct_why(hop, name);
  const std::size_t i = order_of(hop);
  if (i == versions_.orders.size()) return direct;
  const std::string older = state_text(versions_.orders[i].older);
  const std::string newer = state_text(versions_.orders[i].newer);
  const std::string key = key_text(element(versions_.orders[i].newer).key);
  if (hop.kind == EdgeKind::kRw) {
    return name(hop.from) + " read " + older + " of " + key + ", which " + name(hop.to) +
           " later replaced with " + newer;
  }
  const std::string did = " " + wrote(element(versions_.orders[i].newer).key) + " ";
  return name(hop.to) + did + newer + " to " + key + " after " + name(hop.from) + did + older;
}

std::string Explainer::direct_why(const Hop& hop, const Name& name) const {
  switch (hop.kind) {
    case EdgeKind::kWw: return why_replaced(hop, name);
    case EdgeKind::kWr: return why_read(hop, name);
    case EdgeKind::kRw: return why_missed(hop, name);
    case EdgeKind::kSession:
      return "c" + std::to_string(compiled_.transactions[hop.to].process) + " called " +
             name(hop.to) + " after " + name(hop.from) + " had returned";
    case EdgeKind::kRealtime: return why_realtime(hop, name);
    case EdgeKind::kOn: break;
  }
  return "";
}

std::string Explainer::why_replaced(const Hop& hop, const Name& name) const {
  for (const Step& step : compiled_.steps_of(hop.to)) {
    if (step.reads()) continue;
    const std::uint32_t before = versions_.before[versions_.version_of(step.element)];
    if (before == kNone || versions_.is_initial(before)) continue;
    const Element& replaced = element(before);
    if (replaced.transaction != hop.from) continue;
    const std::string first = to_text(*replaced.value);
    const std::string then = to_text(*step.value);
    const std::string key = key_text(step.key);
    if (!compiled_.keys[step.key].is_list()) {
      return name(hop.to) + " replaced " + first + " of " + key + ", which " + name(hop.from) +
             " wrote, with " + then;
    }
    if (versions_.place[step.element] != kNone) {
      return name(hop.to) + " appended " + then + " to " + key + " after " + name(hop.from) +
             " appended " + first;
    }
    return "the longest read of " + key + " ends with " + first + ", which " + name(hop.from) +
           " appended, and lacks " + then + ", which " + name(hop.to) + " appended";
  }
  return "";
}

std::string Explainer::why_read(const Hop& hop, const Name& name) const {
  for (const Versions::Read& read : reads_of(hop.to)) {
    if (versions_.is_initial(read.version)) continue;
    const Element& seen = element(read.version);
    if (seen.transaction != hop.from) continue;
    return name(hop.from) + " " + wrote(seen.key) + " " + to_text(*seen.value) + " to " +
           key_text(seen.key) + " and " + name(hop.to) + " read it";
  }
  return "";
}

std::string Explainer::why_missed(const Hop& hop, const Name& name) const {
  for (const Versions::Read& read : reads_of(hop.from)) {
    if (!read.replaced_known) continue;
    for (const Step& step : compiled_.steps_of(hop.to)) {
      if (step.reads()) continue;
      const std::uint32_t before = versions_.before[versions_.version_of(step.element)];
      // The initial state, whose number is that of the key, is older than every version.
      if (before == kNone || (before != read.version && step.key != read.version)) continue;
      const std::string value = to_text(*step.value);
      const std::string key = key_text(step.key);
      if (compiled_.keys[step.key].is_list()) {
        return name(hop.from) + " read " + key + " without " + value + ", which " + name(hop.to) +
               " appended";
      }
      return name(hop.from) + " read " + state_text(read.version) + " of " + key + ", which " +
             name(hop.to) + " replaced with " + value;
    }
  }
  return "";
}

std::string Explainer::why_realtime(const Hop& hop, const Name& name) const {
  const std::int64_t returned = compiled_.transactions[hop.from].returned_at;
  const std::int64_t called = compiled_.transactions[hop.to].invoked_at;
  const TimeText time{returned, called};
  const auto op = [&](std::uint32_t txn) -> const Operation& {
    return history_.operations[compiled_.transactions[txn].index];
  };
  return name(hop.from) + " returned at " + time(returned, op(hop.from)) + ", before " +
         name(hop.to) + " was called at " + time(called, op(hop.to));
}

std::vector<Versions::Read> Explainer::reads_of(std::uint32_t transaction) const {
  const auto begin = std::lower_bound(
      versions_.reads.begin(), versions_.reads.end(), transaction,
      [](const Versions::Read& read, std::uint32_t txn) { return read.transaction < txn; });
  auto end = begin;
  while (end != versions_.reads.end() && end->transaction == transaction) ++end;
  return {begin, end};
}

std::string Explainer::key_text(std::uint32_t key) const {
  return step_key_text(*compiled_.keys[key].name);
}

std::string Explainer::state_text(std::uint32_t version) const {
  return versions_.is_initial(version) ? to_text(compiled_.initial)
                                       : to_text(*element(version).value);
}

std::string Explainer::wrote(std::uint32_t key) const {
  return compiled_.keys[key].is_list() ? "appended" : "wrote";
}

Contrast Explainer::contrast_of(const Finding& finding) const {
  std::vector<std::uint64_t> indices;
  indices.reserve(finding.transactions.size());
  for (const std::uint32_t txn : finding.transactions)
    indices.push_back(compiled_.transactions[txn].index);
  return {history_, indices};
}

std::string Explainer::direct_sentence(const Finding& finding, const Name& name) const {
  const auto who = [&](std::size_t i) { return name(finding.transactions[i]); };
  const std::string key = finding.key == kNone ? "" : key_text(finding.key);
  const Contrast contrast = contrast_of(finding);
  const std::string value = finding.value == nullptr ? "" : contrast.text(*finding.value);
  const std::string other = finding.other == nullptr ? "" : contrast.text(*finding.other);
  const std::string did = finding.key == kNone ? "" : wrote(finding.key);
  switch (finding.anomaly) {
    case Anomaly::kDuplicateElements:
      return who(0) + " read " + value + " twice in " + key +
             " because the element took effect twice, " + "although only " + who(1) +
             " appended it, and only once";
    case Anomaly::kGarbageRead:
      if (finding.detail == Detail::kNotAList) {
        return who(0) + " read " + value + " of " + key + ", which is impossible because " + key +
               " is a list";
      }
      return who(0) + " read " + other + " of " + key +
             ", which is impossible because no transaction " + did + " it";
    case Anomaly::kFutureRead:
      return who(0) + " read " + value + " of " + key + ", which is impossible because it " + did +
             " it only later";
    case Anomaly::kCyclicVersions:
      return "the versions of " + key + " have no order because " + value + " replaced " + other +
             ", and " + other + " in turn descends from " + value;
    case Anomaly::kIncompatibleOrder:
      return who(0) + " and " + who(1) + " contradict each other because " + who(0) + " read " +
             value + " of " + key + ", which is not the beginning of the longer list that " +
             who(1) + " read";
    case Anomaly::kDirtyUpdate:
      return who(0) + " built on a failed change of " + key + " because its " + other +
             " follows " + value + " of " + who(1) + ", which definitely failed";
    case Anomaly::kG1a:
      return who(0) + " read " + value + " of " + key + ", which is impossible because " + who(1) +
             ", which " + did + " it, definitely failed";
    case Anomaly::kG1b:
      if (finding.detail != Detail::kPlain) {
        return who(0) + " saw " + who(1) + " unfinished because it read " + key + " with " + value +
               (finding.detail == Detail::kOutOfOrder ? " before " : " and without ") + other +
               ", which " + who(1) + " appended first";
      }
      return who(0) + " saw " + who(1) + " unfinished because it read " + key + " as of " + value +
             ", after which " + who(1) + " changed " + key + " again";
    case Anomaly::kInternal: return internal_sentence(finding, who(0));
    case Anomaly::kGMonotonic:
    case Anomaly::kFracturedRead:
      return who(0) + " saw only a part of " + who(1) + " because it read " + other + ", which " +
             who(1) + " wrote, and " + key + " without the " + value + " of " + who(1);
    case Anomaly::kLostUpdate:
      return "a change of " + key + " was lost because " + who(0) + " and " + who(1) +
             " both read " + value + " of it and then both changed it";
    default: return "";
  }
}

std::string Explainer::internal_sentence(const Finding& finding, const std::string& who) const {
  const std::string key = key_text(finding.key);
  const Contrast contrast = contrast_of(finding);
  const std::string value = contrast.text(*finding.value);
  const std::string other = finding.other == nullptr ? "" : contrast.text(*finding.other);
  const std::string disagrees = who + " contradicts itself because it ";
  switch (finding.detail) {
    case Detail::kRereads: return disagrees + "read " + other + " of " + key + " and then " + value;
    case Detail::kForgetsOwn:
      return disagrees + wrote(finding.key) + " " + other + " to " + key + " and then read " +
             value;
    case Detail::kOutOfOrder:
    case Detail::kTornAppends:
    case Detail::kPlain:
    case Detail::kNotAList: break;
  }
  return "";
}

}  // namespace plumbline::checker::txn
