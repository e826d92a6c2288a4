#include "scenarios/subjects/script/own_fault.h"

#include <csignal>

namespace plumbline::harness {
namespace {

constexpr Duration kCureAgainAfter = milliseconds(500);

}  // namespace

OwnFault::OwnFault(const ChildOptions& strike, std::optional<ChildOptions> cure,
                   std::shared_ptr<Commands> commands, std::optional<NodeId> host)
    : commands_(std::move(commands)),
      host_(host),
      striking_(commands_->start(host, strike, Commands::Lines::kLogged)),
      cure_(std::move(cure)) {}

bool OwnFault::has_struck() const {
  const std::optional<ProcessEnd> end = striking_->ended();
  return !end || end->by_signal || end->code == 0;
}

void OwnFault::end() {
  has_ended_ = true;
  if (!striking_->ended()) striking_->signal(SIGKILL);
}

void OwnFault::follow(TrueTime now) {
  if (!has_ended_ || !cure_ || (curing_ && !curing_->ended())) return;
  // A function that has failed may have left something to cure, or nothing.
  if (curing_ && (curing_->ended()->code == 0 || !has_struck())) return cure_.reset();
  if (now < next_attempt_) return;
  next_attempt_ = now + kCureAgainAfter;
  curing_ = commands_->start(host_, *cure_, Commands::Lines::kLogged);
}

std::string name_of_own(const ServerFile& file, const scenarios::Fault& fault) {
  const std::vector<std::string> names = file.own_faults();
  return fault.only.empty() ? names[fault.id % names.size()] : fault.only;
}

OwnFault begin_own_fault(const ServerFile& file, const std::vector<scenarios::Server>& servers,
                         const std::string& name, NodeId host, const std::string& log,
                         std::shared_ptr<Commands> commands) {
  const auto command = [&](const std::string& function) {
    return ChildOptions{.program = ServerFile::kShell,
                        .arguments = file.arguments(servers, host, "cd $DATA; " + function),
                        .output = log};
  };
  std::optional<ChildOptions> cure;
  if (file.defines("cure_" + name)) cure = command("cure_" + name);
  return {command("fault_" + name), std::move(cure), std::move(commands), host};
}

}  // namespace plumbline::harness
