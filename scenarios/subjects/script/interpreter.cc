#include "scenarios/subjects/script/interpreter.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <sstream>

#include "nodes/base/for_terminal.h"

namespace plumbline::harness {
namespace {

constexpr std::array kKnownShells = {"sh", "bash", "dash", "ash"};

std::string program_name_in(const std::string& word) { return word.substr(word.rfind('/') + 1); }

// env and busybox start the program that follows their options and variables.
bool precedes_program(const std::string& word) {
  const std::string name = program_name_in(word);
  return name == "env" || name == "busybox" || word.starts_with('-') ||
         word.find('=') != std::string::npos;
}

}  // namespace

Result<Interpreter> interpreter_of(std::string_view script) {
  if (!script.starts_with("#!")) return Interpreter{};
  const std::string line(script.substr(0, script.find('\n')));
  std::istringstream stream(line.substr(2));
  std::vector<std::string> words(std::istream_iterator<std::string>(stream), {});
  // The line is split already, and our options follow its last word.
  std::erase_if(words,
                [](const auto& word) { return word == "-S" || word == "-" || word == "--"; });
  if (words.empty() || words == std::vector<std::string>{"/bin/sh"}) return Interpreter{};
  const auto shell = std::ranges::find_if_not(words, precedes_program);
  const std::string name = shell == words.end() ? "" : program_name_in(*shell);
  if (std::ranges::count(kKnownShells, name) == 0) {
    return Error{Errc::kInvalid,
                 "begins with " + for_terminal(line) +
                     ", but its functions can only run in sh, bash, dash or ash; "
                     "write them for one of these, and let them call other programs"};
  }
  if (name == "bash") {
    // With -c and a socket as its input, as a client has, bash would read ~/.bashrc.
    words.insert(shell + 1, "--norc");
    // The functions of a named node are called through aliases.
    words.insert(words.end(), {"-O", "expand_aliases"});
  }
  return Interpreter{name, words};
}

}  // namespace plumbline::harness
