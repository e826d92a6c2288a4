#include "real/harness/server/client_protocol.h"

#include "checker/history/value_json.h"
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

}  // namespace

std::string request_line(const checker::Operation& call) {
  checker::Json arguments = checker::Json::array();
  for (const checker::Value& value : call.arguments) arguments.push_back(value_to_json(value));
  return dump_json(checker::Json{{"function", name_of(call.function)},
                                 {"key", std::string(call.key)},
                                 {"arguments", arguments}}) +
         "\n";
}

Result<checker::Operation> parse_answer(const checker::Operation& call, std::string_view line) {
  constexpr int kDepthMax = 32;
  bool is_too_deep = false;
  auto json = parse_json_text<checker::Json>(line, [&](int depth, auto /*event*/, auto& /*value*/) {
    is_too_deep = is_too_deep || depth > kDepthMax;
    return !is_too_deep;
  });
  if (is_too_deep || !json.is_object())
    return Error{Errc::kInvalid, "it is no JSON object; print other text to standard error"};
  const std::optional<checker::Outcome> outcome = outcome_in(json["type"]);
  if (!outcome) return Error{Errc::kInvalid, "its \"type\" must be ok, fail or unknown"};
  checker::Operation answer = call;
  answer.outcome = *outcome;
  answer.returned_at = call.invoked_at;
  if (json["note"].is_string()) answer.set_note(json["note"].get<std::string>());
  if (*outcome == checker::Outcome::kOk && json.contains("results")) {
    const std::optional<checker::Value> results = checker::value_from_json(json["results"]);
    if (!results || !results->is_list())
      return Error{Errc::kInvalid, "its \"results\" must be a list without fractions and objects"};
    answer.results = results->list();
  }
  if (const auto fault = fault_of(answer)) return Error{Errc::kInvalid, *fault};
  return answer;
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
