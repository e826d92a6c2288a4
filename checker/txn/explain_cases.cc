// The part of Explainer for proofs that distinguish cases.

#include <algorithm>
#include <set>
#include <string>

#include "checker/txn/explain.h"
#include "checker/txn/refutation.h"

namespace plumbline::checker::txn {
namespace {

constexpr std::size_t kCasesSaid = 40;

// The transactions on the cycles and paths, and the writers of the versions that they compare.
std::set<std::uint32_t> involved_in(const Refutation& proof, const Compiled& history,
                                    const Versions& versions) {
  std::set<std::uint32_t> involved;
  const auto add = [&](const Versions::Order& order) {
    for (const Hop& hop : order.path) involved.insert(hop.to);
    for (const std::uint32_t version : {order.older, order.newer}) {
      involved.insert(history.elements[versions.element_of(version)].transaction);
    }
  };
  std::ranges::for_each(proof.orders, add);
  for (const Refutation::Case& one : proof.cases) {
    std::ranges::for_each(one.assumed, add);
    for (const Hop& hop : one.cycle) involved.insert(hop.to);
  }
  return involved;
}

}  // namespace

Report Explainer::report_cases(const Refutation& proof) const {
  const std::set<std::uint32_t> involved = involved_in(proof, compiled_, versions_);
  Report out = report({proof.anomaly, Detail::kPlain, {}, {involved.begin(), involved.end()}});
  out.sentence = "no order of the transactions explains their reads: in whichever order these " +
                 std::to_string(involved.size()) + " transactions wrote, one of " +
                 std::to_string(proof.cases.size()) + " cycles of dependencies follows";
  out.argument.clear();
  const Name name = [&](std::uint32_t txn) {
    return "T" + std::to_string(std::distance(involved.begin(), involved.find(txn)) + 1);
  };
  for (const std::uint32_t txn : involved) {
    out.argument.push_back(let_line(txn, name(txn), out.argument.empty()));
  }
  for (const Versions::Order& order : proof.orders) {
    out.argument.push_back("Then " + order_text(order, name) + ".");
  }
  Versions assuming = versions_;
  const Explainer in_case(history_, compiled_, assuming);
  for (std::size_t i = 0; i < std::min(proof.cases.size(), kCasesSaid); ++i) {
    assuming.orders = proof.orders;
    std::string line;
    for (const Versions::Order& order : proof.cases[i].assumed) {
      assuming.orders.push_back(order);
      line += (line.empty() ? "If " : " and ") + key_text(element(order.older).key) + " had " +
              state_text(order.older) + " before " + state_text(order.newer);
    }
    const char* joint = ", there is a cycle: ";
    for (const Hop& hop : proof.cases[i].cycle) {
      line += joint + name(hop.from) + " < " + name(hop.to) + " because " + in_case.why(hop, name);
      joint = "; ";
    }
    out.argument.push_back(line + ".");
  }
  if (proof.cases.size() > kCasesSaid) {
    out.argument.push_back("Only the first " + std::to_string(kCasesSaid) + " cases are shown.");
  }
  out.argument.emplace_back("But each order of the writes is one of the cases: a contradiction.");
  return out;
}

}  // namespace plumbline::checker::txn
