#include "sim/linux/inputs/variables.h"

#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <iterator>
#include <map>
#include <sstream>

#include "nodes/base/hash.h"

namespace plumbline::inputs {

std::vector<std::string> variables_of_shell() {
  std::vector<std::string> variables;
  for (char** one = environ; *one != nullptr; ++one) variables.emplace_back(*one);
  if (std::getenv("PATH") == nullptr) variables.emplace_back("PATH=/usr/local/bin:/usr/bin:/bin");
  // Without it, runtimes look the user up, which takes other calls for each user.
  if (std::getenv("HOME") == nullptr) variables.emplace_back("HOME=/nonexistent");
  std::ranges::sort(variables);
  return variables;
}

std::vector<std::string> overridden(const std::vector<std::string>& variables,
                                    const std::vector<std::string>& overrides) {
  std::map<std::string, std::string> by_name;
  for (const auto* list : {&variables, &overrides}) {
    for (const std::string& one : *list) by_name[name_of_variable(one)] = one;
  }
  std::vector<std::string> all;
  for (const auto& [name, one] : by_name) all.push_back(one);
  return all;
}

bool locates_runtime(const std::string& name) {
  static const std::set<std::string> kPrefixes = words_in(
      "PATH= HOME= LD_LIBRARY_PATH= PYTHONPATH= PYTHONHOME= VIRTUAL_ENV= PYENV_ROOT= "
      "PYENV_VERSION= NODE_PATH= NODENV_ NVM_DIR= VOLTA_HOME= RUBYLIB= GEM_ BUNDLE_ RBENV_ "
      "JAVA_HOME= CLASSPATH= DOTNET_ROOT= ASDF_ MISE_ ERL_LIBS= GOROOT= GOPATH= GOCACHE= "
      "GOMODCACHE= XDG_CACHE_HOME= CARGO_HOME= CARGO_TARGET_DIR= RUSTUP_HOME=",
      "_=");
  return std::ranges::any_of(kPrefixes,
                             [&](const auto& one) { return (name + "=").starts_with(one); });
}

bool is_of_session(const std::string& name) {
  static const std::set<std::string> kNames =
      words_in("TMPDIR HOSTNAME PATH HOME PWD OLDPWD SHLVL USER LOGNAME TERM LANG TZ CI", "_");
  return kNames.contains(name) || name.starts_with("LC_") || name.starts_with("MALLOC_") ||
         std::ranges::none_of(name, [](char c) { return std::isupper(c & 0xff) != 0; });
}

void add_variables(const std::vector<std::string>& variables, const Secrets& secrets,
                   Inputs& inputs) {
  for (const std::string& one : variables)
    inputs["the variable " + name_of_variable(one)] = hash_bytes(one);
  for (const std::string& one : secrets.variables())
    inputs["the variable " + name_of_variable(one)] = kHiddenInput;
}

std::set<std::string> words_in(std::string text, std::string_view others) {
  const auto separates = [&](char c) {
    return std::isalnum(c & 0xff) == 0 && others.find(c) == std::string_view::npos;
  };
  std::ranges::replace_if(text, separates, ' ');
  std::istringstream words(text);
  return {std::istream_iterator<std::string>(words), {}};
}

}  // namespace plumbline::inputs
