// plumbline new: writes a project that tests a service of one's own, from one of the examples.

#include <filesystem>
#include <map>
#include <span>

#include "reports/text.h"
#include "scenarios/cli/commands.h"
#include "scenarios/cli/suite_files.h"
#include "scenarios/cli/terminal.h"

namespace plumbline::cli {
namespace {

namespace fs = std::filesystem;

// Where each file comes from, and where the project has it.
using ProjectFile = std::pair<const char*, const char*>;
constexpr ProjectFile kProjectFiles[] = {
    {"examples/lock-service/main.cc", "main.cc"},
    {"examples/lock-service/corrected.json", "scenarios/corrected.json"},
    {"packaging/project/CMakeLists.txt", "CMakeLists.txt"},
    {"packaging/project/README.md", "README.md"},
    {"packaging/project/regressions.md", "regressions/README.md"},
    {"packaging/project/gitignore", ".gitignore"},
    {"packaging/ci/github.yml", ".github/workflows/plumbline.yml"},
    {"packaging/ci/nightly.yml", ".github/workflows/plumbline-nightly.yml"},
    {"packaging/project/accepted.txt", "accepted.txt"},
    {"packaging/ci/gitlab.yml", ".gitlab-ci.yml"},
};
constexpr ProjectFile kServerFiles[] = {
    {"examples/servers/toy/server.sh", "server.sh"},
    {"examples/servers/toy/client.py", "client.py"},
    {"examples/servers/toy/toy_server.py", "toy_server.py"},
    {"packaging/ci/server.yml", ".github/workflows/plumbline.yml"},
};

struct Language {
  ProjectFile file;
  std::string runtime;  // its Debian package
  std::string build;
  std::string node;
};
const std::map<std::string, Language> kLanguages = {
    {"python", {{"examples/programs/node.py", "node.py"}, "python3", "", "./node.py"}},
    {"node", {{"examples/programs/node.js", "node.js"}, "nodejs", "", "./node.js"}},
    {"go", {{"examples/programs/node.go", "node.go"}, "golang-go", "go build node.go", "./node"}},
};
constexpr ProjectFile kPipelineOfNode = {"packaging/ci/program.yml",
                                         ".github/workflows/plumbline.yml"};
constexpr ProjectFile kPipelineOfCompose = {"packaging/ci/compose.yml",
                                            ".github/workflows/plumbline.yml"};

struct NewOptions {
  std::string folder;
  std::string format;
  bool is_server = false;
  std::string language;
  std::string archive;
  std::string compose;
};

// The URL goes between quotes into an expression of a workflow.
std::string problem_of_archive(const std::string& url) {
  if (url.find("://") != url.npos && url.find_first_of(" \t\r\n'{}") == url.npos) return {};
  return "needs a URL without spaces, quotes and braces, such as https://example.org/a.tar.gz";
}

using Marks = std::map<std::string, std::string>;  // what replaces each mark of a template

std::string fill_in(std::string text, const Marks& marks) {
  for (const auto& [mark, value] : marks) {
    if (const std::size_t at = text.find(mark); at != text.npos)
      text.replace(at, mark.size(), value);
  }
  return text;
}

// Returns why the folder, which is the root of a repository, cannot get a workflow for this file.
std::string add_marks_of_compose(const fs::path& folder, const fs::path& compose, Marks& marks) {
  std::error_code error;
  const fs::path above = fs::relative(fs::absolute(compose).parent_path(), folder, error);
  const fs::path file = (above / compose.filename()).lexically_normal();
  if (above.empty() || *above.begin() == "..") {
    return reports::shell_word(compose.string()) + " is outside of " +
           reports::shell_word(folder.string()) + "; name the root of its repository as DIR";
  }
  if (file.string().find_first_of("\n'\"{}*?[!#") != std::string::npos)
    return reports::shell_word(file.string()) +
           " has a character that a workflow misreads; rename it";
  if (const fs::path workflow = folder / kPipelineOfCompose.second; fs::exists(workflow, error))
    return reports::shell_word(workflow.string()) + " exists; remove or rename it";
  marks.insert({{"@FILE@", file}, {"@IMAGES@", file.parent_path() / "images/*.tar"}});
  return {};
}

// REQUIRES: the folder has none of these files. After an error, it is as before.
Status write_project(const fs::path& folder, std::span<const ProjectFile> sources,
                     const Marks& marks) {
  std::error_code error;
  std::vector<fs::path> added;
  for (const auto& [source, name] : sources) {
    for (const fs::path& path : {folder, folder / *fs::path(name).begin()}) {
      if (!fs::exists(fs::symlink_status(path, error))) added.push_back(path);
    }
  }
  Status written;
  for (const auto& [source, name] : sources) {
    const auto text = reports::file_content(find_in_tree(source));
    if (!text) {
      written = Error{Errc::kNotFound,
                      std::string(source) + " is not installed; install plumbline again"};
      break;
    }
    fs::create_directories((folder / name).parent_path(), error);
    written = replace_file(folder / name, fill_in(*text, marks));
    if (!written) break;
    if (text->starts_with("#!"))
      fs::permissions(folder / name, fs::perms::owner_exec, fs::perm_options::add, error);
  }
  if (written) return written;
  for (const fs::path& path : added) fs::remove_all(path, error);
  return written;
}

Exit run_new(const NewOptions& options) {
  const auto& [folder, format, is_server, language, archive, compose] = options;
  std::span<const ProjectFile> sources = kProjectFiles;
  if (is_server) sources = kServerFiles;
  const Language chosen = language.empty() ? Language{} : kLanguages.at(language);
  const ProjectFile files_of_node[] = {chosen.file, kPipelineOfNode};
  if (!language.empty()) sources = files_of_node;
  Marks marks = {{"@RUNTIME@", chosen.runtime},
                 {"@BUILD@", chosen.build},
                 {"@NODE@", chosen.node},
                 {"vars.PLUMBLINE_ARCHIVE || ''", "vars.PLUMBLINE_ARCHIVE || '" + archive + "'"}};
  std::error_code error;
  const bool is_free = !fs::exists(folder, error) ||
                       (fs::is_directory(folder, error) && fs::is_empty(folder, error));
  if (!compose.empty()) {
    sources = {&kPipelineOfCompose, 1};
    if (const std::string problem = add_marks_of_compose(folder, compose, marks); !problem.empty())
      return fail_with(Exit::kUsage, problem);
  } else if (folder.empty() || !is_free) {
    return fail_with(Exit::kUsage,
                     reports::shell_word(folder) + " is not an empty folder; name a new one");
  }
  if (const Status written = write_project(folder, sources, marks); !written)
    return fail_with(Exit::kInfrastructure, written.error().detail);
  if (format == "json") {
    std::vector<std::string> files;
    for (const auto& [source, name] : sources) files.emplace_back(name);
    print_json({{"folder", folder}, {"files", files}});
    return Exit::kPassed;
  }
  const std::string word = reports::shell_word(folder);
  if (!language.empty()) {
    const std::string command =
        chosen.build + (chosen.build.empty() ? "" : "\n  ") + "plumbline sim --bin " + chosen.node;
    print_text("%s has a replicated set with a bug. Find it:\n\n  cd %s\n  %s -w broadcast\n",
               word.c_str(), word.c_str(), command.c_str());
    return Exit::kPassed;
  }
  if (is_server) {
    print_text(
        "%s has a script and a client for a toy server. Try them, then put in your server:\n\n"
        "  cd %s\n  sudo plumbline real --server server.sh --workload set --time 10\n"
        "  sudo BUG=loses-tail plumbline real --server server.sh --workload set --time 10\n"
        "  BUG=loses-tail plumbline sim --server server.sh --workload set --time 10\n",
        word.c_str(), word.c_str());
  } else if (!compose.empty()) {
    print_text("%s in %s runs seeds of %s for each commit.\n", sources.back().second, word.c_str(),
               marks.at("@FILE@").c_str());
  }
  if (is_server || !compose.empty()) {
    if (archive.empty())
      print_text("\nFor CI, put the URL of Plumbline's archive into %s.\n", sources.back().second);
    return Exit::kPassed;
  }
  print_text(
      "%s has a lock service with a bug. Find it:\n\n  cd %s\n  cmake -B build && cmake --build "
      "build\n"
      "  build/lock-service sim --seeds 10\n",
      word.c_str(), word.c_str());
  return Exit::kPassed;
}

}  // namespace

void add_new(CLI::App& app, Program& program) {
  const auto options = std::make_shared<NewOptions>();
  CLI::App* command = app.add_subcommand("new", "Write a project that tests a service of your own");
  command
      ->add_option("DIR", options->folder,
                   "a new or empty folder; with --compose, the root of your repository")
      ->required();
  add_format_option(*command, options->format);
  command->add_flag("--server", options->is_server,
                    "write a script and a client for `sim --server` and `real --server`");
  command
      ->add_option("--language", options->language, "write a node for `sim --bin` in this language")
      ->check(CLI::IsMember({"python", "node", "go"}))
      ->excludes("--server");
  command->add_option("--compose", options->compose, "write only a workflow for this Compose file")
      ->check(CLI::ExistingFile)
      ->excludes("--server", "--language");
  command
      ->add_option("--archive", options->archive,
                   "the URL of Plumbline's archive, which the workflows for GitHub install")
      ->type_name("URL")
      ->check(problem_of_archive);
  command->callback([options, &program] { program.exit = run_new(*options); });
}

}  // namespace plumbline::cli
