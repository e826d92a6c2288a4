#pragma once

#include <istream>
#include <string>

#include "scenarios/run/sim_run.h"
#include "tests/scenarios/stores/etcd/proto_fields.h"

// Runs of our suites, with names such as "mvcc/mvcc-keys.json 7".
namespace plumbline::scenarios {

Names lines_in(std::istream&& text);
std::string as_text(const Names& lines);

// Those that test one of the five stores with its clients, and must pass.
Names scenario_files();
std::string file_of(const std::string& run);
Names runs_of_round(const Names& files_or_runs, std::uint64_t round);
RunRequest request_named(const std::string& run);

}  // namespace plumbline::scenarios
