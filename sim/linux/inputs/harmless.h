#pragma once

#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

// Which values of the user's environment may be saved. Each other one is a secret.
namespace plumbline::inputs {

// The program's own files. A word that they contain is no secret, because it is public with them.
struct OwnFiles {
  std::string text = {};
  std::vector<std::filesystem::path> files = {};
  // Lines for the shell, or a Compose file. Their files $HERE/NAME count, and the executables that
  // they name: in `folder`, in a folder ./NAME that they name, or on the PATH.
  std::string commands = {};
  std::filesystem::path folder = {};
};

// Those of `variables`, each NAME=VALUE, that are not known to be harmless. Harmless are a short
// number, a boolean, a word of the own files, the path of a runtime, and a setting of Plumbline.
std::vector<std::string> secrets_among(std::vector<std::string> variables, const OwnFiles& own);
// The same for a command that inherits the whole environment of this process.
std::vector<std::string> secrets_of_shell(const OwnFiles& own);

// The same list as a file may have it: each secret becomes NAME=${NAME}.
std::vector<std::string> as_recorded(std::vector<std::string> variables, const OwnFiles& own);
bool is_placeholder(const std::string& variable);
// Each placeholder takes its value from the shell, or is left out.
std::vector<std::string> with_values_of_shell(const std::vector<std::string>& recorded);

// The assignments in a file such as .env, without their quotes. Other lines are ignored.
std::vector<std::string> parse_env_file(std::string_view text);

}  // namespace plumbline::inputs
