#include "checker/guarantees/split_polls.h"

#include <map>

namespace plumbline::checker {
namespace {

bool is_keyed_pair(const Value& part) {
  return part.is_list() && part.list().size() == 2 && part.list()[0].is_string();
}

}  // namespace

std::vector<Operation> split_poll(const Operation& op) {
  if (op.function != Function::kOwn || op.name() != "poll") return {op};
  std::map<Value, Value> offsets;
  for (const Value& part : op.arguments) {
    if (is_keyed_pair(part)) offsets[part.list()[0]] = part.list()[1];
  }
  Operation bare = op;
  bare.function = Function::kPoll;
  bare.arguments = {0};
  bare.results = {};
  std::vector<Operation> polls;
  for (const Value& part : op.results) {
    Operation& poll = polls.emplace_back(bare);
    if (!is_keyed_pair(part)) continue;
    const Value& records = part.list()[1];
    poll.key = part.list()[0].text();
    poll.results = {records};
    if (const auto asked = offsets.find(part.list()[0]); asked != offsets.end()) {
      poll.arguments = {asked->second};
    } else if (!fault_of(poll) && !records.list().empty()) {
      poll.arguments = {records.list().front().list()[0]};
    }
  }
  return polls;
}

}  // namespace plumbline::checker
