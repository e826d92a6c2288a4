#include "real/harness/hosts/own_fault.h"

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

}  // namespace plumbline::harness
