#include "checker/guarantees/no_resurrection.h"

#include <algorithm>
#include <map>
#include <string>

#include "checker/guarantees/findings.h"
#include "checker/guarantees/objects.h"

namespace plumbline::checker {
namespace {

using KeyRequests = std::span<const Request* const>;

struct ValueWrites {
  std::size_t count = 0;
  const Request* done_by = nullptr;  // all have taken effect when this one returns
};

const Value* value_read_by(const Request& request) {
  const Value* const value =
      request.outcome == Outcome::kOk ? shown_value(*request.operation) : nullptr;
  return value == nullptr || value->is_nil() ? nullptr : value;
}

bool is_removal(const Request& request) {
  const Operation& op = *request.operation;
  const bool sets = op.function == Function::kWrite || op.function == Function::kPut;
  return request.outcome == Outcome::kOk &&
         (op.function == Function::kDelete || (sets && op.arguments[0].is_nil()));
}

std::map<Value, ValueWrites> writes_by_value(KeyRequests requests, const Value& initial) {
  std::map<Value, ValueWrites> all;
  for (const Request* request : requests) {
    // Appends make values that no single operation names.
    if (request->operation->function == Function::kAppend) return {};
    const Value* const value = written_value(*request->operation);
    if (value == nullptr || request->outcome == Outcome::kFail) continue;
    ValueWrites& writes = all[*value];
    if (writes.count++ == 0 || request->returned_at > writes.done_by->returned_at)
      writes.done_by = request;
  }
  for (const Request* request : requests) {
    const Value* const value = value_read_by(*request);
    const auto found = value == nullptr ? all.end() : all.find(*value);
    // A read of the initial value does not show that a write of it has happened.
    if (found == all.end() || found->second.count > 1 || *value == initial) continue;
    if (request->returned_at < found->second.done_by->returned_at) found->second.done_by = request;
  }
  return all;
}

// For the time of each removal's call: of those called then or later, the first to return.
std::map<std::int64_t, const Request*> first_removals(KeyRequests requests) {
  std::map<std::int64_t, const Request*> removals;
  const Request* first = nullptr;
  for (auto request = requests.rbegin(); request != requests.rend(); ++request) {
    if (!is_removal(**request)) continue;
    if (first == nullptr || (*request)->returned_at < first->returned_at) first = *request;
    removals[(*request)->invoked_at] = first;
  }
  return removals;
}

void find_resurrections(std::string_view key, KeyRequests requests, const Value& initial,
                        Findings& findings) {
  const auto writes = writes_by_value(requests, initial);
  const auto removals = first_removals(requests);
  for (const Request* read : requests) {
    const Value* const value = value_read_by(*read);
    const auto written = value == nullptr ? writes.end() : writes.find(*value);
    if (written == writes.end()) continue;
    const Request* const before = written->second.done_by;
    const auto found = removals.upper_bound(before->returned_at);
    if (found == removals.end() || found->second->returned_at >= read->invoked_at) continue;
    findings.invalid("resurrected-value", read->returned_at, [=, removal = found->second] {
      return Explained{std::string(key),
                       "a deleted value is back because " + called_text(*read, {removal}) +
                           " returned " + to_text(*value) + ", which " +
                           returned_text(*removal, {read}) + " had removed",
                       {before, removal, read}};
    });
  }
}

}  // namespace

std::vector<Report> check_no_resurrection(const History& history, const GuaranteeOptions& options) {
  const std::vector<Request> requests = requests_of(history);
  const Objects objects(requests);
  Findings findings("no-resurrection");
  for (std::size_t i = 0; i < objects.size(); ++i) {
    find_resurrections(objects.key(i), objects.requests(i), options.initial_value, findings);
  }
  return findings.reports(requests.size());
}

}  // namespace plumbline::checker
