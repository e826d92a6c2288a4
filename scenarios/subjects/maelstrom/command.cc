#include "scenarios/subjects/maelstrom/command.h"

#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <sstream>

#include "reports/text.h"

namespace plumbline::programs {
namespace fs = std::filesystem;

Status check_command(const scenarios::ProgramSpec& program) {
  const std::string name = scenarios::in_folder(program, program.folder).command.front();
  if (name.find('/') == name.npos) return {};  // the start looks for it on the PATH
  const auto refuse = [&](const std::string& problem) {
    return Error{Errc::kInvalid, reports::plain(name + " " + problem)};
  };
  const fs::path file = fs::path(program.folder) / name;
  std::error_code error;
  if (!fs::is_regular_file(file, error))
    return refuse("is no file, as seen from " + program.folder + "; name the node's program");
  if (::access(file.c_str(), X_OK) != 0)
    return refuse("is not executable; run chmod +x " + reports::shell_word(name));
  char head[256] = {};
  std::ifstream(file).get(head, sizeof head);
  const std::string line = head;
  if (line.starts_with("\177ELF")) return {};
  if (!line.starts_with("#!"))
    return refuse("names no interpreter; begin it with a line such as #!/usr/bin/env python3");
  if (line.ends_with('\r')) return refuse("has the line ends of Windows (CRLF); save it with LF");
  std::string interpreter;
  std::istringstream(line.substr(2)) >> interpreter;
  if (fs::exists(fs::path(program.folder) / interpreter, error)) return {};
  return refuse("needs " + interpreter + ", which does not exist; correct its first line");
}

}  // namespace plumbline::programs
