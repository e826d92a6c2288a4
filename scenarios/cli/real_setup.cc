#include "scenarios/cli/real_setup.h"

#include <cstdlib>
#include <filesystem>

#include "nodes/base/hash.h"
#include "nodes/base/hex.h"
#include "nodes/base/json/json.h"
#include "reports/json_fields.h"
#include "reports/text.h"
#include "scenarios/campaign/futures.h"
#include "scenarios/cli/suite_files.h"
#include "scenarios/cli/terminal.h"
#include "scenarios/processes/hosts/abilities.h"
#include "scenarios/processes/node_process.h"
#include "scenarios/run/checkout.h"
#include "scenarios/spec/subject.h"
#include "scenarios/subjects/script/server_system.h"
#include "sim/linux/inputs/harmless.h"
#include "sim/linux/inputs/secrets.h"

namespace plumbline::cli {
namespace {

namespace fs = std::filesystem;

fs::path setup_file(const std::string& run) { return fs::path(run) / "real.json"; }

void visit_setup(auto& setup, const auto& visit) {
  visit("plumbd", setup.plumbd);
  visit("launch", setup.launch);
  visit("server", setup.server);
  visit("level", setup.level);
  visit("upgrade_from", setup.upgrade_from);
  visit("on_hosts", setup.on_hosts);
}

}  // namespace

bool RealSetup::is_saved_in(const std::string& run) {
  std::error_code unknown;
  // A simulated run of the same name may have replaced the real one.
  return fs::exists(setup_file(run), unknown) && !fs::exists(fs::path(run) / "trace.bin", unknown);
}

Result<RealSetup> RealSetup::load(const std::string& run) {
  try {
    const auto json = parse_json_or_throw(reports::file_content(setup_file(run)).value_or(""));
    RealSetup setup;
    visit_setup(setup, [&](const char* name, auto& value) { json.at(name).get_to(value); });
    setup.may_lose_writes = json.value("may_lose_writes", false);
    return setup;
  } catch (const nlohmann::json::exception& wrong) {
    return Error{Errc::kInvalid, setup_file(run).string() + " is damaged: " + wrong.what()};
  }
}

Status RealSetup::save(const std::string& run) const {
  nlohmann::json json;
  visit_setup(*this, [&](const char* name, const auto& value) { json[name] = value; });
  if (server_file) json["script"] = server_file->path();
  if (may_lose_writes) json["may_lose_writes"] = true;
  if (server_file) json["variables"] = server_file->given_variables();
  return replace_file(setup_file(run), dump_json_lossy(json) + "\n");
}

std::string RealSetup::name_among_servers(const std::string& out, const std::string& name) const {
  const std::string results = reports::file_content(fs::path(out) / "results.jsonl").value_or("");
  for (const std::string_view text : reports::lines_of(results)) {
    const reports::Json line = reports::parsed(std::string(text));
    if (reports::text_in(line, "scenario") != name) continue;
    const auto saved =
        reports::file_content(setup_file(fs::path(out) / reports::text_in(line, "run")));
    if (!saved) continue;
    const reports::Json first = reports::parsed(*saved);
    const std::string script = server_file ? server_file->path() : "";
    if (reports::text_in(first, "script") == script && reports::text_in(first, "launch") == launch)
      break;
    return name + "-" + hex16(hash_name(script + launch)).substr(0, 6);
  }
  return name;
}

std::optional<scenarios::RunFile> RealSetup::adopt_simulated_run(const std::string& run) {
  std::error_code unknown;
  auto file = scenarios::load_run(fs::is_directory(run, unknown) ? run + "/run.json" : run);
  if (!file || !file->scenario.subject().has_hosts) return std::nullopt;
  scenarios::Scenario& scenario = file->scenario;
  const scenarios::ProgramSpec program =
      scenarios::in_folder(*scenario.program, scenarios::choose_folder(*scenario.program, run));
  // The clients of a store meet the servers of a script only in the simulator.
  if (program.command.empty() || (!has_script_clients(scenario) && !program.server->is_launched))
    return *file;
  const fs::path script = fs::path(program.folder) / program.command.front();
  if (server.empty() && launch.empty())
    (program.server->is_launched ? launch : server) =
        fs::exists(script, unknown) ? script.string() : program.command.front();
  if (level.empty() && !program.levels.empty()) level = program.levels.front();
  may_lose_writes = may_lose_writes || program.server->may_lose_writes;
  for (const std::string& one : program.server->variables) {
    if (!inputs::with_values_of_shell({one}).empty()) continue;
    print_note("note: the run has not saved the value of %s, and your shell lacks it\n",
               reports::plain(one.substr(0, one.find('='))).c_str());
  }
  for (const std::string& one : inputs::with_values_of_shell(program.server->variables))
    ::setenv(one.substr(0, one.find('=')).c_str(), one.substr(one.find('=') + 1).c_str(), 0);
  scenario.program.reset();
  scenario.network = {};
  scenario.disk = {};
  scenario.clock = {};
  scenario.faults = scenarios::enabled_faults(*file);
  for (scenarios::Fault& fault : scenario.faults) fault.trigger.reset();
  // Real clients have another speed, so they work until the faults end.
  for (scenarios::WorkloadSpec& workload : scenario.workloads) workload.operations = 900'000;
  return *file;
}

Result<scenarios::Systems> RealSetup::open(const scenarios::Systems& own) {
  on_hosts = on_hosts || (!server.empty() && !has_targets);
  if (const Status able = on_hosts ? harness::check_hosts() : Status(); !able)
    return Error{Errc::kInvalid,
                 "each node gets a host, but " + able.error().detail +
                     (server.empty() ? "" : "; for servers that run already, pass --target")};
  checker::CheckOptions check;
  check.level = level;
  if (const checker::Status known = checker::check_names(check); !known)
    return Error{Errc::kInvalid, "--level: " + known.problem().reason};
  // A foreign server inherits the whole environment.
  const auto hide_secrets = [](const inputs::OwnFiles& files) {
    inputs::use_secrets(inputs::Secrets(inputs::secrets_of_shell(files)));
  };
  if (!launch.empty()) hide_secrets({.text = launch, .commands = launch});
  if (server.empty()) return own;
  const auto file = has_targets ? harness::ServerFile::read_for_targets(server)
                                : harness::ServerFile::read(server);
  hide_secrets(file ? file->own_files() : inputs::OwnFiles());
  if (!file) return Error{Errc::kInvalid, "--server " + inputs::masked_quotes(file.error().detail)};
  server_file = *file;
  may_lose_writes = may_lose_writes || file->declared().may_lose_writes;
  return scenarios::Systems(own.program(), {harness::server_system(*file, "")});
}

harness::ProcessClusterOptions RealSetup::cluster_options(scenarios::System& system,
                                                          const std::string& run) const {
  harness::ProcessClusterOptions options;
  options.directory = (fs::path(run) / "nodes").string();
  if (server_file) {
    system = harness::server_system(*server_file, options.directory);
    options.declared = server_file->declared();
    options.script_folder = fs::path(server_file->path()).parent_path();
    system.check.level = level;
    system.check.params.durable = !may_lose_writes;
  }
  options.system = &system;
  options.launch = launch;
  options.is_foreign = server_file.has_value();
  options.on_hosts = on_hosts;
  if (!system.program) return options;
  const std::string& name = system.program->name;
  const fs::path beside_us = fs::path(harness::this_program()).parent_path() / name;
  options.program = plumbd.empty() ? beside_us.string() : plumbd;
  if (!upgrade_from.empty()) options.former_program = (fs::path(upgrade_from) / name).string();
  return options;
}

std::string RealSetup::own_check_command(const scenarios::Scenario& scenario, std::uint64_t seed,
                                         const std::string& run) const {
  const scenarios::WorkloadSpec& workload = scenario.workloads.front();
  return "HERE=" + reports::shell_word(fs::path(server_file->path()).parent_path().string()) +
         " WORKLOAD=" + workload.kind + " KEYS=" + std::to_string(workload.keys.low) +
         " SEED=" + std::to_string(seed) + R"( sh -ec '. "$0"; check' )" +
         reports::shell_word(server_file->path()) + " <" +
         reports::shell_word(run + "/nodes/check.in");
}

}  // namespace plumbline::cli
