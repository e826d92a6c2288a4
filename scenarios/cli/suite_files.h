#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "nodes/base/result.h"
#include "scenarios/campaign/seed_job.h"
#include "scenarios/cli/commands.h"

namespace plumbline::cli {

// Scenarios of files and of folders of files (*.json, by name), each checked as far as it can be
// before anything runs. Errors: kInvalid, kNotFound; one line for the user.
// When no path is given, it is the suite `by_default`, or the first system's own scenario
// (Program). The run of a failed preflight is saved in the output directory `out`, if there is one.
Result<std::vector<scenarios::Scenario>> load_suite(const Program& program,
                                                    const std::vector<std::string>& paths,
                                                    const std::string& by_default,
                                                    const std::string& out = {});

// The files that load_suite() reads, in its order. A path that begins with Program::suites is also
// looked for among the installed suites.
std::vector<std::string> suite_paths(const Program& program, std::vector<std::string> paths,
                                     const std::string& by_default);
// `paths` if there are any. Otherwise the files of Program::store_suites, ordered and repeated so
// that all stores get the same number of seeds. Errors: kNotFound.
Result<std::vector<std::string>> named_or_all_stores(const Program& program,
                                                     const std::vector<std::string>& paths);
// The *.json files of a folder, by name; for any other path, that path.
std::vector<std::string> json_files_of(const std::string& path);
// Relative to the current folder if it lies below that, and for an installed suite its short name.
std::string portable_path(const std::string& path);

// A file that comes with the sources: below the current folder, beside the build, or installed.
// "" when not found.
std::string find_in_tree(const std::string& relative);

// "regression-" and the name of the file, in the letters that the name of a scenario may have.
std::string regression_name(const std::string& file);

// Writes report.html into a run's directory, of what is there. Returns its path; "" when what is
// there cannot be read.
std::string write_run_page(const std::string& directory);
// The same, also for the shrunk run and the other runs within it that have a page.
void write_all_run_pages(const std::string& directory);

// `run` may name a run.json or the folder that holds it.
Result<scenarios::RunFile> load_run_argument(const Program& program, const std::string& run);
// The same for a test of today's code. A program then is the one that the shell's variables lead
// to, even if those of the run lead to another.
Result<scenarios::RunFile> load_run_as_test(const Program& program, const std::string& run);
// The same as load_run_argument(), and switches the plant of the run on.
Result<scenarios::RunFile> load_run_with_plant(const Program& program, const std::string& run);
// What load_run_argument() does after reading: checks that this program has all that the run names.
Status complete_run(const Program& program, scenarios::RunFile& file, const std::string& origin);
// The run that `sim` makes of this seed and these scenarios.
Result<scenarios::RunFile> draw_seed_argument(const Program& program, const std::string& seed,
                                              const std::vector<std::string>& paths);
// Repeats the run in another process, and writes its files with the complete trace, also if it
// dies. Errors: kIo.
Status replay_into(const Program& program, const scenarios::RunFile& file,
                   const std::string& directory);

// Readers see the old text or all of the new one. Errors: kIo.
Status replace_file(const std::filesystem::path& path, const std::string& text);

}  // namespace plumbline::cli
