#include "checker/guarantees/convergence.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>

#include "checker/guarantees/findings.h"
#include "checker/history/text.h"

namespace plumbline::checker {
namespace {

// Empty if there is none.
std::string divergence_in(const Value::List& owners, const Value::List& copies) {
  std::set<Value> lacking;
  for (const Value& owner : owners) {
    if (!lacking.insert(owner).second) return to_text(owner) + " counts as two of its owners";
  }
  for (const Value& copy : copies) {
    const Value::List& one = copy.list();
    const Value::List& first = copies.front().list();
    if (lacking.erase(one[0]) == 0) return to_text(one[0]) + " has a copy, but is no owner";
    if (one[1] == first[1]) continue;
    const Contrast contrast{&first[1], &one[1]};
    return to_text(first[0]) + " has " + contrast.text(first[1]) + " and " + to_text(one[0]) +
           " has " + contrast.text(one[1]);
  }
  if (lacking.empty() || copies.empty()) return {};
  return "its owner " + to_text(*lacking.begin()) + " has no copy";
}

}  // namespace

bool lists_copies(const Operation& operation) {
  if (operation.function != Function::kState || operation.results.empty()) return false;
  if (!operation.results[0].is_list()) return false;
  const Value::List& parts = operation.results[0].list();
  const auto is_pair = [](const Value& copy) { return copy.is_list() && copy.list().size() == 2; };
  return parts.size() == 3 && parts[0] == Value("copies") && parts[1].is_list() &&
         parts[2].is_list() && std::all_of(parts[2].list().begin(), parts[2].list().end(), is_pair);
}

std::vector<Report> check_copies(const History& history, const GuaranteeOptions& /*options*/) {
  const std::vector<Request> requests = requests_of(history);
  std::map<std::string_view, const Request*> last;
  for (const Request& request : requests) {
    if (lists_copies(*request.operation)) last[request.operation->key.view()] = &request;
  }
  Findings findings("convergence");
  for (const auto& [key, request] : last) {
    const Value::List& parts = request->operation->results[0].list();
    const std::string why = divergence_in(parts[1].list(), parts[2].list());
    if (why.empty()) continue;
    findings.invalid("divergence", request->returned_at, [name = key, list = request, why] {
      return Explained{
          std::string(name),
          "the copies of " + key_text(name, "the key") + " have not converged because " + why,
          {list}};
    });
  }
  if (last.empty()) {
    findings.unknown("never-read", 0, [] {
      return Explained{"", "not judged because no operation lists the copies of a key", {}};
    });
  }
  findings.fact("copies: those of " + count_text(last.size(), "key") + " compared");
  return findings.reports(requests.size());
}

}  // namespace plumbline::checker
