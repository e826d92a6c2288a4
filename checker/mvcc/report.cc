#include "checker/mvcc/report.h"

#include <algorithm>

#include "checker/history/store_text.h"
#include "checker/history/text.h"

namespace plumbline::checker::mvcc {

Report finding(const Journal& journal, std::string_view property, std::string_view topic,
               std::vector<std::uint32_t> witness, std::string sentence) {
  std::sort(witness.begin(), witness.end());
  witness.erase(std::unique(witness.begin(), witness.end()), witness.end());
  Report report;
  report.verdict = Verdict::kInvalid;
  report.property = property;
  report.topic = topic;
  report.sentence = std::move(sentence);
  if (!witness.empty()) report.from = journal.operation(witness.front()).invoked_at;
  for (const std::uint32_t index : witness) {
    report.witness.push_back(index);
    const Operation& op = journal.operation(index);
    if (op.outcome == Outcome::kOk) report.to = std::max(report.to, op.returned_at);
  }
  return report;
}

Report valid(std::string_view property) {
  Report report;
  report.property = property;
  return report;
}

std::string at_revision(std::int64_t revision) { return "revision " + std::to_string(revision); }

std::string who(const Journal& journal, std::uint32_t index) {
  const Operation& op = journal.operation(index);
  // A long transaction would bury the sentence. The witness lists it under its number.
  constexpr std::size_t kTxnTextMax = 100;
  if (const std::string call = call_text(op);
      call.starts_with("txn(") && call.size() > kTxnTextMax) {
    return "txn #" + std::to_string(index) + " by c" + std::to_string(op.process);
  }
  if (op.function != Function::kWatch) return client_text(op);
  // A sentence names the options of a watch where they matter.
  const Value::List& watch = op.arguments[0].list();
  return kv_request_text(Value::List(watch.begin(), watch.begin() + 3)) + " by c" +
         std::to_string(op.process);
}

}  // namespace plumbline::checker::mvcc
