#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "scenarios/run/run_result.h"
#include "scenarios/subjects/common/failures/failure.h"
#include "scenarios/subjects/script/command_schedule.h"
#include "scenarios/subjects/script/commands.h"
#include "scenarios/subjects/script/test_templates.h"
#include "scenarios/workload/workload.h"

namespace plumbline::harness {

// With the name of a command, the kind of its Stall.
inline constexpr const char* kEndlessCommand = "endless-command/";

// That a command exits with status 0 is an assertion with this id.
std::string assertion_of_command(const std::string& template_name, const TestCommand& command);

// What a cluster gives to its test commands. All of it outlives the run.
struct CommandWorld {
  const scenarios::Scenario& scenario;
  scenarios::Recorder& recorder;
  KeyedRandom& random;
  const std::vector<scenarios::FaultPeriod>& periods;
  Commands& commands;
  std::function<Result<TestTemplates>()> find_templates;
  std::function<ChildOptions(const TestCommand&, const std::string& log)> program_of;
  // A number that changes with each start of the host. Nothing while it is down.
  std::function<std::optional<std::uint64_t>(NodeId)> life_of;
  // A command has ended by itself. `output` describes the end of its log, for a sentence.
  std::function<void(const std::string& assertion, const TestCommand&, const ProcessEnd&,
                     const std::string& log, const std::string& output)>
      judge;
  // Whether the programs report the end of their setup. The preflight does not know that yet.
  std::optional<bool> reports_setup;
};

// The test commands of one run: starts them, writes their history, and has them judged.
// ScriptRun calls it for the first and the last command, and the clients for all others.
class CommandRun {
 public:
  explicit CommandRun(CommandWorld world) : world_(std::move(world)) {}

  // -- The start.
  void note_setup_complete();
  // Whether the run still waits for that record, if the nodes are ready and have this much time.
  bool awaits_setup(Duration limit);
  // A sentence if it has waited in vain.
  std::optional<std::string> missing_setup(Duration limit) const;
  bool has_reported_setup() const { return has_reported_setup_; }
  // Chooses the template, and starts its `first_` command. Errors: as of find_templates().
  Status begin();
  const TestTemplates& templates() const { return templates_; }
  // Why the run cannot go on, if that command has failed or reached the limit.
  std::optional<programs::Failure> follow_first(Duration limit);
  bool is_idle() const { return running_.empty(); }

  // -- The faults.
  bool has_commands() const { return !commands_.empty(); }
  // Starts a command for that operation, unless none may start now. `bits` choose it.
  bool start_some(std::uint32_t client, std::uint64_t number, std::uint64_t bits);
  // Collects the commands that have ended.
  bool is_busy(std::uint32_t client);
  std::size_t starts() const { return started_.size(); }

  // -- The final phase.
  // The faults have ended at `began`, and the commands have `limit` to end.
  void follow_ending(bool are_nodes_ready, TrueTime began, Duration limit);
  bool is_over() const { return is_over_; }
  // The latest start of a command in this phase. The limit counts anew from there.
  TrueTime late_start() const { return late_start_; }

  // -- The verdict.
  // The commands that have not ended.
  std::vector<scenarios::Stall> stalls() const;
  // For the end of a sentence about the first of those.
  std::string describe_stall() const;
  std::string describe_tested() const;
  std::vector<std::string> cautions() const;
  std::vector<scenarios::Gap> gaps() const;

 private:
  struct Started {
    std::size_t command;
    std::size_t operation;  // in the history
    std::string log;
    std::optional<std::uint64_t> life;  // of its host
    // It stays after its end, because it may have left a process in the background.
    std::unique_ptr<Command> process;
  };

  TrueTime now() const { return world_.recorder.now(); }
  const checker::Operation& operation_of(const Started& one) const {
    return world_.recorder.history().operations[one.operation];
  }
  std::uint32_t process_without_client() const;
  std::optional<std::uint64_t> life_of(std::size_t command) const;
  std::string describe(const Started& one) const;
  std::string describe_output(const Started& one) const;
  bool has_met_fault(const Started& one) const;
  std::vector<const Started*> unfinished() const;
  void start(std::size_t command, std::uint32_t process, const std::string& label);
  void collect();
  void kill(std::uint32_t process, const std::string& note);
  void repeat_stuck_commands();
  void close(std::uint32_t process, checker::Outcome outcome, const std::string& note);

  const CommandWorld world_;
  std::optional<TrueTime> nodes_ready_;
  bool has_reported_setup_ = false;
  std::optional<TrueTime> late_setup_;
  TestTemplates templates_;
  std::string template_name_;
  std::vector<TestCommand> commands_;
  std::optional<CommandSchedule> schedule_;  // from begin() on
  std::vector<Started> started_;
  std::map<std::uint32_t, std::size_t> running_;  // by process, an index into started_
  TrueTime late_start_;
  std::set<std::size_t> repeated_;  // because they were stuck
  bool has_last_begun_ = false;
  bool is_overdue_ = false;
  bool is_over_ = false;
};

}  // namespace plumbline::harness
