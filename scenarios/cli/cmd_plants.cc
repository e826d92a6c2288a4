// plumbline plants: runs seeds with each plant until a check finds it.

#include <algorithm>
#include <set>
#include <utility>

#include "nodes/base/nearest.h"
#include "scenarios/campaign/plant_hunt.h"
#include "scenarios/campaign/processors.h"
#include "scenarios/cli/commands.h"
#include "scenarios/cli/plant_switch.h"
#include "scenarios/cli/regressions.h"
#include "scenarios/cli/suite_files.h"
#include "scenarios/cli/terminal.h"

namespace plumbline::cli {
namespace {

struct PlantsArguments {
  std::vector<std::string> scenarios;
  std::vector<std::string> only;
  std::string out = "out/plants";
  std::uint64_t seeds = 2'000;
  std::uint64_t starts = 5;
  std::string format = "text";
  bool only_regressions = false;
  unsigned jobs = scenarios::usable_processors();
};

// Scenarios that were given stand for the suites that the plants name; else the clean build is the
// control of each of those.
std::vector<scenarios::PlantInfo> hunted(const std::vector<std::string>& given,
                                         std::vector<scenarios::PlantInfo> plants) {
  if (!given.empty()) {
    std::string name;
    for (const std::string& path : given) name += (name.empty() ? "" : " ") + path;
    for (scenarios::PlantInfo& plant : plants) plant.suite = name;
    return plants;
  }
  std::set<std::string> suites;
  for (const scenarios::PlantInfo& plant : plants) {
    if (plant.kind != scenarios::PlantKind::kReversal) suites.insert(plant.suite);
  }
  scenarios::PlantInfo clean = plants.front();
  suites.erase(clean.suite);
  auto behind = plants.begin() + 1;
  for (const std::string& suite : suites) {
    clean.suite = suite;
    behind = plants.insert(behind, clean) + 1;
  }
  return plants;
}

// The program without a bug runs only if it is named, because it takes all the seeds. A find needs
// no such control: it counts only if the same seed passes without the plant.
std::vector<std::string> ids_to_hunt(std::vector<std::string> named,
                                     const std::vector<scenarios::PlantInfo>& plants) {
  std::ranges::replace(named, std::string("clean"), std::string());
  if (!named.empty()) return named;
  for (const scenarios::PlantInfo& plant : plants) {
    if (scenarios::must_be_found(plant)) named.push_back(plant.id);
  }
  return named;
}

Status load_suites(const Program& program, const std::vector<std::string>& given,
                   scenarios::HuntOptions& options) {
  options.systems = &program.systems;
  for (const scenarios::PlantInfo& plant : options.plants) {
    if (options.suites.count(plant.suite) != 0) continue;
    auto suite = load_suite(program, given, plant.suite);
    if (!suite) return suite.error();
    options.suites[plant.suite] = std::move(*suite);
  }
  return {};
}

Exit run_plants(const Program& program, const PlantsArguments& arguments) {
  if (const Status plants = require_plants(); !plants)
    return fail_with(Exit::kUsage, plants.error().detail);
  std::vector<scenarios::PlantInfo> plants = scenarios::woven_plants();
  std::vector<std::string> names;
  for (const scenarios::PlantInfo& plant : plants) names.push_back(plant.id);
  for (const std::string& id : arguments.only) {
    if (id == "clean" || std::find(names.begin(), names.end(), id) != names.end()) continue;
    const std::string nearest = nearest_name(id, names);
    return fail_with(Exit::kUsage, "unknown injected bug " + id +
                                       (nearest.empty() ? "" : "; did you mean " + nearest + "?"));
  }
  catch_interrupts();
  const Result<Teeth> teeth =
      arguments.scenarios.empty() ? test_teeth(program, arguments.only, arguments.jobs) : Teeth{};
  if (!teeth) return fail_with(Exit::kUsage, teeth.error().detail);
  const Exit of_teeth = teeth->are_all_sharp() ? Exit::kPassed : Exit::kViolation;
  const bool is_json = arguments.format == "json";
  if (arguments.only_regressions) {
    if (is_json) print_json({{"regressions", teeth->json()}});
    if (!is_json) print_text("%s", teeth->table().c_str());
    return interrupted() ? Exit::kInterrupted : of_teeth;
  }
  plants = hunted(arguments.scenarios, std::move(plants));
  scenarios::HuntOptions options;
  options.plants = plants;
  if (const Status loaded = load_suites(program, arguments.scenarios, options); !loaded)
    return fail_with(Exit::kUsage, loaded.error().detail);
  options.out = arguments.out;
  options.only = ids_to_hunt(arguments.only, plants);
  options.seeds_max = arguments.seeds;
  options.starts = arguments.starts;
  options.pool.jobs = arguments.jobs;
  scenarios::PlantHunt hunt(std::move(options));
  const Status ran = hunt.run(interrupted, [](const scenarios::PlantInfo& plant,
                                              const scenarios::Hunt& one) {
    print_note("%-6s start %llu: %s after %llu seeds %s %s\n",
               plant.id.empty() ? "clean" : plant.id.c_str(),
               static_cast<unsigned long long>(one.start), one.found ? "found" : "not found",
               static_cast<unsigned long long>(one.seeds), one.property.c_str(), one.seed.c_str());
  });
  if (!ran) return fail_with(Exit::kInfrastructure, ran.error().message());
  if (is_json) {
    reports::Json json = reports::parsed(scenarios::hunts_json(plants, hunt));
    json["regressions"] = teeth->json();
    print_json(json);
  } else {
    const std::string table = teeth->table();
    print_text("%s%s%s", scenarios::hunt_table(plants, hunt).c_str(), table.empty() ? "" : "\n",
               table.c_str());
  }
  if (interrupted()) return Exit::kInterrupted;
  return scenarios::all_as_expected(plants, hunt) ? of_teeth : Exit::kViolation;
}

}  // namespace

void add_plants(CLI::App& app, Program& program) {
  auto arguments = std::make_shared<PlantsArguments>();
  CLI::App* command =
      app.add_subcommand("plants", "Count the seeds until each injected bug is found");
  command->group("");
  command->add_option(
      "SCENARIO", arguments->scenarios,
      "scenario files, or folders of them (default: the suite that each bug names)");
  command->add_option("--plant", arguments->only,
                      "only this bug, repeatable; clean is the program without one "
                      "(default: each bug)");
  command->add_option("--seeds", arguments->seeds, "maximum number of seeds from each start")
      ->capture_default_str();
  command
      ->add_option("--starts", arguments->starts,
                   "number of starts for each bug; the median counts")
      ->capture_default_str();
  command->add_option("--jobs", arguments->jobs, "number of seeds that run at the same time")
      ->capture_default_str();
  command
      ->add_option("--out", arguments->out,
                   "output directory; the same command continues from its plants.jsonl")
      ->capture_default_str();
  command->add_flag("--only-regressions", arguments->only_regressions,
                    "only require that each regression fails with its injected bug");
  add_format_option(*command, arguments->format);
  command->callback([arguments, &program] { program.exit = run_plants(program, *arguments); });
}

}  // namespace plumbline::cli
