#include "scenarios/run/run_inputs.h"

#include <algorithm>
#include <charconv>
#include <sstream>

#include "nodes/base/for_terminal.h"
#include "nodes/base/hash.h"
#include "nodes/base/hex.h"
#include "real/inputs/inputs.h"

namespace plumbline::scenarios {

std::string inputs_text(const real::Inputs& inputs) {
  std::string text;
  for (const auto& [name, hash] : inputs) text += hex16(hash) + "\t" + for_terminal(name) + "\n";
  return text;
}

real::Inputs parse_inputs(std::string_view text) {
  real::Inputs inputs;
  std::istringstream lines{std::string(text)};
  for (std::string line; std::getline(lines, line);) {
    if (line.ends_with('\r')) line.pop_back();
    std::uint64_t hash = 0;
    const char* const tab = std::from_chars(line.data(), line.data() + line.size(), hash, 16).ptr;
    if (*tab == '\t') inputs[tab + 1] = hash;
  }
  return inputs;
}

// The first start may precede the folder of results, and so see other names than each seed does.
std::string hash_of_start(const ProgramSpec& program) {
  std::uint64_t all = 0;
  for (const auto& [name, hash] : program.start_inputs) {
    if (!real::is_listing(name)) all = combine(hash_bytes(name, all), hash);
  }
  return hex16(all);
}

std::map<std::string, std::string> inputs_beyond_start(const ProgramSpec& program,
                                                       const real::Inputs& inputs) {
  std::map<std::string, std::string> others = {{kStartInput, hash_of_start(program)}};
  for (const auto& [name, hash] : inputs) {
    const auto start = program.start_inputs.find(name);
    if (real::is_listing(name) || start == program.start_inputs.end() || start->second != hash)
      others[name] = hex16(hash);
  }
  return others;
}

bool has_secret(const real::Inputs& inputs) {
  return std::ranges::any_of(inputs, [](const auto& input) {
    return !real::is_path(input.first) && input.second == real::kHiddenInput;
  });
}

std::vector<LogHash> log_hashes(const std::map<std::string, std::uint64_t>& logs) {
  std::vector<LogHash> hashes;
  for (const auto& [log, hash] : logs) {
    if (!log.empty()) hashes.push_back({for_terminal(log), hex16(hash)});
  }
  return hashes;
}

}  // namespace plumbline::scenarios
