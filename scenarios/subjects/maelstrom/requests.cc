#include "scenarios/subjects/maelstrom/requests.h"

#include <set>
#include <utility>

#include "sim/linux/inputs/secrets.h"

namespace plumbline::programs {
namespace {

using checker::Function;
using checker::Operation;
using checker::Outcome;
using checker::Value;

Json json_of(const Value& value) {
  if (value.is_int()) return value.number();
  if (value.is_string()) return value.text();
  if (!value.is_list()) return nullptr;
  Json list = Json::array();
  for (const Value& element : value.list()) list.push_back(json_of(element));
  return list;
}

Error needs(const std::string& what) { return {Errc::kInvalid, "it needs " + what}; }

// Go writes null for an empty list, and Maelstrom accepts that.
bool is_list(const Json& json) { return json.is_array() || json.is_null(); }

std::optional<Value::List> integers_of(const Json& json) {
  if (!is_list(json)) return std::nullopt;
  Value::List integers;
  for (const Json& element : json) {
    if (!integer_of(element)) return std::nullopt;
    integers.emplace_back(*integer_of(element));
  }
  return integers;
}

Result<Value> read_integer(const Json& body, const char* field) {
  if (const auto integer = integer_of(member(body, field))) return Value(*integer);
  return needs(std::string("an integer as ") + field);
}

Result<Value> read_set(const Json& body, const char* field) {
  const auto elements = integers_of(member(body, field));
  if (!elements || !body.contains(field))
    return needs(std::string("a list of integers as ") + field);
  const std::set<Value> distinct(elements->begin(), elements->end());
  return Value(Value::List(distinct.begin(), distinct.end()));
}

Result<Value> read_records(const Json& body, const std::string& key) {
  const Error wrong = needs("msgs with a list of [offset, message] for each key, all integers");
  const Json& logs = member(body, "msgs");
  const Json& log = member(logs, key.c_str());
  if (!logs.is_object() || !is_list(log)) return wrong;
  Value::List records;
  for (const Json& record : log) {
    const auto pair = integers_of(record);
    if (!pair || pair->size() != 2) return wrong;
    records.emplace_back(*pair);
  }
  return Value(records);
}

// Of a poll or of a list of committed offsets: a pair for each key in the answer.
Result<Value::List> read_by_key(const Operation& call, const Json& body, const char* field) {
  const Json& object = member(body, field);
  if (!object.is_object() && !(object.is_null() && call.arguments.empty()))
    return needs(std::string("an object as ") + field);
  Value::List pairs;
  for (const auto& [key, part] : object.items()) {
    Result<Value> value = needs("offsets with an integer for each key that has one");
    if (call.name() == "poll") {
      value = read_records(body, key);
    } else if (integer_of(part)) {
      value = Value(*integer_of(part));
    }
    if (!value) return value.error();
    pairs.emplace_back(Value::List{excerpt_of(key), *value});
  }
  return pairs;
}

// The member of the answer that has the result, or nullptr.
const char* result_member(const WorkloadInfo& workload, const Operation& call) {
  constexpr std::pair<std::string_view, const char*> kMembers[] = {
      {"echo", "echo"},
      {"generate", "id"},
      {"read", "value"},
      {"txn", "txn"},
      {"send", "offset"},
      {"poll", "msgs"},
      {"list_committed_offsets", "offsets"}};
  for (const auto& [name, field] : kMembers) {
    if (name == call.name()) return workload.name == "broadcast" ? "messages" : field;
  }
  return nullptr;
}

Result<Value::List> read_steps(const Operation& call, const Json& txn, bool has_lists) {
  const Error wrong = needs(std::string("txn with the steps of the request, and null or ") +
                            (has_lists ? "a list of integers" : "an integer") + " in each read");
  if (!txn.is_array() || txn.size() != call.arguments.size()) return wrong;
  Value::List steps;
  for (const Json& told : txn) {
    Value::List step = call.arguments[steps.size()].list();
    if (step[0] == "r" && told.is_array() && told.size() == 3 && !told[2].is_null()) {
      if (has_lists) step[2] = integers_of(told[2]).value_or(Value::List());
      if (!has_lists) step[2] = integer_of(told[2]).value_or(0);
    }
    if (json_of(steps.emplace_back(std::move(step))) != told) return wrong;
  }
  return steps;
}

Result<Value> read_value(const WorkloadInfo& workload, const Operation& call, const Json& body) {
  const char* const field = result_member(workload, call);
  if (call.function == Function::kPoll) return read_records(body, call.key.str());
  if (workload.model == "set") return read_set(body, field);
  if (workload.name == "lin-kv" && body.contains(field) && body[field].is_null()) return Value();
  if (call.function == Function::kRead || call.function == Function::kSend)
    return read_integer(body, field);
  if (!body.contains(field)) return needs(std::string("the member ") + field);
  const Json& any = body[field];
  if (integer_of(any)) return Value(*integer_of(any));
  // An integer of more than 64 bits becomes its digits, as in a history of Jepsen. A list keeps
  // other ids apart from the strings that spell them: 1.5 from "1.5".
  const std::string text = text_of(any);
  if (is_long_integer(text)) return Value(text);
  if (any.is_string() && !is_long_integer(any.get<std::string>()))
    return Value(any.get<std::string>());
  return Value(Value::List{text});
}

// In lin-kv, two of the errors show the state of the key.
Operation read_error(const WorkloadInfo& workload, Operation call, const Json& body) {
  // In Go, omitempty leaves out the code 0.
  const std::int64_t code = integer_of(member(body, "code")).value_or(0);
  const bool is_absent = workload.name == "lin-kv" && code == kKeyDoesNotExist;
  if (call.function == Function::kRead && is_absent) {
    call.results = {Value()};
  } else if (call.function == Function::kCas && is_absent) {
    call.results = {Value(false), Value()};
  } else if (call.function == Function::kCas && code == kPreconditionFailed) {
    call.results = {Value(false)};
  } else {
    call.outcome = is_definite(code) ? Outcome::kFail : Outcome::kUnknown;
    const std::string text = excerpt_of(text_in(body, "text"));
    call.set_note("error " + std::to_string(code) +
                  (text.empty() ? "" : ": " + inputs::masked(text)));
  }
  return call;
}

Json members_of_own(std::string_view name, const Json& arguments) {
  if (name == "echo") return {{"echo", arguments[0]}};
  if (name == "list_committed_offsets") return {{"keys", arguments}};
  Json offsets = Json::object();
  for (const Json& pair : arguments) offsets[pair[0].get<std::string>()] = pair[1];
  return {{"offsets", offsets}};
}

}  // namespace

Json request_body(const WorkloadInfo& workload, const Operation& call) {
  const Json arguments = json_of(Value::List(call.arguments.begin(), call.arguments.end()));
  Json body = {{"type", call.name()}};
  if (workload.name == "lin-kv") body["key"] = std::stoll(call.key.str());
  switch (call.function) {
    case Function::kOwn: body.update(members_of_own(call.name(), arguments)); break;
    case Function::kWrite: body["value"] = arguments[0]; break;
    case Function::kCas: body.update({{"from", arguments[0]}, {"to", arguments[1]}}); break;
    case Function::kTxn: body["txn"] = arguments; break;
    case Function::kSend: body.update({{"key", call.key.str()}, {"msg", arguments[0]}}); break;
    case Function::kPoll: body["offsets"][call.key.str()] = arguments[0]; break;
    case Function::kAdd:
      if (workload.name == "broadcast") return {{"type", "broadcast"}, {"message", arguments[0]}};
      body[workload.model == "set" ? "element" : "delta"] = arguments[0];
      break;
    default: break;
  }
  return body;
}

Status check_answer_type(const Json& request, const Json& body) {
  const std::string wanted = text_in(request, "type") + "_ok";
  const std::string type = text_in(body, "type");
  if (type == wanted || type == "error") return {};
  return needs("the type " + wanted + " or error");
}

Status check_members(const WorkloadInfo& workload, const Operation& call, const Json& body) {
  if (text_in(body, "type") == "error") return {};
  const char* const result = result_member(workload, call);
  for (const auto& [name, value] : body.items()) {
    if (name == "type" || name == "in_reply_to" || (result != nullptr && name == result)) continue;
    if (name != "msg_id")
      return Error{Errc::kInvalid, "remove " + excerpt_of(name) + ", which Maelstrom refuses"};
    if (text_of(value).find_first_not_of("-0123456789") != std::string::npos)
      return needs("an integer as msg_id, or none");
  }
  return {};
}

Result<Operation> read_answer(const WorkloadInfo& workload, Operation call, const Json& body) {
  const Status typed = check_answer_type(request_body(workload, call), body);
  if (!typed) return typed.error();
  call.outcome = Outcome::kOk;
  if (body["type"] == "error") return read_error(workload, std::move(call), body);
  if (call.function == Function::kCas) call.results = {Value(true)};
  const char* const field = result_member(workload, call);
  if (field == nullptr) return call;
  if (call.function == Function::kTxn) {
    const auto steps = read_steps(call, member(body, field), workload.model == "list-append");
    if (!steps) return steps.error();
    call.results = *steps;
  } else if (call.function == Function::kOwn && workload.name == "kafka") {
    const auto pairs = read_by_key(call, body, field);
    if (!pairs) return pairs.error();
    call.results = *pairs;
  } else {
    const Result<Value> value = read_value(workload, call, body);
    if (!value) return value.error();
    call.results = {*value};
  }
  return call;
}

}  // namespace plumbline::programs
