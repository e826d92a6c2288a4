#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "checker/mvcc/report.h"
#include "checker/namespaces/checks.h"

// What the checks of this module share.
namespace plumbline::checker::namespaces {

using Operations = std::vector<const Operation*>;  // in the order of their calls

std::map<std::string_view, Operations> group_by_key(const History& history);

bool succeeded(const Operation& op, Function function);
bool may_have_succeeded(const Operation& op, Function function);
bool is_by_cache(const Operation& op, const Bounds& bounds);
// 0 if it has none.
std::int64_t revision_of(const Operation& op);
// Whether faults had ended and caches had had their time for what happened at `since`.
bool is_settled(const Operation& op, std::int64_t since, const Bounds& bounds);

// The TTL in [value, TTL in ms], as nanoseconds of a clock with this drift. kNever without one.
std::int64_t ttl_of(const Value& value, std::int64_t drift_thousandths);

// The sentence continues with the operations, their times and their answers.
Report finding(const History& history, std::string_view property, std::string_view topic,
               Operations witness, std::string sentence);

}  // namespace plumbline::checker::namespaces
