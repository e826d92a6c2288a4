// plumbline doctor: whether this machine can do what the other commands need.

#include <sys/resource.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>
#include <fstream>

#include "scenarios/cli/commands.h"
#include "scenarios/cli/suite_files.h"
#include "scenarios/cli/terminal.h"
#include "scenarios/explore/processors.h"
#include "scenarios/explore/rerun.h"
#include "scenarios/explore/seed_job.h"
#include "scenarios/spec/run_file.h"

namespace plumbline::cli {
namespace {

namespace fs = std::filesystem;

constexpr std::uint64_t kDiskBytesWanted = 1ULL << 30;
constexpr std::uint64_t kOpenFilesWanted = 1024;

struct Doctor {
  bool is_json = false;
  bool healthy = true;
  reports::Json checks = reports::Json::array();

  void say(bool good, const std::string& what, const std::string& advice) {
    healthy = healthy && good;
    checks.push_back({{"ok", good}, {"what", what}, {"advice", good ? "" : advice}});
    if (is_json) return;
    std::printf("%s %s%s%s\n", good ? "ok  " : "BAD ", what.c_str(),
                good || advice.empty() ? "" : ": ", good ? "" : advice.c_str());
  }
};

// The shortest possible proof that a run is the same in another process of this machine.
bool repeats_itself(const scenarios::Systems& systems) {
  scenarios::Scenario scenario;
  scenario.name = "doctor";
  scenario.duration_ms = 3'000;
  scenario.quiet_ms = 1'000;
  scenario.workloads = {{.kind = "register", .clients = 2, .operations = 10}};
  scenarios::RunRequest request = scenarios::draw_request(systems, scenario, 1);
  scenarios::SimRun run(request);
  run.run();
  const fs::path path =
      fs::temp_directory_path() / ("plumbline-doctor-" + std::to_string(::getpid()) + ".json");
  if (!scenarios::save_run(scenarios::run_file(request, ""), path.string())) return false;
  const scenarios::Rerun again = scenarios::rerun_in_new_process(path.string(), "");
  std::error_code ignored;
  fs::remove(path, ignored);
  return again.ran && again.trace_hash == run.simulation().trace().hash();
}

Exit run_doctor(const Program& program, const std::string& format) {
  Doctor doctor{.is_json = format == "json"};
  doctor.say(true, std::to_string(scenarios::usable_processors()) + " processors", "");
  struct statvfs disk {};
  const bool known = ::statvfs(".", &disk) == 0;
  const std::uint64_t free_bytes = known ? std::uint64_t{disk.f_bavail} * disk.f_frsize : 0;
  doctor.say(free_bytes >= kDiskBytesWanted, std::to_string(free_bytes >> 20) + " MiB free here",
             "a campaign needs 1 GiB for the files of failing runs");
  rlimit files{};
  ::getrlimit(RLIMIT_NOFILE, &files);
  doctor.say(files.rlim_cur >= kOpenFilesWanted,
             std::to_string(files.rlim_cur) + " open files allowed",
             "allow more with ulimit -n 4096");
  const std::string suite = find_in_tree("scenarios/suites/default");
  doctor.say(!suite.empty(), "the default suite" + (suite.empty() ? "" : " is " + suite),
             "was not found; start plumbline in the source directory, or name scenario files");
  doctor.say(repeats_itself(program.systems), "a run has the same trace in another process",
             "this machine or build is not deterministic; find out more with plumbline sim "
             "--check-determinism 100");
  if (doctor.is_json) print_json({{"healthy", doctor.healthy}, {"checks", doctor.checks}});
  return doctor.healthy ? Exit::kPassed : Exit::kInfrastructure;
}

}  // namespace

void add_doctor(CLI::App& app, Program& program) {
  CLI::App* command = app.add_subcommand("doctor", "Check whether this machine can run plumbline");
  auto format = std::make_shared<std::string>();
  add_format_option(*command, *format);
  command->callback([format, &program] { program.exit = run_doctor(program, *format); });
}

}  // namespace plumbline::cli
