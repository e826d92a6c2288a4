#include "scenarios/run/checkout.h"

#include <algorithm>

#include "sim/linux/inputs/folder_view.h"
#include "sim/linux/inputs/variables.h"

namespace plumbline::scenarios {
namespace {

namespace fs = std::filesystem;

bool lies_in(const fs::path& path, const fs::path& folder) {
  return (path / "").native().starts_with((folder / "").native());
}

// A scenario that has not run yet, and a run of 0.5.0, have only their command.
bool has_program(const fs::path& folder, const ProgramSpec& program) {
  const std::string recorded = program.folder + "/";
  return std::ranges::any_of(
      program.files.empty() ? program.command : program.files, [&](std::string word) {
        if (!program.folder.empty() && word.starts_with(recorded)) word.erase(0, recorded.size());
        std::error_code error;
        return fs::path(word).is_relative() && fs::is_regular_file(folder / word, error);
      });
}

// For a program of which no file is known, as with --bin "python3 -m node" --lockstep.
bool shares_entry(const fs::path& folder, const fs::path& recorded, const fs::path& origin) {
  std::error_code error;
  return std::ranges::any_of(fs::directory_iterator(recorded, error), [&](const auto& entry) {
    const fs::path same = folder / entry.path().filename();
    return !same.filename().native().starts_with('.') && !lies_in(origin, same) &&
           fs::exists(same, error);
  });
}

// In the order of their precedence.
std::vector<fs::path> candidate_folders(const fs::path& current, const fs::path& origin,
                                        const fs::path& recorded) {
  std::vector<fs::path> folders;
  const fs::path top = inputs::top_of_checkout(current);
  const auto add_all_above = [&](fs::path folder) {
    for (; folder.has_relative_path(); folder = folder.parent_path()) folders.push_back(folder);
  };
  // The recorded folder may have been further down in its checkout.
  const auto add_all_below_top = [&] {
    for (fs::path above = recorded.parent_path(); above.has_relative_path();
         above = above.parent_path())
      folders.push_back(top / recorded.lexically_relative(above));
  };
  if (lies_in(origin, recorded) && inputs::top_of_checkout(recorded) == top) folders = {recorded};
  folders.push_back(current);
  if (inputs::is_top_of_checkout(top)) add_all_below_top();
  add_all_above(current);
  add_all_above(origin);
  add_all_below_top();
  folders.push_back(recorded);
  return folders;
}

}  // namespace

fs::path choose_folder(const ProgramSpec& program, std::string_view origin) {
  std::error_code error;
  fs::path current = fs::current_path(error);
  const fs::path file = fs::weakly_canonical(current / origin, error);
  fs::path recorded = fs::weakly_canonical(current / program.folder, error);
  if (!recorded.has_filename()) recorded = recorded.parent_path();
  const bool is_there = fs::is_directory(recorded, error);
  // A relative folder is no record, but what the author of a scenario wants.
  const bool is_settled = fs::path(program.folder).is_relative() || recorded == current;
  if (is_there && !program.folder.empty() && is_settled) return recorded;
  for (const fs::path& folder : candidate_folders(current, file, recorded)) {
    if (has_program(folder, program)) return fs::canonical(folder, error);
  }
  return is_there && (lies_in(file, recorded) || !shares_entry(current, recorded, file)) ? recorded
                                                                                         : current;
}

ProgramSpec in_folder(ProgramSpec program, const std::string& folder) {
  const auto follow = [&](const std::string& former) {
    if (!former.starts_with('/') || former == "/") return;
    const inputs::FolderView view = inputs::view_of(folder, former);
    for (std::string& word : program.command) word = view.with_real_paths(word);
    for (auto* list : {&program.variables, program.server ? &program.server->variables : nullptr}) {
      if (list == nullptr) continue;
      for (std::string& one : *list) {
        if (inputs::name_of_variable(one) != "HOME") one = view.with_real_paths(one);
      }
    }
  };
  follow(program.shown_as.empty() ? program.folder : program.shown_as);
  program.folder = folder;
  program.shown_as.clear();
  return program;
}

std::string relative_to_current_folder(const std::string& word) {
  std::error_code error;
  const fs::path path = word;
  if (path.is_relative()) return word;
  // The shell's $PWD may have symbolic links.
  const fs::path folder = fs::weakly_canonical(path.parent_path(), error);
  const fs::path current = fs::current_path(error);
  if (current == "/" || !lies_in(folder, current)) return word;
  return "." / (folder / path.filename()).lexically_relative(current);
}

std::string describe_program(const ProgramSpec& shown) {
  const ProgramSpec program = in_folder(shown, shown.folder);
  std::string text;
  for (const std::string& one : program.server ? program.server->variables : program.variables) {
    if (!inputs::locates_runtime(inputs::name_of_variable(one))) text += one + " ";
  }
  for (const std::string& word : program.command) text += word + " ";
  return text + "in " + program.folder;
}

}  // namespace plumbline::scenarios
