// plumbline doctor: whether this machine can do what the other commands need.

#include <link.h>
#include <sys/resource.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>

#include "scenarios/campaign/campaign.h"
#include "scenarios/campaign/processors.h"
#include "scenarios/campaign/seed_job.h"
#include "scenarios/cli/commands.h"
#include "scenarios/cli/doctor.h"
#include "scenarios/cli/suite_files.h"
#include "scenarios/cli/terminal.h"
#include "scenarios/run/temporary_folder.h"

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
    print_text("%s %s%s%s\n", good ? "ok  " : "BAD ", what.c_str(),
               good || advice.empty() ? "" : ": ", good ? "" : advice.c_str());
  }
};

// Its path, or nothing if this program contains the static library (sim/rocksdb/README.md).
std::string shared_rocksdb() {
  std::string path;
  const auto look = [](dl_phdr_info* library, std::size_t, void* found) {
    if (fs::path(library->dlpi_name).filename().string().starts_with("librocksdb.so"))
      *static_cast<std::string*>(found) = library->dlpi_name;
    return 0;
  };
  ::dl_iterate_phdr(look, &path);
  return path;
}

void judge_seed(Doctor& doctor, const scenarios::SeedJob& job, const scenarios::JobEnd& end) {
  const reports::Json line = reports::parsed(
      end.has_answer() ? end.answer : scenarios::Campaign::line_of_dead_job(job, end));
  const std::string verdict = reports::text_in(line, "verdict");
  const std::string& store = job.request.scenario.system;
  if (verdict == "pass" || verdict == "indeterminate") {
    doctor.say(true, store + ": a run has the same trace in another process", "");
    return;
  }
  std::string advice = "see it again with " + job.program + " sim --seed " +
                       std::to_string(job.request.seed) + " --check-determinism 100%";
  if (const std::string library = shared_rocksdb();
      verdict == "nondeterminism" && !library.empty()) {
    advice += ". If this store uses RocksDB, the simulator probably cannot replace functions of " +
              library + "; build again with librocksdb.a installed, or after ./dev toolchain conda";
  }
  doctor.say(false, store + ": " + verdict + " (" + reports::text_in(line, "sentence") + ")",
             advice);
}

// Runs the first seeds of a bare `sim`, which are one for each store, each in two processes.
Status try_each_store(Doctor& doctor, const Program& program) {
  const scenarios::TemporaryFolder folder;
  if (!folder.path()) return folder.path().error();
  const auto files = named_or_all_stores(program, {});
  if (!files) return files.error();
  const auto suite = load_suite(program, *files, "default");
  if (!suite) return suite.error();
  const scenarios::CampaignOptions campaign{.systems = &program.systems,
                                            .suite = *suite,
                                            .out = *folder.path(),
                                            .determinism_percent = 100};
  std::vector<scenarios::ForkPool::Job> jobs(std::max<std::size_t>(program.store_suites.size(), 1));
  const auto seed = [&](std::size_t i) { return scenarios::job_of_seed(campaign, i + 1); };
  for (std::size_t i = 0; i < jobs.size(); ++i)
    jobs[i] = [job = seed(i)] { return scenarios::run_seed(job); };
  std::fflush(stdout);
  const auto ends = scenarios::ForkPool({.jobs = scenarios::usable_processors()}).run_all(jobs);
  for (std::size_t i = 0; i < ends.size(); ++i) judge_seed(doctor, seed(i), ends[i]);
  return {};
}

reports::Json report_needs(const Doctor& doctor,
                           const std::vector<supervisor::MachineNeed>& needs) {
  reports::Json rows = reports::Json::array();
  for (const supervisor::MachineNeed& need : needs) {
    rows.push_back(
        {{"ok", need.is_met}, {"what", need.name}, {"advice", need.is_met ? "" : need.remedy}});
    const std::string line =
        need.is_met ? "ok   " + need.command + " has " + need.name
                    : "note " + need.command + " lacks " + need.name + ": " + need.remedy;
    if (!doctor.is_json) print_text("%s\n", line.c_str());
  }
  return rows;
}

void check_for_stores(Doctor& doctor, const Program& program) {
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
  if (const Status tried = try_each_store(doctor, program); !tried)
    doctor.say(false, "no seed has run", tried.error().detail);
}

struct DoctorOptions {
  std::string format;
  bool is_for_server = false;
};

Exit run_doctor(const Program& program, const DoctorOptions& options, const ProbeMachine& probe) {
  Doctor doctor{.is_json = options.format == "json"};
  if (!options.is_for_server) check_for_stores(doctor, program);
  const std::vector<supervisor::MachineNeed> needs = probe();
  const reports::Json rows = report_needs(doctor, needs);
  // Only unchanged programs have these needs, so a machine without them is otherwise healthy.
  const auto is_missing = [](const auto& need) { return need.is_essential && !need.is_met; };
  if (options.is_for_server) doctor.healthy = std::ranges::none_of(needs, is_missing);
  if (doctor.is_json)
    print_json({{"healthy", doctor.healthy}, {"checks", doctor.checks}, {"programs", rows}});
  return doctor.healthy ? Exit::kPassed : Exit::kInfrastructure;
}

}  // namespace

void add_doctor(CLI::App& app, Program& program, const ProbeMachine& probe) {
  const auto options = std::make_shared<DoctorOptions>();
  CLI::App* command = app.add_subcommand("doctor", "Check whether this machine can run plumbline");
  add_format_option(*command, options->format);
  command->add_flag(
      "--server", options->is_for_server,
      "check only what `sim --server` needs, and exit with status 3 if it cannot run");
  command->callback(
      [options, probe, &program] { program.exit = run_doctor(program, *options, probe); });
}

}  // namespace plumbline::cli
