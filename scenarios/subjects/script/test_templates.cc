#include "scenarios/subjects/script/test_templates.h"

#include <fcntl.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <set>
#include <string_view>
#include <utility>

#include "nodes/base/for_terminal.h"
#include "scenarios/processes/launch/host_paths.h"

namespace plumbline::harness {
namespace {

constexpr std::pair<std::string_view, CommandKind> kCommandPrefixes[] = {
    {"first_", CommandKind::kFirst},          {"parallel_driver_", CommandKind::kParallel},
    {"serial_driver_", CommandKind::kSerial}, {"singleton_driver_", CommandKind::kSingleton},
    {"anytime_", CommandKind::kAnytime},      {"eventually_", CommandKind::kEventually},
    {"finally_", CommandKind::kFinally}};

std::string advice_for_names() {
  std::string text = "the name of a command begins with ";
  for (const auto& [prefix, kind] : kCommandPrefixes) text.append(prefix).append(", ");
  return text + "and that of another program with helper_";
}

std::string lack_of_commands() { return " has no executable test command; " + advice_for_names(); }

std::optional<CommandKind> kind_of_command(std::string_view name) {
  for (const auto& [prefix, kind] : kCommandPrefixes) {
    if (name.starts_with(prefix)) return kind;
  }
  return std::nullopt;
}

// What a host sees at a path.
struct HostFile {
  std::filesystem::file_status status = {};
  std::set<std::string> names = {};  // of a folder, without helpers and hidden files
  std::string first_line = {};       // of a file

  bool is_executable() const {
    using std::filesystem::perms;
    return is_regular_file(status) && (status.permissions() & perms::owner_exec) != perms::none;
  }
};

HostFile look_at(const std::string& root, const std::string& path) {
  const Descriptor found = open_on_host(root, path, O_PATH);
  if (found.get() < 0) return {};
  const std::string ours = found.path();
  std::error_code ignored;
  HostFile file{std::filesystem::status(ours, ignored)};
  if (is_regular_file(file.status)) {
    char line[256] = {};
    std::ifstream(ours).get(line, sizeof line);
    file.first_line = line;
  }
  for (const auto& entry : std::filesystem::directory_iterator(ours, ignored)) {
    const std::string name = entry.path().filename();
    if (!name.starts_with("helper_") && !name.starts_with('.')) file.names.insert(name);
  }
  return file;
}

// For a folder that is no template.
Status refuse_commands_in(const CommandFolder& folder, const std::filesystem::path& path,
                          const char* advice) {
  for (const std::string& name : look_at(folder.root, path).names) {
    if (!kind_of_command(name) || !look_at(folder.root, path / name).is_executable()) continue;
    return Error{Errc::kInvalid, "the commands directly in " + for_terminal(path.native()) +
                                     folder.place + " never run; " + advice};
  }
  return {};
}

Status add_command(const CommandFolder& folder, const std::string& template_name,
                   const std::filesystem::path& path, TestTemplates& all) {
  const HostFile file = look_at(folder.root, path);
  const std::string name = path.filename();
  const std::optional<CommandKind> kind = kind_of_command(name);
  const std::string shown = for_terminal(path.native()) + folder.place;
  const bool is_executable = file.is_executable();
  const bool is_script = file.first_line.starts_with("#!");
  const bool is_program = is_script || file.first_line.starts_with("\177ELF");
  const auto refuse = [&](const char* problem) {
    return Error{Errc::kInvalid, "the test command " + shown + problem};
  };
  if (is_directory(file.status)) return refuse_commands_in(folder, path, "move them up one folder");
  if (!kind && is_executable)
    return Error{Errc::kInvalid, shown + " never runs, because " + advice_for_names()};
  if (!kind) return {};
  if (!is_regular_file(file.status)) return refuse(" is no regular file, nor a link to one");
  if (!is_executable && !is_program)
    return refuse(" is not executable and has no #! line; add both, or rename it");
  if (!is_executable) return refuse(" is not executable; run chmod +x on it");
  if (!is_program) return refuse(" does not begin with #!; add a first line such as #!/bin/sh");
  if (is_script && file.first_line.ends_with('\r'))
    return refuse(" has the line ends of Windows (CRLF); convert them, as with dos2unix");
  all.by_name[for_terminal(template_name)].push_back(
      {*kind, for_terminal(name), path, folder.host});
  return {};
}

std::size_t count_commands(const TestTemplates& all) {
  std::size_t count = 0;
  for (const auto& [name, commands] : all.by_name) count += commands.size();
  return count;
}

Status add_templates(const CommandFolder& folder, TestTemplates& all) {
  const HostFile top = look_at(folder.root, folder.path);
  const std::size_t before = count_commands(all);
  const auto is_command = [&](const std::string& name) {
    return kind_of_command(name) &&
           !is_directory(look_at(folder.root, folder.path + "/" + name).status);
  };
  const bool is_template = std::ranges::any_of(top.names, is_command);
  const std::string shown = for_terminal(folder.path) + folder.place;
  if (is_template && !folder.is_declared)
    return Error{Errc::kInvalid,
                 "the commands directly in " + shown + " never run; give them a folder"};
  for (const std::string& name : is_template ? std::set{std::string()} : top.names) {
    const std::filesystem::path one = std::filesystem::path(folder.path) / name;
    for (const std::string& file : look_at(folder.root, one).names) {
      if (Status added = add_command(folder, name, one / file, all); !added) return added;
    }
  }
  if (count_commands(all) > before || !folder.is_declared) return {};
  return Error{Errc::kInvalid,
               shown + (is_directory(top.status) ? lack_of_commands()
                                                 : " is no folder; correct TEST_COMMANDS")};
}

}  // namespace

Result<TestTemplates> find_templates(const std::vector<CommandFolder>& folders) {
  TestTemplates all;
  for (const CommandFolder& folder : folders) {
    if (const Status added = add_templates(folder, all); !added) return added.error();
  }
  // One image may have only helpers, as long as another one has commands.
  for (const CommandFolder& folder : folders) {
    if (all.by_name.empty() && !look_at(folder.root, folder.path).names.empty())
      return Error{Errc::kInvalid, for_terminal(folder.path) + folder.place + lack_of_commands()};
  }
  return all;
}

}  // namespace plumbline::harness
