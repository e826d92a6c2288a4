// The part of Explainer for proofs that distinguish cases.

#include <algorithm>
#include <string>

#include "checker/txn/explain.h"
#include "checker/txn/refutation.h"

namespace plumbline::checker::txn {
namespace {

constexpr std::size_t kCasesSaid = 40;

std::vector<Versions::Order> orders_in(const Refutation& proof, const Refutation::Case& one) {
  std::vector<Versions::Order> orders = proof.orders;
  orders.insert(orders.end(), one.assumed.begin(), one.assumed.end());
  return orders;
}

}  // namespace

Report Explainer::report_cases(const Refutation& proof) const {
  std::vector<std::uint32_t> involved;
  for (const Refutation::Case& one : proof.cases) {
    const std::vector<Versions::Order> orders = orders_in(proof, one);
    Explainer(history_, compiled_, versions_, orders).involve(one.cycle, involved);
    for (const Versions::Order& order : one.assumed) {
      for (const std::uint32_t version : {order.older, order.newer})
        involved.push_back(grounds_.element(version).transaction);
    }
  }
  for (const Versions::Order& order : proof.orders) involve(order.path, involved);
  std::ranges::sort(involved);
  involved.erase(std::ranges::unique(involved).begin(), involved.end());

  Report out;
  out.verdict = Verdict::kInvalid;
  out.topic = name_of(proof.anomaly);
  out.sentence = "no order of the transactions explains their reads: in whichever order these " +
                 std::to_string(involved.size()) + " transactions wrote, one of " +
                 std::to_string(proof.cases.size()) + " cycles of dependencies follows";
  set_witness(out, involved);
  const Name name = [&](std::uint32_t txn) {
    return "T" + std::to_string(std::ranges::lower_bound(involved, txn) - involved.begin() + 1);
  };
  for (const std::uint32_t txn : involved) {
    out.argument.push_back(let_line(txn, name(txn), out.argument.empty()));
  }
  for (const Versions::Order& order : proof.orders) {
    out.argument.push_back("Then " + order_text(order, name) + ".");
  }
  for (std::size_t i = 0; i < std::min(proof.cases.size(), kCasesSaid); ++i) {
    const Refutation::Case& one = proof.cases[i];
    const std::vector<Versions::Order> orders = orders_in(proof, one);
    const Explainer in_case(history_, compiled_, versions_, orders);
    std::string line;
    for (const Versions::Order& order : one.assumed)
      line += (line.empty() ? "If " : " and ") + order_claim(order);
    out.lemmas.push_back({line, in_case.edges_of(one.cycle), cite(in_case.places_of(one.cycle))});
    const char* joint = ", there is a cycle: ";
    for (const Hop& hop : one.cycle) {
      line += joint + name(hop.from) + " < " + name(hop.to) + " because " + in_case.why(hop, name);
      joint = "; ";
    }
    out.argument.push_back(line + ".");
  }
  for (const Versions::Order& order : proof.orders) out.lemmas.push_back(lemma_of(order));
  if (proof.cases.size() > kCasesSaid) {
    out.argument.push_back("Only the first " + std::to_string(kCasesSaid) + " cases are shown.");
  }
  out.argument.emplace_back("But each order of the writes is one of the cases: a contradiction.");
  return out;
}

}  // namespace plumbline::checker::txn
