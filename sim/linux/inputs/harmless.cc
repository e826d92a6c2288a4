#include "sim/linux/inputs/harmless.h"

#include <algorithm>
#include <cctype>
#include <cstdint>
#include <cstdlib>
#include <fstream>
#include <set>
#include <sstream>
#include <utility>

#include "nodes/base/for_terminal.h"
#include "nodes/base/lower_case.h"
#include "sim/linux/inputs/variables.h"

namespace plumbline::inputs {
namespace {

namespace fs = std::filesystem;

constexpr std::ptrdiff_t kHarmlessDigitsMax = 5;  // a PIN may have six
constexpr std::size_t kOwnWordMax = 32;
// A compiler may put its strings side by side, so from this length on a word need not stand alone.
constexpr std::size_t kCompiledWordMin = 4;
constexpr std::uintmax_t kOwnFileBytesMax = 256 << 20;

bool is_name_char(char c) { return std::isalnum(c & 0xff) != 0 || c == '_'; }

std::string value_of_variable(const std::string& variable) {
  return variable.substr(std::min(variable.size(), name_of_variable(variable).size() + 1));
}

// "yes", "-3", "1.5s" or "64MiB". A few marks without a letter, such as ",", count too.
bool is_number_or_boolean(const std::string& value) {
  static const std::set<std::string> kBooleans = words_in("true false yes no on off y n", "");
  static const std::set<std::string> kUnits =
      words_in("ns us ms s m h d b k g t kb mb gb ki mi gi kib mib gib %", "%");
  const std::string lower = lower_case(value);
  const std::string number = lower.substr(0, lower.find_first_not_of("0123456789+-.,"));
  const auto digits = std::ranges::count_if(number, is_name_char);
  if (digits == 0)
    return kBooleans.contains(lower) ||
           (value.size() < kCompiledWordMin && std::ranges::none_of(value, is_name_char));
  return digits <= kHarmlessDigitsMax &&
         (number == lower || kUnits.contains(lower.substr(number.size())));
}

// We know what these mean: they are like options, or each run needs them to find its runtime.
bool has_known_meaning(const std::string& name, const std::string& value) {
  static const std::set<std::string> kNames = words_in(
      "START_WITHIN ANSWER_WITHIN RECOVER_WITHIN FAILOVER_WITHIN DEFAULT_NODES SERVING_NODES "
      "READS_AT WRITES_AT PROMISES RESTART_ON_EXIT FILES_TO_DAMAGE EXTRA_LOGS TEST_COMMANDS "
      "FAIL_ON_LOG HOST_FOLDERS NODE_NAMES SPARED_NODES PLUMBLINE_BIN COMPOSE_PROFILES "
      "PATH HOME LD_LIBRARY_PATH PYTHONPATH PYTHONHOME VIRTUAL_ENV PYENV_ROOT PYENV_VERSION "
      "NODE_PATH NVM_DIR VOLTA_HOME RUBYLIB GEM_HOME GEM_PATH BUNDLE_PATH JAVA_HOME CLASSPATH "
      "DOTNET_ROOT ERL_LIBS GOROOT GOPATH GOCACHE GOMODCACHE XDG_CACHE_HOME CARGO_HOME "
      "CARGO_TARGET_DIR RUSTUP_HOME",
      "_");
  // The families of variables such as BUNDLE_ also have passwords.
  std::error_code error;
  return kNames.contains(name) || (locates_runtime(name) && fs::exists(value, error));
}

bool is_one_word(const std::string& value) {
  return value.size() <= kOwnWordMax &&
         std::ranges::all_of(value, [](char c) { return is_name_char(c) || c == '-' || c == '.'; });
}

// A file of passwords has them as lines of their own, or as NAME=VALUE. Those do not count.
bool has_word(std::string_view text, const std::string& word, bool is_compiled) {
  for (auto at = text.find(word); at != std::string_view::npos; at = text.find(word, at + 1)) {
    if (is_compiled && word.size() >= kCompiledWordMin) return true;
    const std::size_t end = at + word.size();
    if ((at > 0 && std::isalnum(text[at - 1] & 0xff) != 0) ||
        (end < text.size() && std::isalnum(text[end] & 0xff) != 0))
      continue;
    if (is_compiled) return true;
    const std::size_t begin = text.rfind('\n', at) + 1;
    const std::string_view line = text.substr(begin, text.find_first_of("\r\n", at) - begin);
    const std::vector<std::string> assigned = parse_env_file(line);
    if (line != word && (assigned.empty() || value_of_variable(assigned.front()) != word))
      return true;
  }
  return false;
}

std::string start_of_file(const fs::path& path, std::uintmax_t bytes_max) {
  std::error_code error;
  const std::uintmax_t size = fs::file_size(path, error);
  std::string bytes(error ? 0 : std::min(size, bytes_max), '\0');
  if (!bytes.empty()) std::ifstream(path, std::ios::binary).read(bytes.data(), std::ssize(bytes));
  return bytes;
}

std::set<fs::path> files_named_in(std::string commands, const fs::path& folder) {
  constexpr std::string_view kHere = "HERE/";
  std::erase_if(commands, [](char c) { return c == '}' || c == '"'; });
  const std::set<std::string> words = words_in(commands, "_-+./");
  std::vector<fs::path> folders;
  const char* const path = std::getenv("PATH");
  std::istringstream entries((path == nullptr ? "" : path) + std::string(":/usr/sbin"));
  for (std::string one; std::getline(entries, one, ':');) folders.emplace_back(one);
  for (const std::string& word : words) {
    if (word.starts_with("./")) folders.push_back(folder / word);
  }
  std::set<fs::path> files;
  const auto add_executable = [&](const fs::path& file) {
    const std::string start = start_of_file(file, 4);
    const bool is_executable = start == "\177ELF" || start.starts_with("#!");
    if (is_executable) files.insert(file);
    return is_executable;
  };
  for (const std::string& word : words) {
    if (word.starts_with(kHere)) {
      files.insert(folder / word.substr(kHere.size()));
    } else if (!add_executable(folder / word)) {
      for (const fs::path& one : folders) {
        if (add_executable(one / fs::path(word).filename())) break;
      }
    }
  }
  return files;
}

// Removes a value from the front of `text`.
std::string take_env_value(std::string_view& text) {
  const char quote = text.empty() ? '\0' : text.front();
  std::string value;
  for (std::size_t i = 1; (quote == '"' || quote == '\'') && i < text.size(); ++i) {
    if (text[i] == quote) {
      text.remove_prefix(i + 1);
      return value;
    }
    const bool is_escape = quote == '"' && text[i] == '\\' && i + 1 < text.size();
    i += is_escape ? 1 : 0;
    value += is_escape && text[i] == 'n' ? '\n' : text[i];
  }
  const std::string_view line = text.substr(0, text.find('\n'));
  text.remove_prefix(line.size());
  value = line.substr(0, line.find(" #"));
  return value.substr(0, value.find_last_not_of(" \t\r") + 1);
}

}  // namespace

std::vector<std::string> secrets_among(std::vector<std::string> variables, const OwnFiles& own) {
  std::erase_if(variables, [](const std::string& one) {
    const std::string value = value_of_variable(one);
    return for_terminal(one) == one &&
           (is_number_or_boolean(value) || has_known_meaning(name_of_variable(one), value));
  });
  const auto has_words = [&] {
    return std::ranges::any_of(variables, is_one_word, value_of_variable);
  };
  const auto drop_words_of = [&](const std::string& text) {
    const bool is_compiled = text.starts_with("\177ELF");
    std::erase_if(variables, [&](const std::string& one) {
      const std::string value = value_of_variable(one);
      return is_one_word(value) && has_word(text, value, is_compiled);
    });
  };
  drop_words_of(own.text);
  if (!has_words()) return variables;
  std::set<fs::path> files = files_named_in(own.commands, own.folder);
  files.insert(own.files.begin(), own.files.end());
  for (const fs::path& file : files) {
    if (has_words()) drop_words_of(start_of_file(file, kOwnFileBytesMax));
  }
  return variables;
}

std::vector<std::string> secrets_of_shell(const OwnFiles& own) {
  std::vector<std::string> variables = variables_of_shell();
  // A name in lower case may be http_proxy, with a password.
  std::erase_if(variables, [](const std::string& one) {
    const std::string name = name_of_variable(one);
    return name == "_" || name == "SHELL" || (is_of_session(name) && lower_case(name) != name);
  });
  return secrets_among(std::move(variables), own);
}

std::vector<std::string> as_recorded(std::vector<std::string> variables, const OwnFiles& own) {
  for (const std::string& secret : secrets_among(variables, own)) {
    const std::string name = name_of_variable(secret);
    std::ranges::replace(variables, secret, name + "=${" + name + "}");
  }
  return variables;
}

bool is_placeholder(const std::string& variable) {
  return value_of_variable(variable) == "${" + name_of_variable(variable) + "}";
}

std::vector<std::string> with_values_of_shell(const std::vector<std::string>& recorded) {
  std::vector<std::string> variables;
  for (const std::string& one : recorded) {
    const std::string name = name_of_variable(one);
    if (!is_placeholder(one)) {
      variables.push_back(one);
    } else if (const char* const value = std::getenv(name.c_str())) {
      variables.push_back(name + "=" + value);
    }
  }
  return variables;
}

std::vector<std::string> parse_env_file(std::string_view text) {
  const auto skip = [&](std::size_t size) { text.remove_prefix(std::min(size, text.size())); };
  std::vector<std::string> variables;
  for (; !text.empty(); skip(std::min(text.find('\n'), text.size()) + 1)) {
    skip(text.find_first_not_of(" \t"));
    if (text.starts_with("export ")) skip(text.find_first_not_of(' ', text.find(' ')));
    const std::string name(text.begin(), std::ranges::find_if_not(text, is_name_char));
    skip(text.find_first_not_of(" \t", name.size()));
    if (name.empty() || !(text.starts_with('=') || text.starts_with(": "))) continue;
    skip(text.find_first_not_of(" \t", 1));
    variables.push_back(name + "=" + take_env_value(text));
  }
  return variables;
}

}  // namespace plumbline::inputs
