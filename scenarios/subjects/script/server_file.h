#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "scenarios/processes/launch/process_tree.h"
#include "scenarios/subjects/script/declarations.h"
#include "scenarios/subjects/script/interpreter.h"
#include "scenarios/subjects/script/service.h"
#include "scenarios/workload/workload.h"
#include "sim/linux/inputs/harmless.h"

namespace plumbline::harness {

// The file of `--server`: functions of the shell (docs/testing/any-server.md). A Compose file is
// one without functions, whose services all have a container.
class ServerFile {
 public:
  static constexpr const char* kShell = "/bin/sh";

  // Errors: kInvalid, with a line that begins with the path.
  static Result<ServerFile> read(const std::string& path);
  // For servers that run already. Only the functions that leave them as they are count.
  static Result<ServerFile> read_for_targets(const std::string& path);

  struct Reading {
    // The functions that it must define.
    std::vector<std::string> needed = {"start", "ready", "client"};
    bool has_targets = false;
    std::vector<std::string> variables = {};  // NAME=VALUE, which each of its commands gets
    std::optional<std::string> text = {};     // in place of the file
    // Runs commands of the shell, and returns their output. By default, on this machine.
    std::function<Result<std::string>(const std::string&)> run = {};
    std::string shown_path = {};  // of the file for its commands, if that is another one
  };
  static Result<ServerFile> read_with(const std::string& path, const Reading& reading);
  static ServerFile of_containers(std::string path, std::vector<Service> services,
                                  Declarations declared);

  // Empty if the nodes are alike.
  const std::vector<Service>& services() const { return services_; }
  // Its image has these variables.
  void add_environment(NodeId node, const std::vector<std::string>& variables);
  // Exchanges the service for its other version. REQUIRES: it has one.
  void change_version(NodeId node);
  // Null for the node of a script.
  const Container* container_of(NodeId node) const;
  std::string name_of(NodeId node) const;
  // Runs a program on the host of a node, with the variables, folder and user of its server.
  ChildOptions program_on(const std::vector<scenarios::Server>& servers, NodeId node,
                          std::vector<std::string> words) const;
  // The same for `commands` of the script. REQUIRES: the node has no container.
  ChildOptions commands_on(const std::vector<scenarios::Server>& servers, NodeId node,
                           const std::string& commands) const;

  // For kShell: runs `commands` with the functions of the file and the variables of one node, in
  // the shell of the file's first line.
  std::vector<std::string> arguments(const std::vector<scenarios::Server>& servers, NodeId node,
                                     const std::string& commands) const;
  bool knows_leader() const { return defines("leader"); }
  bool defines(const std::string& function) const { return functions_.contains(function); }
  // Each NAME of a function fault_NAME.
  std::vector<std::string> own_faults() const;
  // Nothing for a kind that does not depend on the script.
  std::optional<bool> can_make(scenarios::FaultKind kind) const;
  bool restarts_on_exit() const { return declared_.restarts_on_exit; }
  const std::vector<std::string>& files_to_damage() const { return declared_.files_to_damage; }
  const Declarations& declared() const { return declared_; }
  // Of generate and check, those that the script calls itself. They do not count as defined.
  const std::vector<std::string>& helpers() const { return helpers_; }
  // Whether its function check judges this workload.
  bool checks(const std::string& workload) const;
  const std::string& path() const { return path_; }
  const std::string& text() const { return text_; }
  inputs::OwnFiles own_files() const;
  // "A=1 B=2": the variables of the environment that the script names, without their secrets.
  std::string given_variables() const;

 private:
  Status inspect(const Reading& reading);
  Status read_inspection(const std::string& output);
  std::vector<std::string> variables_of_nodes() const;
  Status name_nodes(const std::map<std::string, std::string>& values);
  std::vector<std::string> for_interpreter(const std::string& script) const;

  std::string path_;
  std::string text_;
  Interpreter interpreter_;
  std::string variables_;  // each after a blank, and quoted
  bool is_inspected_ = false;
  std::set<std::string> functions_;
  std::vector<std::string> helpers_;
  Declarations declared_;
  std::vector<Service> services_;
  std::map<std::string, std::string> aliases_;  // by the name of a node: for its own functions
  bool has_targets_ = false;
};

}  // namespace plumbline::harness
