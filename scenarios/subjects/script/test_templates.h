#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "nodes/base/ids.h"
#include "nodes/base/result.h"
#include "scenarios/subjects/script/command_schedule.h"

// Finds the test commands in the files of hosts (docs/testing/test-commands.md).
namespace plumbline::harness {

inline constexpr const char* kTemplatesFolder = "/opt/antithesis/test/v1";

struct CommandFolder {
  std::optional<NodeId> host;  // none: beside the clients
  std::string place;           // for messages: " on n1", or empty
  std::string root;            // under which this process finds the files of that host
  std::string path;
  // By the script. It must then have commands, and may itself be a template.
  bool is_declared = false;
};

struct TestCommand {
  CommandKind kind;
  std::string name;  // of its file, fit for a terminal
  std::string path;
  std::optional<NodeId> host;
};

struct TestTemplates {
  // None is empty. The declared folders that are templates form the one without a name.
  std::map<std::string, std::vector<TestCommand>> by_name = {};
};

// Errors: kInvalid, for a file that may be meant as a command and would never run, or for a folder
// without any command.
Result<TestTemplates> find_templates(const std::vector<CommandFolder>& folders);

}  // namespace plumbline::harness
