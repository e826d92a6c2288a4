#include "tests/scenarios/stores/etcd/named_runs.h"

#include <filesystem>

#include "scenarios/campaign/seed_job.h"
#include "scenarios/spec/scenario_file.h"
#include "scenarios/stores/controller/controller_system.h"
#include "scenarios/stores/etcd/mvcc_system.h"
#include "scenarios/stores/map/map_system.h"
#include "scenarios/stores/partition/partition_system.h"
#include "scenarios/stores/procedures/system.h"
#include "scenarios/stores/ring/ring_system.h"

namespace plumbline::scenarios {

constexpr const char* kSuites = "../../../../scenarios/suites/";

Names lines_in(std::istream&& text) {
  Names lines;
  for (std::string line; std::getline(text, line);) lines.insert(line);
  return lines;
}

std::string as_text(const Names& lines) {
  std::string text;
  for (const std::string& line : lines) text += line + "\n";
  return text;
}

std::string file_of(const std::string& run) { return run.substr(0, run.find(' ')); }

// Each scenario gets a seed of its own, because with one seed all would draw the same settings.
Names runs_of_round(const Names& files_or_runs, std::uint64_t round) {
  Names runs;
  for (const std::string& name : files_or_runs) {
    runs.insert(file_of(name) + " " +
                std::to_string(round * 1000 + hash_name(file_of(name)) % 1000));
  }
  return runs;
}

Names scenario_files() {
  Names files;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(kSuites)) {
    const std::string file = entry.path().lexically_relative(kSuites).string();
    if (file.ends_with(".json") && !file.starts_with("control/") && !file.starts_with("real/") &&
        !file.starts_with("procedures/") && !file.starts_with("full-disks/") &&
        !file.starts_with("waits/") && !file.starts_with("repairs/"))
      files.insert(file);
  }
  return files;
}

RunRequest request_named(const std::string& run) {
  using procedures::with_procedures;
  static const Systems systems(
      "plumbline", {with_procedures(map_system()), with_procedures(mvcc_system()),
                    with_procedures(controller_system()), with_procedures(ring_system()),
                    with_procedures(partition_system())});
  Result<Scenario> scenario = load_scenario(kSuites + file_of(run));
  PLUMB_ASSERT(scenario.ok() && systems.complete(*scenario, scenario->name).ok());
  return draw_request(systems, *scenario, std::stoull(run.substr(run.find(' '))));
}

}  // namespace plumbline::scenarios
