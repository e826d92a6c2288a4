#include "checker/formats/maelstrom.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "checker/history/notes.h"

namespace plumbline::checker {
namespace {

// Maelstrom waits for 10 s before the final reads, and then calls them all at once.
constexpr std::int64_t kFinalReadsApartMax = 5'000'000'000;

std::string_view name_in(const Value& value) {
  return value.is_string() ? without_colon(value.text()) : std::string_view();
}

std::string log_name(const Value& key) {
  return key.is_string() ? std::string(name_in(key)) : to_text(key);
}

bool has_items(const Value& value, std::size_t count) {
  return value.is_list() && value.list().size() == count;
}

// The items of the only step of a send or poll; none if the entry has another form.
Value::List only_step(const JepsenEntry& entry) {
  const Value& steps = entry[EntryMember::kValue];
  if (!has_items(steps, 1) || !steps.list()[0].is_list()) return {};
  const Value::List& step = steps.list()[0].list();
  const bool fits = !step.empty() && name_in(step[0]) == name_in(entry[EntryMember::kFunction]);
  return fits ? step : Value::List();
}

// The workload whose entries have this form and no other of Jepsen; empty if there is none.
std::string_view workload_of(const JepsenEntry& entry) {
  const std::string_view function = name_in(entry[EntryMember::kFunction]);
  if (function == "echo" || function == "broadcast") return function;
  const bool is_step = (function == "send" || function == "poll") && !only_step(entry).empty();
  return is_step || function == "assign" || function == "crash" ? "kafka" : "";
}

Value echoed_in(const Value& body) {
  if (!body.is_list()) return body;
  for (const Value& member : body.list()) {
    if (has_items(member, 2) && name_in(member.list()[0]) == "echo") return member.list()[1];
  }
  return {};
}

// A history does not name the node of a process.
void make_final_read(Operation& read) {
  read.set_note(kFinalRead);
  if (read.server().empty()) read.set_server("the node of c" + std::to_string(read.process));
}

}  // namespace

bool MaelstromEntries::take_assignment(const JepsenEntry& entry) {
  const std::string_view function = name_in(entry[EntryMember::kFunction]);
  if (workload_->name != "kafka" || (function != "assign" && function != "crash")) return false;
  const Value& process = entry[EntryMember::kProcess];
  if (name_in(entry[EntryMember::kType]) == "invoke" || !process.is_int()) return true;
  auto& offsets = offsets_[process.number()];
  const auto before = std::exchange(offsets, {});
  const Value& keys = entry[EntryMember::kValue];
  if (name_in(entry[EntryMember::kType]) != "ok" || !keys.is_list()) return true;
  for (const Value& key : keys.list()) {
    const auto known = before.find(log_name(key));
    if (known != before.end()) offsets.insert(*known);
    if (entry[EntryMember::kSeekToBeginning] == Value(true)) offsets[log_name(key)] = 0;
  }
  return true;
}

bool MaelstromEntries::has_own_form(const JepsenEntry& entry) const {
  const std::string_view function = name_in(entry[EntryMember::kFunction]);
  if (workload_->name == "kafka") return function == "send" || function == "poll";
  return workload_of(entry) == workload_->name;
}

std::optional<std::string> MaelstromEntries::read_call(const JepsenEntry& entry, Operation& op) {
  const std::string_view function = name_in(entry[EntryMember::kFunction]);
  if (function == "poll") {
    Value::List asked;
    for (const auto& [key, offset] : offsets_[op.process])
      asked.emplace_back(Value::List{key, offset});
    op.set_own_name("poll");
    op.arguments = asked;
  } else if (function == "send") {
    const Value::List step = only_step(entry);
    if (step.size() != 3)
      return "a send must be [[:send key message]], not " + to_text(entry[EntryMember::kValue]);
    op.function = Function::kSend;
    op.key = log_name(step[1]);
    op.arguments = {step[2]};
  } else {
    op.function = Function::kAdd;
    if (function == "echo") op.set_own_name("echo");
    op.arguments = {entry[EntryMember::kValue]};
  }
  return fault_of_call(op);
}

std::optional<std::string> MaelstromEntries::read_answer(const JepsenEntry& entry, Operation& op) {
  const std::string_view type = name_in(entry[EntryMember::kType]);
  const Value& value = entry[EntryMember::kValue];
  op.outcome = type == "ok" ? Outcome::kOk : type == "fail" ? Outcome::kFail : Outcome::kUnknown;
  if (op.outcome != Outcome::kOk) {
    // The client may have advanced its offsets before it failed to commit them.
    if (op.name() == "poll") offsets_.erase(op.process);
  } else if (op.name() == "echo") {
    op.results = {echoed_in(value)};
  } else if (op.function == Function::kSend) {
    const Value::List step = only_step(entry);
    if (step.size() != 3 || !has_items(step[2], 2))
      return "a send must answer [[:send key [offset message]]], not " + to_text(value);
    op.results = {step[2].list()[0]};
  } else if (op.name() == "poll") {
    const Value::List step = only_step(entry);
    if (step.empty()) return "a poll must answer [[:poll {key records}]], not " + to_text(value);
    if (auto fault = read_records(step.size() > 1 ? step[1] : Value(), op)) return fault;
  }
  return fault_of(op);
}

std::optional<std::string> MaelstromEntries::read_records(const Value& polled, Operation& op) {
  if (polled.is_nil()) return std::nullopt;
  const auto fault = [&] {
    return "a poll must return {key [[offset message] ...]}, not " + to_text(polled);
  };
  if (!polled.is_list()) return fault();
  Value::List results;
  for (const Value& pair : polled.list()) {
    if (!has_items(pair, 2)) return fault();
    const std::string key = log_name(pair.list()[0]);
    const Value records = pair.list()[1].is_nil() ? Value::List() : pair.list()[1];
    if (!records.is_list()) return fault();
    for (const Value& record : records.list()) {
      if (!has_items(record, 2) || !record.list()[0].is_int()) return fault();
      std::int64_t& next = offsets_[op.process][key];
      next = std::max(next, std::min(record.list()[0].number(), INT64_MAX - 1) + 1);
    }
    results.emplace_back(Value::List{key, records});
  }
  op.results = results;
  return std::nullopt;
}

void MaelstromEntries::complete(const JepsenEntry& entry, Operation& op) const {
  if (op.outcome != Outcome::kOk) {
    const Value& error = entry[EntryMember::kError];
    if (error.is_nil() || name_in(error).ends_with("timeout")) return op.set_note(kTimeoutNote);
    return op.set_note(std::string(kErrorNote) + " " + to_text(error));
  }
  if (op.function != Function::kRead || !workload_->is_eventual()) return;
  if (entry[EntryMember::kFinal] == Value(true)) make_final_read(op);
  const Value& answer = op.results[0];
  if (workload_->model != "set" || !(answer.is_list() || answer.is_nil())) return;
  std::set<Value> elements;
  if (answer.is_list()) elements.insert(answer.list().begin(), answer.list().end());
  op.results = {Value(Value::List(elements.begin(), elements.end()))};
}

void mark_final_reads(History& history, const MaelstromWorkload& workload) {
  if (!workload.is_eventual()) return;
  std::vector<Operation>& all = history.operations;
  // A simulated run names its one object so.
  for (Operation& op : all) op.key = workload.model;
  if (std::ranges::any_of(all, is_final_read)) return;
  std::set<std::int64_t> processes;
  for (auto op = all.rbegin(); op != all.rend(); ++op) {
    const bool is_apart = all.back().invoked_at - op->invoked_at > kFinalReadsApartMax;
    if (op->function != Function::kRead || is_apart || !processes.insert(op->process).second) break;
    if (op->outcome == Outcome::kOk) make_final_read(*op);
  }
}

std::string advise_workload(const JepsenEntry& entry) {
  const std::string_view workload = workload_of(entry);
  if (workload.empty()) return "";
  return "the function '" + std::string(name_in(entry[EntryMember::kFunction])) +
         "' has the form of a workload of Maelstrom; pass --workload " + std::string(workload);
}

}  // namespace plumbline::checker
