#include "scenarios/cli/suite_files.h"

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <fstream>

#include "nodes/base/hash.h"
#include "nodes/base/hex.h"
#include "reports/run/run_page.h"
#include "scenarios/campaign/fork_pool.h"
#include "scenarios/campaign/run_outcome.h"
#include "scenarios/cli/failed_preflight.h"
#include "scenarios/cli/plant_switch.h"
#include "scenarios/run/preflight.h"
#include "scenarios/spec/run_file.h"
#include "scenarios/spec/scenario_file.h"
#include "scenarios/spec/seeds.h"
#include "sim/world.h"

namespace plumbline::cli {
namespace {

namespace fs = std::filesystem;

Result<scenarios::RunFile> load_run_for(const Program& program, const std::string& run,
                                        bool is_test) {
  const std::string path = fs::is_directory(run) ? (fs::path(run) / "run.json").string() : run;
  Result<scenarios::RunFile> file = scenarios::load_run(path);
  if (!file) return file;
  for (auto* scenario : {&file->scenario, file->whole ? &file->whole->scenario : nullptr}) {
    if (scenario != nullptr && scenario->program) scenario->program->follows_shell = is_test;
  }
  if (const Status known = complete_run(program, *file, path); !known) return known.error();
  return file;
}

}  // namespace

std::vector<std::string> json_files_of(const std::string& path) {
  if (!fs::is_directory(path)) return {path};
  std::vector<std::string> files;
  for (const fs::directory_entry& entry : fs::directory_iterator(path)) {
    if (entry.path().extension() == ".json") files.push_back(entry.path().string());
  }
  std::sort(files.begin(), files.end());
  return files;
}

std::string find_in_tree(const std::string& relative) {
  std::error_code error;
  const fs::path program = fs::read_symlink("/proc/self/exe", error);
  const std::vector<fs::path> roots = {fs::current_path(error), program.parent_path() / "../../..",
                                       program.parent_path() / "../share/plumbline"};
  for (const fs::path& root : roots) {
    if (fs::exists(root / relative, error)) return (root / relative).lexically_normal().string();
  }
  return {};
}

std::string portable_path(const std::string& path) {
  std::error_code error;
  const fs::path relative = fs::path(path).lexically_relative(fs::current_path(error));
  if (!relative.empty() && *relative.begin() != "..") return relative.string();
  const std::string suite = path.substr(std::min(path.size(), path.rfind("scenarios/suites/")));
  return !suite.empty() && find_in_tree(suite) == path ? suite : path;
}

std::vector<std::string> suite_paths(const Program& program, std::vector<std::string> paths,
                                     const std::string& by_default) {
  if (paths.empty() && !program.suites.empty()) paths = {program.suites + "/" + by_default};
  std::vector<std::string> files;
  for (std::string& path : paths) {
    std::error_code error;
    if (!program.suites.empty() && path.starts_with(program.suites) && !fs::exists(path, error)) {
      if (const std::string installed = find_in_tree(path); !installed.empty()) path = installed;
    }
    for (std::string& file : json_files_of(path)) files.push_back(std::move(file));
  }
  return files;
}

Result<std::vector<std::string>> named_or_all_stores(const Program& program,
                                                     const std::vector<std::string>& paths) {
  if (!paths.empty()) return paths;
  std::vector<std::vector<std::string>> stores;
  std::size_t rounds = 0;
  for (const std::vector<std::string>& suites : program.store_suites) {
    std::vector<std::string>& files = stores.emplace_back();
    for (const std::string& suite : suites) {
      const std::string folder = program.suites + "/" + suite;
      const std::vector<std::string> found = suite_paths(program, {}, suite);
      if (found.empty() || find_in_tree(folder).empty()) {
        return Error{Errc::kNotFound, "found no scenarios in " + folder +
                                          "; start in the source directory, or name a scenario"};
      }
      files.insert(files.end(), found.begin(), found.end());
    }
    rounds = std::max(rounds, files.size());
  }
  // Seed n runs file n modulo their number. From seed 1 on, each round has one seed of each store.
  // Rounds begin with different stores; otherwise each of five shards would test only one of five.
  std::vector<std::string> by_seed(rounds * stores.size());
  for (std::size_t i = 0; i < by_seed.size(); ++i) {
    const std::size_t round = i / stores.size();
    const std::vector<std::string>& files = stores[(i + round) % stores.size()];
    by_seed[(i + 1) % by_seed.size()] = files[round % files.size()];
  }
  return by_seed;
}

Result<std::vector<scenarios::Scenario>> load_suite(const Program& program,
                                                    const std::vector<std::string>& paths,
                                                    const std::string& by_default,
                                                    const std::string& out) {
  if (paths.empty() && program.suites.empty()) {
    return std::vector{program.systems.default_scenario()};
  }
  const std::string folder = program.suites + "/" + by_default;
  if (paths.empty() && find_in_tree(folder).empty()) {
    return Error{Errc::kNotFound,
                 "name a scenario; the folder " + folder + " is not below the current one"};
  }
  std::vector<scenarios::Scenario> suite;
  for (const std::string& file : suite_paths(program, paths, by_default)) {
    Result<scenarios::Scenario> scenario = scenarios::load_scenario(file);
    if (!scenario) return scenario.error();
    if (scenario->program) scenario->program->follows_shell = true;
    if (const Status known = program.systems.complete(*scenario, file); !known) {
      if (out.empty() || !is_preflight(*scenario)) return known.error();
      return Error{known.error().code,
                   save_failed_preflight(program, *scenario, out, known.error().detail)};
    }
    suite.push_back(std::move(*scenario));
  }
  if (suite.empty())
    return Error{Errc::kNotFound, "no *.json file in " + (paths.empty() ? folder : paths[0])};
  return suite;
}

Result<scenarios::RunFile> load_run_argument(const Program& program, const std::string& run) {
  return load_run_for(program, run, /*is_test=*/false);
}

Result<scenarios::RunFile> load_run_as_test(const Program& program, const std::string& run) {
  return load_run_for(program, run, /*is_test=*/true);
}

Status complete_run(const Program& program, scenarios::RunFile& file, const std::string& origin) {
  Status known = program.systems.complete(file.scenario, origin);
  if (known && file.whole) known = program.systems.complete(file.whole->scenario, origin);
  if (!known) return known;
  Status readable = sim::Simulation::check_overrides(file.overrides);
  if (readable && file.whole) readable = sim::Simulation::check_overrides(file.whole->overrides);
  if (readable) return {};
  return Error{Errc::kInvalid, origin + ": /overrides: " + readable.error().message()};
}

Result<scenarios::RunFile> draw_seed_argument(const Program& program, const std::string& seed,
                                              const std::vector<std::string>& paths) {
  const Result<std::uint64_t> number = scenarios::parse_seed(seed);
  if (!number) return number.error();
  const auto files = named_or_all_stores(program, paths);
  if (!files) return files.error();
  const auto suite = load_suite(program, *files, "default");
  if (!suite) return suite.error();
  const scenarios::Scenario& scenario = (*suite)[*number % suite->size()];
  return scenarios::run_file(scenarios::draw_request(program.systems, scenario, *number), "");
}

std::string regression_name(const std::string& file) {
  constexpr std::size_t kLettersMax = 180;  // the name becomes part of that of a folder
  const std::string stem = fs::path(file).stem();
  std::string name;
  for (const unsigned char c : stem.substr(0, kLettersMax))
    name += c < 0x80 && std::isalnum(c) != 0 ? static_cast<char>(std::tolower(c)) : '-';
  // Two files must not share a name, or the run of one would replace that of the other.
  if (name != stem || name.ends_with("-whole")) name += "-" + hex16(hash_name(stem)).substr(0, 6);
  return "regression-" + name;
}

Result<scenarios::RunFile> load_run_with_plant(const Program& program, const std::string& run) {
  Result<scenarios::RunFile> file = load_run_argument(program, run);
  if (!file) return file;
  if (const Status plant = switch_plant_on(file->plant); !plant) return plant.error();
  return file;
}

Status replay_into(const Program& program, const scenarios::RunFile& file,
                   const std::string& directory) {
  const auto outcome =
      scenarios::record_run(scenarios::complete_recording(program.systems, file, directory));
  return outcome ? Status() : outcome.error();
}

Status replace_file(const fs::path& path, const std::string& text) {
  const fs::path temporary = path.string() + ".new";
  std::ofstream file(temporary, std::ios::binary | std::ios::trunc);
  file << text;
  file.close();
  std::error_code error;
  if (file) fs::rename(temporary, path, error);
  if (file && !error) return {};
  fs::remove(temporary, error);
  return Error{Errc::kIo, "cannot write " + path.string()};
}

std::string write_run_page(const std::string& directory) {
  const auto run = reports::load_run_files(directory);
  if (!run) return "";
  const fs::path path = fs::path(directory) / "report.html";
  const bool is_new = !fs::exists(path);
  std::ofstream(path, std::ios::binary | std::ios::trunc) << reports::run_page(run.value());
  // The two pages link to each other.
  const fs::path original = run.value().related.original;
  if (is_new && !original.empty()) write_run_page(directory / original.parent_path());
  return path.string();
}

void write_all_run_pages(const std::string& directory) {
  write_run_page(directory);
  std::error_code error;
  for (const fs::directory_entry& inner : fs::directory_iterator(directory, error)) {
    if (fs::exists(inner.path() / "report.html", error)) write_run_page(inner.path());
  }
}

}  // namespace plumbline::cli
