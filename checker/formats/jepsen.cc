#include "checker/formats/jepsen.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "checker/formats/jepsen_partial.h"
#include "checker/history/names.h"

namespace plumbline::checker {
namespace {

constexpr std::array<std::string_view, 4> kTypes = {"invoke", "ok", "fail", "info"};

// Nothing where the source has no times: jepsen.history writes -1 then.
std::optional<std::int64_t> time_of(const JepsenEntry& entry) {
  const Value& time = entry[EntryMember::kTime];
  if (!time.is_int() || time.number() == -1) return std::nullopt;
  return time.number();
}

std::string asked_of(const JepsenEntry& entry) {
  const Value& function = entry[EntryMember::kFunction];
  return function.is_string() ? std::string(without_colon(function.text())) : "txn";
}

}  // namespace

Jepsen::Jepsen(const Params& params, const TakeOperation& take)
    : values_(params.independent_keys), take_(take), excerpt_(params.excerpt) {
  if (params.written_by == nullptr) return;
  maelstrom_.emplace(*params.written_by);
  // In the other workloads, a value may be a pair by chance.
  if (params.written_by->name != "lin-kv") values_ = JepsenValues(false);
}

std::optional<std::string> Jepsen::entry(const JepsenEntry& entry) {
  invoked_ = invoked_ || is_invocation(entry);
  const bool partial = excerpt_ || !invoked_;
  if (partial || !values_.knows_keys() || !held_.empty()) {
    if (!values_.knows_keys()) values_.look_for_keys(entry);
    held_.push_back(entry);
    if (partial) return std::nullopt;
    if (!values_.knows_keys() && held_.size() < kHeldMax) return std::nullopt;
    return take_held();
  }
  line_ = entry.line;
  return take(entry);
}

void Jepsen::prepare_partial() {
  if (invoked_) return add_cut_invocations(held_);
  order_completions(held_);
  completions_only_ = !held_.empty();
  for (const JepsenEntry& entry : held_) {
    if (!values_.knows_keys()) values_.look_for_keys_in_completion(entry);
  }
}

std::optional<std::string> Jepsen::take_held() {
  values_.settle_keys();
  for (const JepsenEntry& entry : std::exchange(held_, {})) {
    line_ = entry.line;
    if (auto fault = take(entry)) return fault;
  }
  return std::nullopt;
}

std::optional<std::string> Jepsen::take(const JepsenEntry& entry) {
  if (!entry.has(EntryMember::kType)) return "member :type is missing";
  const Value& type = entry[EntryMember::kType];
  if (!type.is_string()) return "member :type must be a keyword, not " + to_text(type);
  const std::string_view name = without_colon(type.text());
  if (std::find(kTypes.begin(), kTypes.end(), name) == kTypes.end()) {
    return unknown_name("type", name, kTypes);
  }
  if (auto fault = check_order(entry)) return fault;
  if (entry.is_nemesis()) return std::nullopt;
  if (auto fault = check_process(entry)) return fault;
  if (maelstrom_ && maelstrom_->take_assignment(entry)) return std::nullopt;
  if (name == "invoke") return call(entry);
  if (completions_only_ && hides_its_request(entry)) {
    const std::string asked = asked_of(entry);
    if (excerpt_ || name == "fail" || asked == "read" || asked == "get") return std::nullopt;
    return "this " + asked +
           " may have taken effect, but has no value and no invocation; add its "
           "value, or use --params excerpt";
  }
  if (completions_only_) {
    if (auto fault = call(entry)) return fault;
  }
  return *processes_ ? completion(entry) : nameless_completion(entry);
}

std::optional<std::string> Jepsen::check_order(const JepsenEntry& entry) {
  const Value& time = entry[EntryMember::kTime];
  if (!time.is_nil() && !time.is_int()) return "member :time must be an integer of 64 bits";
  if (time_of(entry).value_or(0) < 0) return "member :time is negative";
  if (time_of(entry).value_or(0) > kTimeMax) return "member :time is too large";
  const Value& index = entry[EntryMember::kIndex];
  if (index.is_nil()) return std::nullopt;
  if (!index.is_int()) return "member :index must be an integer of 64 bits";
  if (last_index_ && index.number() <= *last_index_) {
    return "index " + std::to_string(index.number()) + " after index " +
           std::to_string(*last_index_);
  }
  last_index_ = index.number();
  return std::nullopt;
}

std::optional<std::string> Jepsen::check_process(const JepsenEntry& entry) {
  const Value& process = entry[EntryMember::kProcess];
  if (!process.is_nil() && !process.is_int()) {
    return "member :process must be an integer or :nemesis, not " + to_text(process);
  }
  if (!processes_) processes_ = process.is_int();
  if (*processes_ == process.is_int()) return std::nullopt;
  return *processes_ ? "member :process is missing, although other operations have it"
                     : "member :process is present, although other operations lack it";
}

// Two entries at one instant are in the order of their lines, which matters only if the first is
// a completion: a call at the instant of a return would count as concurrent with it.
std::int64_t Jepsen::call_time(const JepsenEntry& entry) const {
  if (completions_only_) return 0;
  const auto time = time_of(entry);
  const std::int64_t after = std::max(now_, last_return_at_ + 1);
  return time ? std::max(*time, after) : now_ + 1;
}

std::int64_t Jepsen::return_time(const JepsenEntry& entry) const {
  if (completions_only_) return 0;
  const auto time = time_of(entry);
  return time.value_or(0) > 0 ? std::max(*time, now_) : now_ + 1;
}

std::uint32_t Jepsen::line_for_time(const JepsenEntry& entry) {
  timed_ = timed_ || time_of(entry).value_or(0) > 0;
  if (timed_ && !completions_only_) return 0;
  const bool shared = !completions_only_ && std::exchange(last_line_, entry.line) == entry.line;
  if (shared || entry.line > Operation::kNoOwnLine) return Operation::kNoOwnLine;
  return static_cast<std::uint32_t>(entry.line);
}

std::optional<std::string> Jepsen::set_client(const JepsenEntry& entry, Operation& op) const {
  if (!*processes_) {
    op.process = static_cast<std::int64_t>(calls_);
    return std::nullopt;
  }
  op.process = entry[EntryMember::kProcess].number();
  const auto busy = by_process_.find(op.process);
  if (busy != by_process_.end()) {
    return "process " + std::to_string(op.process) + " invokes while its operation " +
           std::to_string(busy->second.index) + " is open";
  }
  if (entry.has(EntryMember::kClient)) {
    if (!entry[EntryMember::kClient].is_int()) return "member :client must be an integer";
    op.process = entry[EntryMember::kClient].number();
  }
  if (!clients_.contains(op.process)) return std::nullopt;
  return "client " + std::to_string(op.process) + " invokes while an operation of it is open";
}

std::optional<std::string> Jepsen::read_call(const JepsenEntry& entry, Operation& op) {
  if (maelstrom_ && maelstrom_->has_own_form(entry)) return maelstrom_->read_call(entry, op);
  if (std::string advice = advise_workload(entry); !advice.empty()) return advice;
  return values_.read_call(entry, op);
}

std::optional<std::string> Jepsen::call(const JepsenEntry& entry) {
  Open open;
  Operation& op = open.operation;
  if (auto fault = set_client(entry, op)) return fault;
  op.invoked_at = now_ = call_time(entry);
  op.call_line = line_for_time(entry);
  if (auto fault = read_call(entry, op)) return fault;
  open.index = calls_++;
  open.has_own_form = maelstrom_ && maelstrom_->has_own_form(entry);
  open.function = entry[EntryMember::kFunction];
  open.called_at = time_of(entry).value_or(0);
  if (*processes_) {
    clients_.insert(op.process);
    by_process_.emplace(entry[EntryMember::kProcess].number(), std::move(open));
  } else {
    by_shape_[JepsenValues::shape_of(op)].push_back(std::move(open));
  }
  return std::nullopt;
}

std::optional<std::string> Jepsen::completion(const JepsenEntry& entry) {
  const std::int64_t process = entry[EntryMember::kProcess].number();
  const auto at = by_process_.find(process);
  if (at == by_process_.end()) {
    return "process " + std::to_string(process) + " completes an operation that it did not invoke" +
           (calls_ == 0 ? "; if the beginning of the history is missing, use --params excerpt"
                        : "");
  }
  clients_.erase(at->second.operation.process);
  if (auto fault = answer(entry, at->second)) return fault;
  by_process_.erase(at);
  return std::nullopt;
}

std::optional<std::string> Jepsen::nameless_completion(const JepsenEntry& entry) {
  Operation asked;
  const bool readable = !values_.read_call(entry, asked);
  auto at = readable ? by_shape_.find(JepsenValues::shape_of(asked)) : by_shape_.end();
  // Without a value it can only be told which one is meant if it is the only one.
  if (at == by_shape_.end() && entry[EntryMember::kValue].is_nil()) {
    const auto function = static_cast<std::int64_t>(asked.function);
    at = by_shape_.lower_bound(Value::List{function});
    const auto end = by_shape_.lower_bound(Value::List{function + 1});
    if (at != end && (std::next(at) != end || at->second.size() > 1)) {
      return "several open operations match this completion of " + asked_of(entry) +
             "; add :process to the entries";
    }
    if (at == end) at = by_shape_.end();
  }
  if (at == by_shape_.end()) {
    return "the completion of " + asked_of(entry) + " has no matching invocation";
  }
  if (auto fault = answer(entry, at->second.front())) return fault;
  at->second.pop_front();
  if (at->second.empty()) by_shape_.erase(at);
  return std::nullopt;
}

std::optional<std::string> Jepsen::answer(const JepsenEntry& entry, Open& open) {
  const Value& function = entry[EntryMember::kFunction];
  if (!function.is_nil() && function != open.function) {
    return "operation " + std::to_string(open.index) + " was invoked as " + to_text(open.function) +
           " and completes as " + to_text(function);
  }
  if (time_of(entry).value_or(open.called_at) < open.called_at) {
    return "operation " + std::to_string(open.index) + " returns before its call";
  }
  Operation& op = open.operation;
  op.returned_at = now_ = last_return_at_ = return_time(entry);
  op.return_line = line_for_time(entry);
  if (op.return_line == 0) op.call_line = 0;
  auto fault =
      open.has_own_form ? maelstrom_->read_answer(entry, op) : values_.read_answer(entry, op);
  if (fault) return fault;
  if (maelstrom_) maelstrom_->complete(entry, op);
  take_(open.index, std::move(op));
  return std::nullopt;
}

std::optional<std::string> Jepsen::end() {
  if (excerpt_ || !invoked_) prepare_partial();
  if (auto fault = take_held()) return fault;
  for (auto& [process, open] : by_process_) take_(open.index, std::move(open.operation));
  for (auto& [shape, queue] : by_shape_) {
    for (Open& open : queue) take_(open.index, std::move(open.operation));
  }
  by_process_.clear();
  by_shape_.clear();
  return std::nullopt;
}

}  // namespace plumbline::checker
