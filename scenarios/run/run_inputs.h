#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "checker/history/history.h"
#include "scenarios/spec/run_file.h"

// How the files of a run and of a campaign record the inputs (sim/linux/inputs/inputs.h) and the
// output of its programs.
namespace plumbline::scenarios {

// The history as it is checked and saved. The clients and the function check have had the real one.
checker::History masked_history(const Scenario& scenario, checker::History history);

// The content of kInputsFile, and back. Lines that are damaged are left out.
std::string inputs_text(const std::map<std::string, std::uint64_t>& inputs);
std::map<std::string, std::uint64_t> parse_inputs(std::string_view text);

// For a line of results.jsonl. One hash under this name stands for the inputs of the program's
// start. They need no names, because each campaign starts the program again.
inline constexpr const char* kStartInput = "the start";
std::string hash_of_start(const ProgramSpec& program);
// That hash, and each input that it does not cover.
std::map<std::string, std::string> inputs_beyond_start(
    const ProgramSpec& program, const std::map<std::string, std::uint64_t>& inputs);

// Then a change of the inputs may not show.
bool has_secret(const std::map<std::string, std::uint64_t>& inputs);

std::vector<LogHash> log_hashes(const std::map<std::string, std::uint64_t>& logs);

}  // namespace plumbline::scenarios
