#include "scenarios/subjects/script/client_protocol.h"

#include "checker/guarantees/final_reads.h"
#include "checker/history/value_json.h"
#include "nodes/base/for_terminal.h"
#include "nodes/base/json/json.h"

namespace plumbline::harness {
namespace {

constexpr const char* kClientMistake = "mistake-of-client";

std::optional<checker::Outcome> outcome_in(const checker::Json& type) {
  using checker::Outcome;
  for (const Outcome outcome : {Outcome::kOk, Outcome::kFail, Outcome::kUnknown}) {
    if (type == std::string(name_of(outcome))) return outcome;
  }
  return std::nullopt;
}

Status expect_integer(const checker::Value& value) {
  if (value.is_int() || value.is_nil()) return {};
  return Error{Errc::kInvalid,
               to_text(value) + " must be an integer; convert what the server returns"};
}

Status expect_pair(const checker::Value& value) {
  if (value.is_list() && value.list().size() == 2) return expect_integer(value.list()[1]);
  return Error{Errc::kInvalid, to_text(value) + " must be a list of two values"};
}

Status expect_list(const checker::Value& value, Status (*expect)(const checker::Value&)) {
  if (value.is_nil()) return {};
  if (!value.is_list()) return Error{Errc::kInvalid, to_text(value) + " must be a list"};
  for (const checker::Value& element : value.list()) {
    if (Status fits = expect(element); !fits) return fits;
  }
  return {};
}

checker::Json list_json(const auto& values) {
  checker::Json list = checker::Json::array();
  for (const checker::Value& value : values) list.push_back(value_to_json(value));
  return list;
}

checker::Json call_json(const checker::Operation& call) {
  return {{"function", call.name()},
          {"key", std::string(call.key)},
          {"arguments", list_json(call.arguments)}};
}

Result<checker::Json> parse_object(std::string_view line) {
  constexpr int kDepthMax = 32;
  bool is_too_deep = false;
  auto json = parse_json_text<checker::Json>(line, [&](int depth, auto /*event*/, auto& /*value*/) {
    is_too_deep = is_too_deep || depth > kDepthMax;
    return !is_too_deep;
  });
  if (!is_too_deep && json.is_object()) return json;
  return Error{Errc::kInvalid, "it is no JSON object; print other text to standard error"};
}

}  // namespace

std::string request_line(const checker::Operation& call) {
  return dump_json(call_json(call)) + "\n";
}

Result<checker::Operation> parse_call(std::string_view line) {
  constexpr std::size_t kCallBytesMax = 32 << 10;  // it must fit into a pipe
  if (line.size() > kCallBytesMax) return Error{Errc::kInvalid, "it has more than 32 KiB"};
  Result<checker::Json> json = parse_object(line);
  if (!json) return json.error();
  for (const auto& member : json->items()) {
    if (member.key() != "function" && member.key() != "key" && member.key() != "arguments")
      return Error{Errc::kInvalid, R"(it may have only "function", "key" and "arguments")"};
  }
  const checker::Json name = json->value("function", checker::Json());
  if (!name.is_string() || name == "" || name != for_terminal(name.get<std::string>()))
    return Error{Errc::kInvalid, "its \"function\" must be a name"};
  const checker::Json key = json->value("key", checker::Json(""));
  if (!key.is_string()) return Error{Errc::kInvalid, "its \"key\" must be a text"};
  const auto arguments = checker::value_from_json(json->value("arguments", checker::Json::array()));
  if (!arguments || !arguments->is_list())
    return Error{Errc::kInvalid, "its \"arguments\" must be a list without fractions and objects"};
  checker::Operation call;
  call.set_own_name(name.get<std::string>());
  call.key = key.get<std::string>();
  call.arguments = arguments->list();
  return call;
}

std::string operation_line(const checker::Operation& operation, std::size_t index) {
  checker::Json line = {{"index", index}, {"process", operation.process}};
  line.update(call_json(operation));
  line["type"] = name_of(operation.outcome);
  line["results"] = list_json(operation.results);
  line["server"] = std::string(operation.server());
  line["called_ns"] = operation.invoked_at;
  line["returned_ns"] = nullptr;
  if (operation.outcome != checker::Outcome::kUnknown) line["returned_ns"] = operation.returned_at;
  line["final"] = is_final_read(operation);
  return dump_json_lossy(line) + "\n";
}

Result<checker::Objection> parse_finding(std::string_view line, std::size_t operations) {
  Result<checker::Json> json = parse_object(line);
  if (!json) return json.error();
  if (!(*json)["message"].is_string())
    return Error{Errc::kInvalid, "its \"message\" must be a text"};
  checker::Objection found{for_terminal((*json)["message"].get<std::string>())};
  for (const checker::Json& index : (*json)["operations"]) {
    if (!index.is_number_unsigned() || index.get<std::uint64_t>() >= operations)
      return Error{Errc::kInvalid, R"(each of its "operations" must be the "index" of one)"};
    found.witness.push_back(index.get<std::uint64_t>());
  }
  return found;
}

Result<checker::Operation> parse_answer(const checker::Operation& call, std::string_view line) {
  Result<checker::Json> parsed = parse_object(line);
  if (!parsed) return parsed.error();
  checker::Json& json = *parsed;
  const std::optional<checker::Outcome> outcome = outcome_in(json["type"]);
  if (!outcome) return Error{Errc::kInvalid, "its \"type\" must be ok, fail or unknown"};
  checker::Operation answer = call;
  answer.outcome = *outcome;
  answer.returned_at = call.invoked_at;
  if (json["server"].is_string()) answer.set_server(json["server"].get<std::string>());
  // Only the workload may declare a read final.
  if (json["note"].is_string() && json["note"] != checker::kFinalRead)
    answer.set_note(json["note"].get<std::string>());
  if (*outcome == checker::Outcome::kOk && json.contains("results")) {
    const std::optional<checker::Value> results = checker::value_from_json(json["results"]);
    if (!results || !results->is_list())
      return Error{Errc::kInvalid, "its \"results\" must be a list without fractions and objects"};
    answer.results = results->list();
  }
  if (const auto fault = fault_of(answer)) return Error{Errc::kInvalid, *fault};
  return answer;
}

Status check_types(const checker::Operation& answer, std::string_view workload) {
  using enum checker::Function;
  const bool reads_lists = workload.starts_with("set") || workload == "list-append";
  const auto expect_read = [&](const checker::Value& value) {
    if (workload == "bank" || workload == "log") return expect_list(value, expect_pair);
    return reads_lists ? expect_list(value, expect_integer) : expect_integer(value);
  };
  for (const checker::Value& result : answer.results) {
    Status fits;
    if (answer.function == kTxn && result.list()[0] == "r") fits = expect_read(result.list()[2]);
    if (answer.function == kRead || answer.function == kDequeue || answer.function == kPoll)
      fits = expect_read(result);
    if (!fits) return fits;
  }
  return {};
}

void blame_client(scenarios::Recorder& recorder, std::string sentence) {
  recorder.object(kClientMistake, std::move(sentence));
}

std::optional<std::string> mistake_of_client(const scenarios::Recorder& recorder) {
  const auto& objection = recorder.objection();
  if (!objection || objection->property != kClientMistake) return std::nullopt;
  return objection->sentence;
}

}  // namespace plumbline::harness
