#include "scenarios/subjects/script/simulated/prepared_server.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <memory>
#include <optional>
#include <utility>

#include "nodes/world/address.h"
#include "scenarios/processes/launch/host_folders.h"
#include "scenarios/processes/launch/launch_command.h"
#include "scenarios/processes/launch/network_scripts.h"
#include "scenarios/run/sim_cluster.h"
#include "scenarios/subjects/common/assertions/record.h"
#include "scenarios/subjects/common/settle.h"
#include "scenarios/subjects/compose/config.h"
#include "scenarios/subjects/compose/containers.h"
#include "scenarios/subjects/compose/secrets.h"
#include "scenarios/subjects/script/script_observer.h"
#include "scenarios/subjects/script/server_system.h"
#include "scenarios/subjects/script/simulated/host_commands.h"
#include "scenarios/subjects/script/simulated/service_hosts.h"
#include "scenarios/subjects/script/simulated/variables.h"
#include "scenarios/system/preflight_progress.h"
#include "sim/linux/hosts/trial_boot.h"
#include "sim/linux/inputs/secrets.h"
#include "sim/linux/inputs/variables.h"

namespace plumbline::servers {
namespace {

// The declarations of a script that the environment can make for a Compose file.
constexpr std::array kLimitsOfContainers = {"START_WITHIN", "RECOVER_WITHIN", "FAIL_ON_LOG"};

// A short simulation, in which each host runs one command.
class Errands {
 public:
  // Errors: kUnsupported, kInvalid.
  Status run(hosts::Options options, const std::map<NodeId, harness::ChildOptions>& errands,
             Duration limit) {
    options.on_stop = [this](auto, const auto&, const auto& text) { simulation.abort_run(text); };
    const auto hosts = hosts::Hosts::open(simulation, std::move(options));
    if (!hosts) return hosts.error();
    commands.emplace(*hosts);
    for (const auto& [node, errand] : errands) {
      simulation.add_node(node, scenarios::name_of(node),
                          [this](World& world) { return commands->boot(world); });
      simulation.start(node);
      running_[node] = commands->launch(node, errand, harness::Commands::Lines::kLogged);
    }
    const auto has_ended = [](const auto& one) { return one.second->ended().has_value(); };
    const auto have_ended = [&] {
      scenarios::PreflightProgress::note_state(simulation.now(), [&] { return activity; });
      return std::ranges::all_of(running_, has_ended);
    };
    simulation.run_until(have_ended, TrueTime{} + limit);
    if (simulation.aborted().empty()) return {};
    return Error{Errc::kUnsupported, simulation.aborted()};
  }

  bool has_succeeded(NodeId node) const {
    const std::optional<harness::ProcessEnd> end = running_.at(node)->ended();
    return end && end->code == 0;
  }

  std::string activity;  // for the progress of the preflight
  std::optional<HostCommands> commands;
  sim::Simulation simulation{{}};

 private:
  std::map<NodeId, std::unique_ptr<harness::Command>> running_;
};

// The log has both outputs, so errors go there only after a failure.
Result<std::string> output_on_host(hosts::Options options, inputs::Inputs* inputs,
                                   const std::string& commands) {
  const NodeId node(1);
  const harness::ChildOptions errand{
      .program = harness::ServerFile::kShell,
      .arguments = {"-c", "(" + commands +
                              ") >$TMPDIR/out 2>$TMPDIR/errors && exec cat $TMPDIR/out\n"
                              "cat $TMPDIR/errors; exit 1"},
      .output = "inspection"};
  options.servers = 1;
  // The output has the declarations of the script, which must stay as they are.
  const inputs::Secrets secrets = std::exchange(options.secrets, {});
  Errands errands;
  errands.activity = "reads the script";
  const Status ran = errands.run(std::move(options), {{node, errand}}, seconds(60));
  inputs::use_secrets(secrets);
  if (!ran) {
    const supervisor::MachineNeed& machine = hosts::probe_hosts();
    return Error{Errc::kUnsupported,
                 "cannot run: " + (machine.is_met ? ran.error().detail : machine.remedy)};
  }
  inputs->merge(errands.commands->hosts().inputs());
  if (errands.has_succeeded(node)) return errands.commands->logs().at(errand.output);
  return Error{Errc::kInvalid, "its first commands fail or do not end" +
                                   errands.commands->last_output(errand.output)};
}

// The script that a line of --launch stands for.
Result<std::string> script_for_launch(std::string line,
                                      const std::vector<scenarios::Server>& servers) {
  std::ranges::replace(line, '\n', ' ');
  const auto peer_url = [](const scenarios::Server& one) {
    return "http://" + one.address.host + ":2380";
  };
  std::string all;
  for (const scenarios::Server& one : servers)
    all += (all.empty() ? "" : ",") + scenarios::name_of(one.node) + "=" + peer_url(one);
  std::string script = "start() { cd \"$HERE\"; case $NODE in\n";
  for (const scenarios::Server& one : servers) {
    const Result<std::string> command =
        harness::fill_in(line, {{"name", scenarios::name_of(one.node)},
                                {"data", harness::host_data(one.node) + "/store"},
                                {"client_url", "http://" + text_of(one.address)},
                                {"listen_peer_url", peer_url(one)},
                                {"advertise_peer_url", peer_url(one)},
                                {"initial_cluster", all}});
    if (!command) return command.error();
    script += std::to_string(one.node.value) + ") exec " + *command + "\n;;\n";
  }
  return script + "esac }";
}

// An error may quote a value of the file, or what Compose has printed.
Error with_masked_quotes(const Error& error) {
  return {error.code, inputs::masked_quotes(error.detail)};
}

Status read_compose_file(PreparedServer& server, const std::string& shown_path,
                         const std::vector<std::string>& variables) {
  const std::string path = server.hosts.view.real_path(shown_path);
  const auto add_secrets = [&](std::vector<std::string> more) {
    inputs::use_secrets(server.hosts.secrets = server.hosts.secrets.with(std::move(more)));
    inputs::add_variables({}, server.hosts.secrets, server.inputs);
  };
  add_secrets(compose::secrets_beside(path));
  const Result<std::string> config = compose::read_config(path, shown_path, variables);
  if (!config) return config.error();
  Result<std::vector<compose::Entry>> entries = compose::parse_project(*config);
  if (entries) add_secrets(compose::secrets_of_services(path, *entries));
  Status good = entries
                    ? compose::complete_entries(*entries, std::filesystem::path(path).parent_path(),
                                                server.hosts.view)
                    : entries.error();
  if (!good) return Error{Errc::kInvalid, path + ": " + good.error().detail};
  harness::Declarations declared = compose::declarations_of(*entries);
  for (const std::string& one : variables) {
    const std::string name = inputs::name_of_variable(one);
    if (std::ranges::count(kLimitsOfContainers, name) > 0)
      good = declared.set(name, one.substr(name.size() + 1));
    if (!good) return Error{Errc::kInvalid, "the environment " + good.error().detail};
  }
  std::vector<harness::Service> services;
  for (compose::Entry& entry : *entries) {
    services.push_back(std::move(entry.service));
    server.hosts.layouts.push_back(std::move(entry.layout));
    if (entry.second_layout) server.second_layouts[NodeId(services.size())] = *entry.second_layout;
  }
  server.file =
      harness::ServerFile::of_containers(shown_path, std::move(services), std::move(declared));
  return {};
}

}  // namespace

harness::ChildOptions PreparedServer::command(NodeId node, const std::string& commands,
                                              const std::vector<std::string>& variables) const {
  harness::ChildOptions options = file.commands_on(addresses, node, commands);
  options.output = log_of(node);
  options.environment.insert(options.environment.end(), variables.begin(), variables.end());
  return options;
}

Result<PreparedServer> read_server(scenarios::Scenario& scenario) {
  scenarios::ProgramSpec& program = *scenario.program;
  constexpr std::uint16_t kPort = scenarios::SimCluster::kClientPort;
  PreparedServer server;
  server.hosts = {.servers = scenario.cluster.nodes.low,
                  .folder = program.shown_as.empty() ? program.folder : program.shown_as,
                  .environment = variables_of_runtimes(program),
                  .view = inputs::view_of(program.folder, program.shown_as)};
  for (NodeId node(1); node.value <= server.hosts.servers; ++node.value)
    server.addresses.push_back({node, {harness::host_address(node), kPort}});
  harness::ServerFile::Reading reading{.variables = record_variables(scenario.subject(), program)};
  inputs::use_secrets(server.hosts.secrets = programs::secrets_of(program));
  reading.run = std::bind_front(output_on_host, server.hosts, &server.inputs);
  server.inputs = programs::settings_of(scenario);
  inputs::add_variables(reading.variables, server.hosts.secrets, server.inputs);
  std::erase(reading.needed, "client");  // test commands need none
  if (!has_script_clients(scenario)) {
    reading.needed = {"start"};
    reading.variables.push_back("PORT=" + std::to_string(kPort));
  }
  std::string name = program.command.front();
  if (scenario.subject().is_shell_line) {
    const Result<std::string> text =
        script_for_launch(std::exchange(name, "--launch"), server.addresses);
    if (!text) return text.error();
    reading.text = *text;
  }
  reading.shown_path = std::filesystem::path(server.hosts.folder) / name;
  const std::string path = server.hosts.view.real_path(reading.shown_path);
  if (scenario.subject().has_images) {
    if (const Status read = read_compose_file(server, reading.shown_path, reading.variables); !read)
      return with_masked_quotes(read.error());
  } else {
    auto file = harness::ServerFile::read_with(path, reading);
    if (!file) return with_masked_quotes(file.error());
    server.file = std::move(*file);
  }
  server.hosts.host_folders = server.file.declared().host_folders;
  for (const std::filesystem::path& file : compose::with_override_file(path)) {
    if (!reading.text) server.inputs[file.lexically_normal()] = inputs::hash_input(file);
  }
  if (const Status placed = place_services(server); !placed)
    return with_masked_quotes({Errc::kInvalid, path + " " + placed.error().detail});
  return server;
}

// A setup that leaves temporary files, such as a socket, may have started something for the seeds.
void run_setup(PreparedServer& server) {
  std::map<NodeId, harness::ChildOptions> setups;
  for (const scenarios::Server& one : server.addresses) {
    if (server.file.container_of(one.node) != nullptr) return;
    setups[one.node] =
        server.command(one.node, harness::kSetUp + std::string("\n[ -z \"$(ls $TMPDIR)\" ]"),
                       harness::member_variables(server.addresses, one.node));
  }
  Errands errands;
  errands.activity = "runs setup()";
  // Only a seed can report a failed assertion, so each then runs the setup itself.
  hosts::Options options = server.hosts;
  options.on_record = [&errands](NodeId, std::string_view line) {
    if (assertions::may_be_failure(line)) errands.simulation.abort_run("a failed assertion");
  };
  if (!errands.run(std::move(options), setups, server.file.declared().start_within)) return;
  for (const auto& [node, setup] : setups) {
    if (errands.has_succeeded(node)) server.disks[node] = errands.simulation.disk(node).copy();
  }
  server.setup_time = errands.simulation.now() - TrueTime{};
  server.inputs.merge(errands.commands->hosts().inputs());
}

}  // namespace plumbline::servers
