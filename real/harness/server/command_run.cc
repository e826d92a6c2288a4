#include "real/harness/server/command_run.h"

#include <algorithm>
#include <csignal>
#include <iterator>
#include <tuple>
#include <utility>

#include "checker/history/text.h"

namespace plumbline::harness {
namespace {

std::string whole_seconds(Duration time) { return std::to_string(time.ns / seconds(1).ns) + " s"; }

}  // namespace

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

Result<bool> CommandRun::follow_first(Duration limit) {
  collect();
  if (!schedule_->first()) return true;
  const checker::Operation& first = operation_of(started_.front());
  if (first.outcome == checker::Outcome::kOk) return true;
  if (!running_.empty() && now() < TrueTime{first.invoked_at} + limit) return false;
  const std::string problem = running_.empty()
                                  ? " has failed with " + std::string(first.note().view())
                                  : " has not ended within " + whole_seconds(limit) +
                                        "; if it needs longer, raise START_WITHIN";
  return Error{Errc::kInvalid, describe(started_.front()) + problem +
                                   world_.commands.last_output(started_.front().log)};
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
  return (template_name_.empty() ? "" : template_name_ + "/") + command.name +
         (command.host ? " on " + world_.scenario.node_name(command.host->value) : "");
}

// The name of the log also decides the random numbers of the command. So it must not depend on the
// commands that a shrunk run leaves out.
void CommandRun::start(std::size_t command, std::uint32_t process, const std::string& label) {
  const TestCommand& chosen = commands_[command];
  ChildOptions program = world_.program_of(chosen);
  program.output = "commands/" + label + "-" + chosen.name.substr(0, 200) + ".log";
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
    } else if (end->code == 0) {
      close(process, checker::Outcome::kOk, end->text());
    } else {
      close(process, checker::Outcome::kFail, end->text());
      world_.recorder.object(kCommandProperty, describe(one) + " has failed with " + end->text() +
                                                   "; its log is " + one.log +
                                                   world_.commands.last_output(one.log));
    }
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

void CommandRun::follow_ending(bool are_nodes_ready, bool is_overdue) {
  using enum CommandSchedule::Ending::Step;
  collect();
  is_overdue_ = is_overdue;
  const CommandSchedule::Ending ending = schedule_->ending(is_overdue);
  if (last_began_ || ending.step == kNothing) {
    is_over_ = running_.empty();
  } else if (ending.step == kKillAll) {
    for (const auto& [process, index] : std::map(running_)) {
      started_[index].process.reset();
      close(process, checker::Outcome::kUnknown, "killed for the eventually_ command");
    }
  } else if (ending.step == kStart && are_nodes_ready) {
    // The host of a fault that stays cannot run it.
    is_over_ = !life_of(ending.command);
    if (is_over_) return;
    last_began_ = now();
    start(ending.command, process_without_client(), "last");
  }
}

// ---- the verdict ----

std::vector<scenarios::Stall> CommandRun::stalls() const {
  std::vector<scenarios::Stall> found;
  for (const Started& one : started_) {
    const checker::Operation& operation = operation_of(one);
    if (operation.returned_at != checker::kNever) continue;
    const TestCommand& command = commands_[one.command];
    found.push_back({kEndlessCommand + command.name, command.host.value_or(NodeId()),
                     describe(one) + " has run since " +
                         scenarios::seconds_text(TrueTime{operation.invoked_at}) +
                         ", with the log " + one.log});
  }
  return found;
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
  return last_began_ ? text + ", in the end " + commands_[started_.back().command].name : text;
}

std::vector<std::string> CommandRun::cautions(
    const std::vector<scenarios::FaultPeriod>& periods) const {
  std::vector<std::string> all = templates_.cautions;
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
  const auto is_last = [](const TestCommand& one) {
    return one.kind == CommandKind::kEventually || one.kind == CommandKind::kFinally;
  };
  if (is_over_ && !last_began_ && std::ranges::any_of(commands_, is_last)) {
    all.emplace_back(
        "no last command has run: eventually_ needs a driver before it, and finally_ needs a run "
        "in which no command was killed");
  }
  const std::size_t spared = world_.scenario.program->server->spared.size();
  if (has_commands() && std::cmp_equal(spared, world_.scenario.cluster.nodes.low)) {
    all.emplace_back(
        "only the network gets faults, because each node is spared or has test commands; "
        "SPARED_NODES=none lets faults stop them");
  }
  const auto meets_fault = [&](const Started& one) {
    const checker::Operation& op = operation_of(one);
    return std::ranges::any_of(periods, [&](const scenarios::FaultPeriod& period) {
      return op.invoked_at <= period.ended.ns && op.returned_at >= period.started.ns;
    });
  };
  if (is_over_ && has_commands() && !periods.empty() && std::ranges::none_of(started_, meets_fault))
    all.emplace_back("no command ran during a fault; let the drivers run longer, or raise --rate");
  return all;
}

}  // namespace plumbline::harness
