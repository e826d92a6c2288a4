#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "checker/history/own_rules.h"
#include "nodes/base/result.h"
#include "scenarios/client/recorder.h"

// The lines between the harness and a client of `--server`. Their members are those of a history.
namespace plumbline::harness {

std::string request_line(const checker::Operation& call);
// Returns the call with its outcome, results and note. Errors: kInvalid.
Result<checker::Operation> parse_answer(const checker::Operation& call, std::string_view line);
// Whether the values of a parsed answer have the types that the workload writes. Errors: kInvalid.
Status check_types(const checker::Operation& answer, std::string_view workload);

// A line of the script's generate, as an operation of Function::kOwn. Errors: kInvalid.
Result<checker::Operation> parse_call(std::string_view line);
// A line for the script's check, and one from it about a history of so many operations.
std::string operation_line(const checker::Operation& operation, std::size_t index);
Result<checker::Objection> parse_finding(std::string_view line, std::size_t operations);

// A client that breaks the protocol ends the run without a verdict about the server.
void blame_client(scenarios::Recorder& recorder, std::string sentence);
std::optional<std::string> mistake_of_client(const scenarios::Recorder& recorder);

}  // namespace plumbline::harness
