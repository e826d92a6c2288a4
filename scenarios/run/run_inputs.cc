#include "scenarios/run/run_inputs.h"

#include <algorithm>
#include <charconv>
#include <set>
#include <sstream>

#include "nodes/base/for_terminal.h"
#include "nodes/base/hash.h"
#include "nodes/base/hex.h"
#include "sim/linux/inputs/inputs.h"
#include "sim/linux/inputs/secrets.h"

namespace plumbline::scenarios {
namespace {

using checker::Value;

void add_texts_of(const Value& value, std::set<Value>& texts) {
  if (value.is_string()) texts.insert(value);
  if (!value.is_list()) return;
  for (const Value& one : value.list()) add_texts_of(one, texts);
}

Value masked_value(const Value& value, const std::set<Value>& spared) {
  if (value.is_string() && !spared.contains(value)) return inputs::masked(value.text());
  if (!value.is_list()) return value;
  Value::List list;
  for (const Value& one : value.list()) list.push_back(masked_value(one, spared));
  return list;
}

}  // namespace

checker::History masked_history(const Scenario& scenario, checker::History history) {
  if (inputs::secrets_in_use().empty()) return history;
  // Only the calls of the function generate come from a program.
  const bool has_own_calls = !scenario.workloads.empty() && scenario.workloads[0].kind == "own";
  std::set<Value> ours;
  for (const checker::Operation& op : history.operations) {
    if (has_own_calls) break;
    for (const Value& one : op.arguments) add_texts_of(one, ours);
  }
  for (checker::Operation& op : history.operations) {
    for (Value& one : op.results) one = masked_value(one, ours);
    if (!has_own_calls) continue;
    for (Value& one : op.arguments) one = masked_value(one, ours);
    op.key = inputs::masked(op.key.view());
  }
  return history;
}

std::string inputs_text(const inputs::Inputs& inputs) {
  std::string text;
  for (const auto& [name, hash] : inputs)
    text += hex16(hash) + "\t" + for_terminal(inputs::is_path(name) ? inputs::masked(name) : name) +
            "\n";
  return text;
}

inputs::Inputs parse_inputs(std::string_view text) {
  inputs::Inputs inputs;
  std::istringstream lines{std::string(text)};
  for (std::string line; std::getline(lines, line);) {
    if (line.ends_with('\r')) line.pop_back();
    std::uint64_t hash = 0;
    const char* const tab = std::from_chars(line.data(), line.data() + line.size(), hash, 16).ptr;
    if (*tab == '\t') inputs[tab + 1] = hash;
  }
  return inputs;
}

// The first start may precede the folder of results, and so see other names than each seed does.
std::string hash_of_start(const ProgramSpec& program) {
  std::uint64_t all = 0;
  for (const auto& [name, hash] : program.start_inputs) {
    if (!inputs::is_listing(name)) all = combine(hash_bytes(name, all), hash);
  }
  return hex16(all);
}

std::map<std::string, std::string> inputs_beyond_start(const ProgramSpec& program,
                                                       const inputs::Inputs& inputs) {
  std::map<std::string, std::string> others = {{kStartInput, hash_of_start(program)}};
  for (const auto& [name, hash] : inputs) {
    const auto start = program.start_inputs.find(name);
    if (inputs::is_listing(name) || start == program.start_inputs.end() || start->second != hash)
      others[name] = hex16(hash);
  }
  return others;
}

bool has_secret(const inputs::Inputs& inputs) {
  return std::ranges::any_of(inputs, [](const auto& input) {
    return !inputs::is_path(input.first) && input.second == inputs::kHiddenInput;
  });
}

std::vector<LogHash> log_hashes(const std::map<std::string, std::uint64_t>& logs) {
  std::vector<LogHash> hashes;
  for (const auto& [log, hash] : logs) {
    if (!log.empty()) hashes.push_back({for_terminal(log), hex16(hash)});
  }
  return hashes;
}

}  // namespace plumbline::scenarios
