#include "scenarios/subjects/common/failures/inspectable.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "reports/text.h"

namespace plumbline::programs {
namespace {

namespace fs = std::filesystem;

std::string relative_if_below(const std::string& path) {
  std::error_code ignored;
  const fs::path relative = fs::path(path).lexically_relative(fs::current_path(ignored));
  return relative.empty() || *relative.begin() == ".." ? path : relative.string();
}

}  // namespace

std::string Core::gdb_command() const {
  std::string folders;
  for (const std::string& one : file.library_folders)
    folders += (folders.empty() ? "set solib-search-path " : ":") + relative_if_below(one);
  const std::string root =
      file.root.empty() ? "" : "-iex " + reports::shell_word("set sysroot " + file.root) + " ";
  return "gdb " + root + (folders.empty() ? "" : "-iex " + reports::shell_word(folders) + " ") +
         reports::shell_word(relative_if_below(file.executable)) + " " +
         reports::shell_word(relative_if_below(file.path));
}

void Inspectable::note_core(Core core) {
  std::erase_if(cores_, [&](const Core& replaced) { return replaced.file.path == core.file.path; });
  cores_.push_back(std::move(core));
}

bool is_supervised(const scenarios::Scenario& scenario) {
  return scenario.program && !scenario.program->lockstep;
}

Inspectable& inspectable_of(scenarios::SimRun& run) {
  return dynamic_cast<Inspectable&>(run.cluster());
}

void order_cores(scenarios::RunRequest& request, CoreOrder order) {
  std::error_code error;
  const fs::path folder = fs::absolute(order.folder, error);
  const fs::path canonical = fs::weakly_canonical(folder, error);
  order.folder = error ? folder : canonical;
  order.view =
      inputs::view_of(request.scenario.program->folder, request.scenario.program->shown_as);
  request.before_start = [order, earlier = request.before_start](scenarios::SimRun& run) {
    if (earlier) earlier(run);
    inspectable_of(run).order_cores(order);
  };
}

}  // namespace plumbline::programs
