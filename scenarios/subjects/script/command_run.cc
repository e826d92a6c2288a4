#include "scenarios/subjects/script/command_run.h"

#include <algorithm>
#include <csignal>
#include <iterator>
#include <tuple>
#include <utility>

#include "checker/history/text.h"

namespace plumbline::harness {
namespace {

std::string whole_seconds(Duration time) { return std::to_string(time.ns / seconds(1).ns) + " s"; }

std::string as_name_of_log(const std::string& name) {
  std::string plain = name.substr(0, 200);
  std::ranges::replace_if(
      plain, [](unsigned char c) { return c <= ' ' || c > '~' || c == '\\'; }, '_');
  return plain;
}

bool is_outage(const scenarios::FaultPeriod& period) {
  return period.fault.kind != scenarios::FaultKind::kPreempt;
}

std::string in_template(const std::string& template_name, const TestCommand& command) {
  return template_name.empty() ? command.name : template_name + "/" + command.name;
}

}  // namespace

std::string assertion_of_command(const std::string& template_name, const TestCommand& command) {
  return in_template(template_name, command) + " exits with status 0";
}

// ---- the start ----

void CommandRun::note_setup_complete() {
  if (!schedule_) has_reported_setup_ = true;
  if (!has_reported_setup_ && !late_setup_) late_setup_ = now();
}

// The preflight waits for half of the limit, so that a slower seed does not fail by chance.
bool CommandRun::awaits_setup(Duration limit) {
  if (!nodes_ready_) nodes_ready_ = now();
  return !has_reported_setup_ && world_.reports_setup.value_or(now() < *nodes_ready_ + limit / 2);
}

std::optional<std::string> CommandRun::missing_setup(Duration limit) const {
  if (!nodes_ready_ || now() < *nodes_ready_ + limit) return std::nullopt;
  return "no program has reported the end of the setup within " + whole_seconds(limit) +
         ", although one did in the preflight; if it needs longer, raise START_WITHIN";
}

Status CommandRun::begin() {
  Result<TestTemplates> found = world_.find_templates();
  if (!found) return found.error();
  templates_ = std::move(*found);
  if (const auto& all = templates_.by_name; !all.empty()) {
    // Consecutive seeds take consecutive templates, so that few seeds run them all.
    const auto index = static_cast<std::ptrdiff_t>(world_.random.seed() % all.size());
    std::tie(template_name_, commands_) = *std::next(all.begin(), index);
  }
  std::vector<CommandKind> kinds;
  for (const TestCommand& one : commands_) kinds.push_back(one.kind);
  schedule_.emplace(std::move(kinds), process_without_client() - 1,
                    world_.random.bits(Key("commands.run")));
  if (const auto first = schedule_->first()) start(*first, process_without_client(), "first");
  return {};
}

// In a seed, the failed assertion of the command takes the place of the indeterminate verdict.
std::optional<programs::Failure> CommandRun::follow_first(Duration limit) {
  using enum scenarios::RunVerdict;
  collect();
  if (!schedule_->first()) return std::nullopt;
  const Started& one = started_.front();
  const checker::Operation& first = operation_of(one);
  if (first.outcome == checker::Outcome::kFail) {
    return programs::Failure{kIndeterminate, "vacuous",
                             describe(one) + " has failed with " +
                                 std::string(first.note().view()) + "; its log is " + one.log +
                                 world_.commands.last_output(one.log),
                             ""};
  }
  if (is_idle() || now() < TrueTime{first.invoked_at} + limit) return std::nullopt;
  return programs::Failure{kLiveness, "liveness",
                           describe(one) + " has not ended within " + whole_seconds(limit) +
                               "; if it needs longer, raise START_WITHIN" + describe_output(one),
                           ""};
}

// ---- commands ----

std::uint32_t CommandRun::process_without_client() const {
  return static_cast<std::uint32_t>(world_.scenario.workloads.front().clients.low) + 1;
}

std::optional<std::uint64_t> CommandRun::life_of(std::size_t command) const {
  const std::optional<NodeId> host = commands_[command].host;
  return host ? world_.life_of(*host) : 0;
}

std::string CommandRun::describe(const Started& one) const {
  const TestCommand& command = commands_[one.command];
  return in_template(template_name_, command) +
         (command.host ? " on " + world_.scenario.node_name(command.host->value) : "");
}

// A sentence has one line, so the last lines of the output are joined.
std::string CommandRun::describe_output(const Started& one) const {
  constexpr std::size_t kShownMax = 400;
  std::string output = world_.commands.last_output(one.log);
  while (output.size() > kShownMax && output.find('\n', 1) != std::string::npos)
    output.erase(0, output.find('\n', 1));
  if (output.empty()) return "; it has printed nothing";
  for (std::size_t at = 0; (at = output.find("\n ", at)) != std::string::npos;) output.erase(at, 2);
  return "; " + one.log + " ends with:" + output.substr(2);
}

// The name of the log also decides the random numbers of the command. So it must not depend on the
// commands that a shrunk run leaves out.
void CommandRun::start(std::size_t command, std::uint32_t process, const std::string& label) {
  const TestCommand& chosen = commands_[command];
  const std::string log = "commands/" + label + "-" + as_name_of_log(chosen.name) + ".log";
  ChildOptions program = world_.program_of(chosen, log);
  program.output = log;
  // Each start would otherwise compile its modules again.
  if (program.inherits_environment) program.environment.emplace_back("PYTHONDONTWRITEBYTECODE=");
  const std::size_t operation = world_.recorder.invoked(process, chosen.name, template_name_, {});
  if (chosen.host) {
    world_.recorder.history().operations[operation].set_server(
        world_.scenario.node_name(chosen.host->value));
  }
  running_[process] = started_.size();
  started_.push_back({command, operation, program.output, life_of(command),
                      world_.commands.start(chosen.host, program, Commands::Lines::kLogged)});
  schedule_->note_start(command);
}

bool CommandRun::start_some(std::uint32_t client, std::uint64_t number, std::uint64_t bits) {
  collect();
  const std::optional<std::size_t> command =
      schedule_->choose(bits, [this](std::size_t one) { return life_of(one).has_value(); });
  if (command) start(*command, client, "c" + std::to_string(client) + "." + std::to_string(number));
  return command.has_value();
}

bool CommandRun::is_busy(std::uint32_t client) {
  collect();
  return running_.contains(client);
}

void CommandRun::collect() {
  for (const auto& [process, index] : std::map(running_)) {
    const Started& one = started_[index];
    const std::optional<ProcessEnd> end = one.process->ended();
    if (!end) continue;
    if (end->by_signal && end->code == SIGKILL && life_of(one.command) != one.life) {
      close(process, checker::Outcome::kUnknown, "killed with its host");
      continue;
    }
    close(process, end->code == 0 ? checker::Outcome::kOk : checker::Outcome::kFail, end->text());
    const TestCommand& command = commands_[one.command];
    world_.judge(assertion_of_command(template_name_, command), command, *end, one.log,
                 end->code == 0 ? "" : describe_output(one));
  }
}

void CommandRun::close(std::uint32_t process, checker::Outcome outcome, const std::string& note) {
  const Started& one = started_[running_.extract(process).mapped()];
  checker::Operation answer = operation_of(one);
  answer.outcome = outcome;
  answer.set_note(note);
  world_.recorder.answered(one.operation, std::move(answer));
  schedule_->note_end(one.command, outcome == checker::Outcome::kUnknown);
}

// ---- the final phase ----

void CommandRun::kill(std::uint32_t process, const std::string& note) {
  started_[running_.at(process)].process.reset();
  close(process, checker::Outcome::kUnknown, note);
}

// A client without a timeout waits for ever for a host that has lost power. So only a new start of
// its command shows whether the system is stuck.
void CommandRun::repeat_stuck_commands() {
  const auto is_excused = [this](const Started* one) {
    return commands_[one->command].kind != CommandKind::kSingleton && has_met_fault(*one);
  };
  if (!std::ranges::all_of(unfinished(), is_excused)) return;
  for (const auto& [process, index] : std::map(running_)) {
    const std::size_t command = started_[index].command;
    kill(process, "killed, because it was stuck after a fault");
    if (repeated_.insert(command).second)
      start(command, process, "again" + std::to_string(process));
  }
  late_start_ = now();
}

void CommandRun::follow_ending(bool are_nodes_ready, TrueTime began, Duration limit) {
  using enum CommandSchedule::Ending::Step;
  collect();
  is_overdue_ = now() > began + limit / 2;
  const CommandSchedule::Ending ending = schedule_->ending(is_overdue_);
  if (has_last_begun_ || ending.step == kNothing) {
    is_over_ = running_.empty();
  } else if (ending.step == kKillAll) {
    while (!running_.empty()) kill(running_.begin()->first, "killed for the eventually_ command");
  } else if (ending.step == kWait) {
    if (are_nodes_ready && repeated_.empty() && now() >= began + limit) repeat_stuck_commands();
  } else if (are_nodes_ready) {
    // The host of a fault that stays cannot run it.
    is_over_ = !life_of(ending.command);
    if (is_over_) return;
    has_last_begun_ = true;
    late_start_ = now();
    start(ending.command, process_without_client(), "last");
  }
}

// ---- the verdict ----

bool CommandRun::has_met_fault(const Started& one) const {
  const checker::Operation& op = operation_of(one);
  return std::ranges::any_of(world_.periods, [&](const scenarios::FaultPeriod& period) {
    return is_outage(period) && op.invoked_at < period.ended.ns &&
           op.returned_at >= period.started.ns;
  });
}

// Those that no fault excuses come first.
std::vector<const CommandRun::Started*> CommandRun::unfinished() const {
  std::vector<const Started*> found;
  for (const auto& [process, index] : running_) found.push_back(&started_[index]);
  std::ranges::stable_sort(found, {}, [this](const Started* one) {
    return std::pair(has_met_fault(*one), one->command);
  });
  return found;
}

std::vector<scenarios::Stall> CommandRun::stalls() const {
  std::vector<scenarios::Stall> found;
  std::set<std::size_t> named;
  for (const Started* one : unfinished()) {
    const TestCommand& command = commands_[one->command];
    if (!named.insert(one->command).second) continue;
    found.push_back({kEndlessCommand + command.name, command.host.value_or(NodeId()),
                     describe(*one) + " has not ended"});
  }
  return found;
}

std::string CommandRun::describe_stall() const {
  const Started& one = *unfinished().front();
  return "; " + commands_[one.command].name + " began at " +
         scenarios::seconds_text(TrueTime{operation_of(one).invoked_at}) + describe_output(one);
}

std::string CommandRun::describe_tested() const {
  if (!has_commands())
    return "no client and no test command, so only the programs' assertions, exits and readiness";
  const auto killed = std::ranges::count_if(started_, [this](const Started& one) {
    return operation_of(one).outcome != checker::Outcome::kOk;
  });
  std::string text = checker::count_text(started_.size(), "command");
  if (!template_name_.empty()) text += " of the template " + template_name_;
  if (killed > 0) text += ", " + std::to_string(killed) + " of them killed";
  return has_last_begun_ ? text + ", in the end " + commands_[started_.back().command].name : text;
}

std::vector<std::string> CommandRun::cautions() const {
  std::vector<std::string> all;
  if (late_setup_) {
    all.push_back("the end of the setup was reported only at " +
                  scenarios::seconds_text(*late_setup_) +
                  ", so nothing has waited for it; if no test command reports it, raise "
                  "START_WITHIN");
  }
  if (is_overdue_ && !running_.empty()) {
    all.emplace_back(
        "if a test command is only slow, raise RECOVER_WITHIN; a driver that never ends needs an "
        "eventually_ command in its template");
  }
  const std::size_t spared = world_.scenario.program->server->spared.size();
  if (has_commands() && std::cmp_equal(spared, world_.scenario.cluster.nodes.low)) {
    all.emplace_back(
        "only the network gets faults, because each node is spared or has test commands; "
        "to let faults stop them, set SPARED_NODES=none, or in Compose the label plumbline.spared "
        "to false");
  }
  for (const std::size_t command : is_over_ ? repeated_ : std::set<std::size_t>()) {
    all.push_back(
        commands_[command].name +
        " was stuck after a fault, but a new start of it has ended; it may lack a timeout");
  }
  if (is_over_ && has_commands() && std::ranges::any_of(world_.periods, is_outage) &&
      std::ranges::none_of(started_, [this](const Started& one) { return has_met_fault(one); }))
    all.emplace_back("no command ran during a fault; let the drivers run longer, or raise --rate");
  return all;
}

std::vector<scenarios::Gap> CommandRun::gaps() const {
  using enum CommandKind;
  std::set<std::string> have_run;
  for (const Started& one : started_)
    have_run.insert(in_template(template_name_, commands_[one.command]));
  std::vector<scenarios::Gap> all;
  for (const auto& [name, commands] : templates_.by_name) {
    for (const TestCommand& command : commands) {
      const std::string shown = in_template(name, command);
      // Several hosts may have the same command.
      if (!have_run.insert(shown).second) continue;
      all.push_back(
          {scenarios::Gap::Kind::kCommand,
           "the test command " + shown + " has run in no seed; run more seeds" +
               (command.kind == kFinally ? "; it needs a run in which no command is killed" : ""),
           shown});
    }
  }
  // A template with only first and last commands checks a system that makes its own load.
  const auto is_load = [](const TestCommand& one) {
    return one.kind != kFirst && one.kind != kEventually && one.kind != kFinally;
  };
  const auto first_outage = std::ranges::find_if(world_.periods, is_outage);
  const auto has_ended_before = [&](const Started& one) {
    return operation_of(one).returned_at < first_outage->started.ns;
  };
  if (std::ranges::any_of(commands_, is_load) && first_outage != world_.periods.end() &&
      std::ranges::all_of(started_, has_ended_before)) {
    all.push_back({scenarios::Gap::Kind::kLoad,
                   "no command ran during or after a fault; let the drivers run longer, or add a "
                   "finally_ command"});
  }
  return all;
}

}  // namespace plumbline::harness
