#include "checker/txn/explain.h"

#include <algorithm>
#include <ranges>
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
  const Cycle cycle = rotated(finding.cycle);
  // Each transaction once, in the order in which it is first needed.
  std::vector<std::uint32_t> involved;
  for (const std::uint32_t txn : finding.transactions) {
    if (!std::ranges::contains(involved, txn)) involved.push_back(txn);
  }
  involve(cycle, involved);
  for (const std::size_t i : grounds_.behind(cycle) | std::views::reverse) {
    involve(grounds_.order(i).path, involved);
    report.lemmas.push_back(lemma_of(grounds_.order(i)));
  }
  Contrast named;
  for (const Value* value : {finding.value, finding.other}) {
    if (value != nullptr) named.add(value);
  }
  report.cycle = edges_of(cycle);
  report.cited = cite(places_of(finding), named);
  report.argument = argument(finding, cycle, involved);
  set_witness(report, involved);
  return report;
}

std::string Explainer::sentence(const Finding& finding) const {
  if (finding.transactions.empty()) return cycle_sentence(rotated(finding.cycle));
  return direct_sentence(finding, [this](std::uint32_t txn) { return index_name(txn); });
}

std::string Explainer::order_claim(const Versions::Order& order) const {
  const Element& newer = grounds_.element(order.newer);
  return "key " + bare_key(compiled_.keys[newer.key]) + " had " +
         to_text(*grounds_.element(order.older).value) + " before " + to_text(*newer.value);
}

// The path, as a reason for the order.
std::string Explainer::order_text(const Versions::Order& order, const Name& name) const {
  const Element& newer = grounds_.element(order.newer);
  std::string out = order_claim(order) + " because ";
  for (const Hop& hop : order.path) out += (&hop == order.path.data() ? "" : ", ") + why(hop, name);
  if (grounds_.of(order.path.back()).hop.to_step == grounds_.step_that_ends(order)) return out;
  const std::uint32_t last = order.path.back().to;
  return out + ", and " + name(last) +
         (last == newer.transaction ? " " + wrote(newer.key) : " read") + " " +
         to_text(*newer.value);
}

std::string Explainer::cycle_sentence(const Cycle& cycle) const {
  const Name name = [this](std::uint32_t txn) { return index_name(txn); };
  const Hop& last = cycle.back();
  std::string out = "no order of the transactions explains their reads: ";
  if (cycle.size() > kHopsSaid) {
    out += name(cycle.front().from) + " comes before " + name(last.from) + " through " +
           std::to_string(cycle.size() - 2) + " other transactions";
  }
  for (std::size_t i = 0; i + 1 < cycle.size() && cycle.size() <= kHopsSaid; ++i) {
    out += (i == 0 ? "" : ", ") + name(cycle[i].from) + " comes before " + name(cycle[i].to) +
           " because " + why(cycle[i], name);
  }
  out +=
      ", but " + name(last.from) + " comes before " + name(last.to) + " because " + why(last, name);
  std::size_t hops = cycle.size();
  std::string orders;
  for (const std::size_t i : grounds_.behind(cycle) | std::views::reverse) {
    hops += grounds_.order(i).path.size();
    if (hops > kHopsSaid) return out;
    orders += "; " + order_text(grounds_.order(i), name);
  }
  return out + orders;
}

std::vector<std::string> Explainer::argument(const Finding& finding, const Cycle& cycle,
                                             const std::vector<std::uint32_t>& involved) const {
  const Name name = [&involved](std::uint32_t txn) {
    return "T" + std::to_string(std::ranges::find(involved, txn) - involved.begin() + 1);
  };
  std::vector<std::string> lines;
  for (std::size_t i = 0; i < involved.size(); ++i) {
    lines.push_back(let_line(involved[i], name(involved[i]), i == 0));
  }
  if (!finding.transactions.empty()) {
    lines.push_back("Then " + direct_sentence(finding, name) + ".");
    return lines;
  }
  for (const std::size_t i : grounds_.behind(cycle)) {
    lines.push_back("Then " + order_text(grounds_.order(i), name) + ".");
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
  switch (hop.kind) {
    case EdgeKind::kWw: return why_replaced(grounds_.of(hop), name);
    case EdgeKind::kWr: {
      const Step& step = compiled_.steps[grounds_.of(hop).hop.from_step];
      return name(hop.from) + " " + wrote(step.key) + " " + to_text(*step.value) + " to " +
             key_text(step.key) + " and " + name(hop.to) + " read it";
    }
    case EdgeKind::kRw: return why_missed(grounds_.of(hop), name);
    case EdgeKind::kSession:
      return "c" + std::to_string(compiled_.transactions[hop.to].process) + " called " +
             name(hop.to) + " after " + name(hop.from) + " had returned";
    case EdgeKind::kRealtime: return why_realtime(hop, name);
    case EdgeKind::kOn: break;
  }
  return "";
}

std::string Explainer::why_replaced(const Ground& ground, const Name& name) const {
  const Hop& hop = ground.hop;
  const Step& step = compiled_.steps[hop.to_step];
  const std::string first = to_text(*compiled_.steps[hop.from_step].value);
  const std::string then = to_text(*step.value);
  const std::string key = key_text(step.key);
  const std::string did = " " + wrote(step.key) + " ";
  const std::string after =
      name(hop.to) + did + then + " to " + key + " after " + name(hop.from) + did + first;
  if (ground.order) return after;
  if (!ground.shown_by) return after + ", by the revisions";
  if (!compiled_.keys[step.key].is_list()) {
    return name(hop.to) + " replaced " + first + " of " + key + ", which " + name(hop.from) +
           " wrote, with " + then;
  }
  const std::string reader = name(ground.shown_by->transaction);
  if (versions_.place[step.element] != kNone) return after + ", as " + reader + " read";
  return reader + " read " + key + " with " + first + ", which " + name(hop.from) +
         " appended, and without " + then + ", which " + name(hop.to) + " appended";
}

std::string Explainer::why_missed(const Ground& ground, const Name& name) const {
  const Hop& hop = ground.hop;
  const Step& step = compiled_.steps[hop.to_step];
  const std::string value = to_text(*step.value);
  const std::string key = key_text(step.key);
  if (compiled_.keys[step.key].is_list()) {
    return name(hop.from) + " read " + key + " without " + value + ", which " + name(hop.to) +
           " appended";
  }
  return name(hop.from) + " read " + to_text(*compiled_.steps[hop.from_step].value) + " of " + key +
         ", which " + name(hop.to) + (ground.replaces ? "" : " later") + " replaced with " + value;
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

std::string Explainer::key_text(std::uint32_t key) const {
  return step_key_text(*compiled_.keys[key].name);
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
      return who(0) + " saw only a part of " + who(1) + " because " + why(finding.cycle[0], name) +
             ", but " + why(finding.cycle[1], name);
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
