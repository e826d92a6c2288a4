#include "scenarios/subjects/script/declarations.h"

#include <algorithm>
#include <iterator>
#include <sstream>

#include "checker/check.h"
#include "nodes/base/assert.h"
#include "nodes/base/for_terminal.h"
#include "nodes/base/parse_number.h"
#include "scenarios/subjects/script/service.h"

namespace plumbline::harness {
namespace {

// What to write instead; empty if the value is good.
using Hint = std::string;
using Setting = const std::string&;

constexpr std::int64_t kDeclaredNodesMax = 9;

std::vector<std::string> words_of(Setting value) {
  std::istringstream stream(value);
  return {std::istream_iterator<std::string>(stream), std::istream_iterator<std::string>()};
}

Hint read_seconds(std::string_view value, auto& time, std::int64_t low, std::int64_t high = 3'600) {
  if (value.ends_with('s')) value.remove_suffix(1);
  const auto number = parse_number<std::int64_t>(value);
  if (!number || *number < low || *number > high)
    return "use whole seconds from " + std::to_string(low) + " to " + std::to_string(high);
  time = seconds(*number);
  return {};
}

Hint read_served_by(Setting value, scenarios::ServedBy& by) {
  by = value == "any" ? scenarios::ServedBy::kAnyNode : scenarios::ServedBy::kEachNode;
  return value == "any" || value == "each" ? "" : "use each, or any if only a leader serves";
}

Hint read_nodes(Setting value, Declarations& all) {
  all.nodes = parse_number<std::int64_t>(value);
  return all.nodes >= 1 && all.nodes <= kDeclaredNodesMax ? "" : "use a number from 1 to 9";
}

Hint read_serving(Setting value, Declarations& all) {
  for (const std::string& word : words_of(value)) {
    const auto number = parse_number<std::uint32_t>(word.substr(word.starts_with('n') ? 1 : 0));
    if (number.value_or(0) == 0) return R"(use numbers of nodes, as in "1 2")";
    all.serving.emplace(*number);
  }
  return {};
}

Hint read_promises(Setting value, Declarations& all) {
  for (const std::string& word : words_of(value)) {
    if (word == "may-lose-writes") {
      all.may_lose_writes = true;
      continue;
    }
    if (!std::exchange(all.level, word).empty()) return "name one level, and may-lose-writes";
  }
  checker::CheckOptions check;
  check.level = all.level;
  const checker::Status known = checker::check_names(check);
  return known ? "" : known.problem().reason;
}

Hint read_restart(Setting value, Declarations& all) {
  all.restarts_on_exit = value == "yes";
  return all.restarts_on_exit || value == "no" ? "" : "use yes or no";
}

Hint read_pattern(Setting value, Declarations& all) {
  const Result<Pattern> pattern = Pattern::compile(value);
  if (!pattern) return "use a pattern of grep -E (" + pattern.error().detail + ")";
  all.fail_on_log = *pattern;
  return {};
}

Hint read_names(Setting value, Declarations& all) {
  all.node_names = words_of(value);
  return misfit_of_service_names(all.node_names);
}

Hint read_spared(Setting value, Declarations& all) {
  all.spares_none = value == "none";
  if (!all.spares_none) all.spared = words_of(value);
  return {};
}

Hint read_test_commands(Setting value, Declarations& all) {
  all.test_commands[std::nullopt] = value;
  return {};
}

template <std::vector<std::string> Declarations::* kList>
Hint read_list(Setting value, Declarations& all) {
  all.*kList = words_of(value);
  return {};
}

struct Declaration {
  std::string_view variable;
  Hint (*read)(Setting, Declarations&);
};

constexpr Declaration kDeclarations[] = {
    {"START_WITHIN", [](Setting v, Declarations& d) { return read_seconds(v, d.start_within, 1); }},
    {"ANSWER_WITHIN",
     [](Setting v, Declarations& d) { return read_seconds(v, d.answer_within, 1, 60); }},
    {"RECOVER_WITHIN",
     [](Setting v, Declarations& d) { return read_seconds(v, d.recover_within, 1); }},
    {"FAILOVER_WITHIN",
     [](Setting v, Declarations& d) { return read_seconds(v, d.failover_within, 0); }},
    {"DEFAULT_NODES", read_nodes},
    {"SERVING_NODES", read_serving},
    {"READS_AT", [](Setting v, Declarations& d) { return read_served_by(v, d.reads); }},
    {"WRITES_AT", [](Setting v, Declarations& d) { return read_served_by(v, d.writes); }},
    {"PROMISES", read_promises},
    {"RESTART_ON_EXIT", read_restart},
    {"FILES_TO_DAMAGE", read_list<&Declarations::files_to_damage>},
    {"EXTRA_LOGS", read_list<&Declarations::logs>},
    {"TEST_COMMANDS", read_test_commands},
    {"FAIL_ON_LOG", read_pattern},
    {"HOST_FOLDERS", read_list<&Declarations::host_folders>},
    {"NODE_NAMES", read_names},
    {"SPARED_NODES", read_spared},
};

}  // namespace

std::vector<std::string> Declarations::variables() {
  std::vector<std::string> names;
  for (const Declaration& one : kDeclarations) names.emplace_back(one.variable);
  return names;
}

Status Declarations::set(std::string_view variable, const std::string& value) {
  const auto* const known = std::ranges::find(kDeclarations, variable, &Declaration::variable);
  PLUMB_ASSERT(known != std::end(kDeclarations), std::string(variable));
  const Hint hint = words_of(value).empty() ? "" : known->read(value, *this);
  if (hint.empty()) return {};
  return Error{Errc::kInvalid,
               "sets " + std::string(variable) + " to " + for_terminal(value) + "; " + hint};
}

}  // namespace plumbline::harness
