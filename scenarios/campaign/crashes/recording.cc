#include "scenarios/campaign/crashes/recording.h"

#include <filesystem>
#include <fstream>

#include "nodes/base/hex.h"
#include "reports/json_fields.h"
#include "scenarios/campaign/crashes/diagnosis.h"
#include "scenarios/campaign/seed_job.h"
#include "scenarios/run/identity.h"
#include "scenarios/run/run_directory.h"

namespace plumbline::scenarios {
namespace {

// An endless event may have pushed all earlier records out of the trace, or made it huge.
constexpr std::uint64_t kRecordsOfLastEventMax = 50'000;
constexpr Duration kKnownHangMax = milliseconds(100);

bool is_flooded(SimRun& run) {
  return run.simulation().trace().total() - sim::vitals->records > kRecordsOfLastEventMax;
}

Result<std::string> write_files(const Recording& recording, const RunResult& result,
                                const sim::TraceRecorder& trace) {
  const RunFile& file = recording.file;
  const Status written = write_run_directory(recording.directory, file, result, &trace);
  if (!written) return written.error();
  return to_json(ResultLine{
      .request = recording.request, .result = result, .plant = file.plant, .replay = file.replay});
}

// A heap may have been corrupt long before the death, so each attempt stops earlier.
Result<std::string> write_files_before(const Recording& recording, std::uint64_t event) {
  for (std::uint64_t back = 1; back <= event; back *= 4) {
    std::optional<GuardedRun> run;  // the job must not destroy it: a destructor may crash
    const auto job = [&] {
      select_plant(recording.file.plant);
      run.emplace(recording.request, nullptr)->run_to_event(event - back);
      run->end_capture();
      return recording.write_unfinished(**run);
    };
    const JobEnd end = ForkPool({}).run_all({job}).front();
    if (end.has_answer()) return end.answer;
    if (end.is_fault_of_machine() || end.has_hung()) break;
  }
  return write_files(recording, {}, sim::TraceRecorder(recording.request.seed, {}));
}

std::string replace_trace(SimRun& run, const std::string& directory) {
  const std::string fresh = directory + "/trace.bin.new";
  std::error_code ignored;
  if (run.simulation().trace().write(fresh)) {
    std::filesystem::rename(fresh, directory + "/trace.bin", ignored);
  }
  std::filesystem::remove(fresh, ignored);
  return {};
}

}  // namespace

GuardedRun::GuardedRun(RunRequest request, const LastWords& last_words) {
  request.before_start = [&, earlier = request.before_start](SimRun& run) {
    if (earlier) earlier(run);
    // Outside of a job, the message of a crash would be lost with the captured output.
    if (sim::vitals != nullptr) capture_.emplace(run.simulation());
    if (!last_words) return;
    set_last_words([this, &run, last_words] {
      end_capture();
      return last_words(run);
    });
  };
  run_.emplace(request);
}

GuardedRun::~GuardedRun() { set_last_words({}); }

std::string Recording::write_unfinished(SimRun& run) const {
  if (is_flooded(run)) return {};
  const Result<std::string> line = write_files(*this, run.break_off(), run.simulation().trace());
  return line ? *line : std::string();
}

Result<std::string> Recording::add_death(const JobEnd& end) const {
  const Diagnosis found = diagnose(end);
  const bool is_machine = end.is_fault_of_machine();
  reports::Json line = reports::parsed(end.last_words);
  if (!line.is_object()) {
    auto written = write_files_before(*this, is_machine ? 0 : found.place.event);
    if (!written) return written;
    line = reports::parsed(*written);
  }
  RunFile dead = file;
  dead.verdict = name_of(found.verdict);
  dead.property = found.property;
  dead.identity =
      is_machine ? "" : identity_of(file.scenario, kind_of_death(dead.verdict, dead.property));
  // How far the last event has come may depend on the machine, so the hash leaves it out.
  dead.trace_hash = is_machine ? "" : hex16(found.place.trace_hash);
  if (const Status saved = save_run(dead, directory + "/run.json"); !saved) return saved.error();

  const std::string path = directory + "/verdict.json";
  reports::Json verdict = reports::parsed(reports::file_content(path).value_or(""));
  for (reports::Json* json : {&verdict, &line}) {
    if (!json->is_object()) *json = reports::Json::object();
    json->update(
        {{"verdict", dead.verdict}, {"property", dead.property}, {"sentence", found.sentence}});
    if (!is_machine) (*json)["identity"] = dead.identity;
  }
  const std::int64_t at_ms = found.place.now.ns / 1'000'000;
  verdict.update({{"at_ms", at_ms},
                  {"at_event", found.place.event},
                  {"death", reports::death_json(found.death)}});
  std::ofstream(directory + "/stderr.txt") << end.errors << found.sentence << "\n"
                                           << reports::death_text(found.death, found.death.message);
  if (!(std::ofstream(path) << reports::dumped(verdict, 1) << std::endl)) {
    return Error{Errc::kIo, "cannot write " + path};
  }
  line.update({{"signature", found.signature},
               {"trace_hash", dead.trace_hash},
               {"events", found.place.event},
               {"virtual_ms", at_ms}});
  return reports::dumped(line);
}

ForkPool::Job trace_completing_job(const Systems& systems, std::string directory,
                                   std::uint64_t events) {
  return [&systems, directory = std::move(directory), events]() -> std::string {
    Result<RunFile> file = load_run(directory + "/run.json");
    if (events > kCompleteTraceEventsMax || !file || !systems.complete(file->scenario, directory)) {
      return {};
    }
    select_plant(file->plant);
    RunRequest request = request_of(systems, *file);
    request.trace.keep = sim::TraceMemory::Keep::kAll;
    const auto keep_if_same = [&](SimRun& run, std::uint64_t hash) {
      const bool is_same = hex16(hash) == file->trace_hash && !is_flooded(run);
      return is_same ? replace_trace(run, directory) : std::string();
    };
    GuardedRun run(request,
                   [&](SimRun& dying) { return keep_if_same(dying, sim::vitals->trace_hash); });
    if (file->verdict == name_of(RunVerdict::kCrash) && events > 0) {
      // The last event may leave no chance to write.
      run->run_to_event(events - 1);
      keep_if_same(*run, run->simulation().trace().hash());
      if (file->property == kEndlessEvent) sim::vitals->event_time_max = kKnownHangMax;
    }
    run->run();
    run.end_capture();
    return keep_if_same(*run, run->simulation().trace().hash());
  };
}

std::string note_unfinished_trace(const std::string& directory) {
  std::string note = "the time limit ended the second run of " + directory +
                     ", so its report lacks the logs and the early events; replay it with --out, "
                     "which has no limit";
  const std::string path = directory + "/verdict.json";
  reports::Json verdict = reports::parsed(reports::file_content(path).value_or(""));
  if (!verdict.is_object()) return note;
  verdict["notes"].push_back(note);
  std::ofstream(path) << reports::dumped(verdict, 1) << std::endl;
  return note;
}

}  // namespace plumbline::scenarios
