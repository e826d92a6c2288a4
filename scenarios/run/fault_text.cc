#include "scenarios/run/fault_text.h"

#include <cstdlib>

#include "scenarios/spec/fault_kinds.h"

namespace plumbline::scenarios {
namespace {

// The size of number / divisor, with all its decimals. REQUIRES: divisor is a power of 10.
std::string exact_quotient(std::int64_t number, std::int64_t divisor) {
  std::string decimals = std::to_string(divisor + std::abs(number) % divisor).substr(1);
  decimals.erase(decimals.find_last_not_of('0') + 1);
  return std::to_string(std::abs(number) / divisor) + (decimals.empty() ? "" : "." + decimals);
}

}  // namespace

std::string describe_amount(const Fault& fault) {
  const std::string unit = shape_of(fault.kind).amount;
  const std::string number = std::to_string(fault.amount);
  if (fault.kind == FaultKind::kOwn) return fault.only;
  if (fault.kind == FaultKind::kCrashAtCall)
    return fault.only +
           (fault.amount <= 0 ? "" : (fault.only.empty() ? "call " : ", call ") + number);
  if (unit.empty()) return {};
  if (unit.starts_with("0: ")) {  // "0: one choice; 1: another"
    const std::size_t choice = unit.find(number + ": ");
    if (choice == unit.npos) return number;
    return unit.substr(choice, unit.find(';', choice) - choice).substr(number.size() + 2);
  }
  if (unit == "parts per million") {
    const std::string percent = exact_quotient(fault.amount, 10'000) + " %";
    if (fault.kind != FaultKind::kClockDrift) return percent;
    return percent + (fault.amount < 0 ? " slow" : " fast");
  }
  if (unit.starts_with("microseconds")) {
    const std::string delay = "up to " + exact_quotient(fault.amount, 1'000) + " ms";
    if (fault.kind != FaultKind::kOneWayDelay) return delay;
    return delay + (fault.amount < 0 ? ", incoming" : ", outgoing");
  }
  const bool is_singular = fault.amount == 1 && unit.ends_with('s');
  return number + " " + unit.substr(0, unit.size() - (is_singular ? 1 : 0));
}

std::string describe_extent(const Fault& fault, const Scenario& scenario) {
  const bool hits_clients = shape_of(fault.kind).targets == Targets::kClients;
  std::string text;
  for (const std::uint32_t node : fault.nodes) {
    text += text.empty() ? " on " : ", ";
    text += hits_clients ? "c" + std::to_string(node) : scenario.node_name(node);
  }
  if (fault.duration.ns > 0) text += " for " + exact_quotient(fault.duration.ns, 1'000'000) + " ms";
  const std::string amount = describe_amount(fault);
  return amount.empty() ? text : text + " (" + amount + ")";
}

std::string describe_meeting(const Fault& fault, const std::vector<std::string>& met) {
  constexpr std::size_t kNamesMax = 3;
  if (met.empty()) return {};
  if (fault.kind == FaultKind::kCrashAtCall) return met.front();
  if (fault.trigger) {
    const Duration delay = fault.trigger->delay;
    const char* who = fault.nodes.size() != 1
                          ? (fault.trigger->at_own_node ? "the first" : "a node")
                      : fault.trigger->at_peer ? "its peer"
                                               : "it";
    return (delay.ns == 0 ? "when " : exact_quotient(delay.ns, 1'000'000) + " ms after ") + who +
           " reached " + met.front();
  }
  std::string text = "at " + met.front();
  for (std::size_t i = 1; i < met.size() && i < kNamesMax; ++i) text += ", " + met[i];
  if (met.size() > kNamesMax) text += " and " + std::to_string(met.size() - kNamesMax) + " more";
  return text;
}

}  // namespace plumbline::scenarios
