// The part of ServerCluster that finds its test commands, and gives them their hosts.

#include <filesystem>

#include "nodes/base/hash.h"
#include "scenarios/processes/launch/launch_command.h"
#include "scenarios/subjects/script/command_run.h"
#include "scenarios/subjects/script/simulated/command_reasons.h"
#include "scenarios/subjects/script/simulated/server_cluster.h"
#include "scenarios/workload/timetable.h"
#include "sim/linux/hosts/recall.h"
#include "sim/simulated_code.h"

namespace plumbline::servers {

bool ServerCluster::has_test_commands() const {
  return has_script_clients() && scenario().workloads.front().kind == scenarios::kCommandsWorkload;
}

std::vector<harness::CommandFolder> ServerCluster::command_folders(
    const hosts::RootOf& root_of) const {
  std::vector<harness::CommandFolder> folders;
  const auto add = [&](std::optional<NodeId> host, const std::string& declared) {
    const std::filesystem::path here = std::filesystem::path(file().path()).parent_path();
    folders.push_back({host, host ? " on " + scenario().node_name(host->value) : "",
                       root_of(host.value_or(kScriptNode)),
                       declared.empty() ? harness::kTemplatesFolder : (here / declared).string(),
                       !declared.empty()});
  };
  const auto& declared = file().declared().test_commands;
  for (const auto& [host, folder] : declared) add(host, folder);
  for (NodeId node(1); const auto& layout : server_->hosts.layouts) {
    if (!declared.contains(node) && (!layout.image.empty() || !layout.mounts.empty()))
      add(node, "");
    ++node.value;
  }
  return folders;
}

// A few seeds cannot run each command, so one that never runs is only listed.
void ServerCluster::declare_commands(const harness::TestTemplates& templates) {
  for (const auto& [name, commands] : templates.by_name) {
    for (const harness::TestCommand& one : commands)
      tally_.count(
          "", {.id = harness::assertion_of_command(name, one), .must_hit = false, .is_hit = false});
  }
}

Result<harness::TestTemplates> ServerCluster::find_templates() {
  struct Template {
    std::string name;
    std::vector<harness::TestCommand> commands;
  };
  struct Found {
    std::string mistake = {};
    std::vector<Template> templates = {};
  };
  Found found =
      hosts::recall(commands_->hosts(), "templates", [this](const hosts::RootOf& root_of) {
        const Result<harness::TestTemplates> all =
            harness::find_templates(command_folders(root_of));
        if (!all) return Found{all.error().detail};
        Found listed;
        for (const auto& [name, commands] : all->by_name)
          listed.templates.push_back({name, commands});
        return listed;
      });
  if (!found.mistake.empty()) return Error{Errc::kInvalid, found.mistake};
  harness::TestTemplates templates;
  for (Template& one : found.templates) templates.by_name[one.name] = std::move(one.commands);
  declare_commands(templates);
  return templates;
}

void ServerCluster::prepare_commands() {
  const auto find = std::bind_front(&ServerCluster::find_templates, this);
  const auto program_of = [this](const harness::TestCommand& command, const std::string& log) {
    harness::ChildOptions program =
        command.host ? present_file().program_on(server_->addresses, *command.host, {command.path})
                     : harness::ChildOptions{
                           harness::ServerFile::kShell,
                           file().arguments(server_->addresses, NodeId(1),
                                            "exec " + harness::quote_for_shell(command.path)),
                           {}};
    ask_for_reports(log, server_->hosts.environment, program);
    return program;
  };
  const auto life_of = [this](NodeId node) -> std::optional<std::uint64_t> {
    if (!simulation().is_up(node)) return std::nullopt;
    return simulation().incarnation(node).value;
  };
  const auto judge = [this](const std::string& id, const harness::TestCommand& command,
                            const harness::ProcessEnd& end, const std::string& log,
                            const std::string& output) {
    const std::string host = command.host ? simulation().name(*command.host) : "the clients' host";
    const std::vector<CommandReason> reasons =
        reasons_of(*commands_, command.host.value_or(kScriptNode), log, end);
    assertions::Assertion assertion{.id = id, .must_hit = false, .condition = reasons.empty()};
    if (assertion.condition) tally_.count(host, assertion);
    for (const CommandReason& reason : reasons) {
      assertion.reason = reason.words;
      assertion.details = end.text() + (reason.sentence.empty() ? output : "; " + reason.sentence);
      tally_.count(host, assertion);
    }
  };
  script_clients_.tests = std::make_shared<harness::CommandRun>(
      harness::CommandWorld{scenario(), recorder(), random(), fault_periods(), *commands_, find,
                            program_of, life_of, judge, server_->reports_setup});
}

void ServerCluster::describe_commands(PreparedServer& server) const {
  const harness::CommandRun* const tests = script_clients_.tests.get();
  if (tests == nullptr) return;
  server.reports_setup = tests->has_reported_setup();
  for (const auto& [name, commands] : tests->templates().by_name) {
    for (const harness::TestCommand& one : commands) {
      if (one.host) server.hosts_with_commands.insert(*one.host);
      std::uint64_t& hash = server.inputs["the list of test commands"];
      hash = combine(hash_bytes(name + "/" + one.name, hash), one.host.value_or(NodeId()).value);
    }
  }
}

}  // namespace plumbline::servers
