#include "scenarios/run/memory_check.h"

#include <string>

#include "nodes/world/memory_budget.h"

namespace plumbline::scenarios {
namespace {

const trace::Probe kRequestWaited{"memory.request_waited", trace::Probe::Need::kOptional};
const trace::Probe kAnswerWaited{"memory.answer_waited", trace::Probe::Need::kOptional};

}  // namespace

void MemoryCheck::give_budget(World& world) {
  if (limit_ == 0) return;
  world.memory = std::make_shared<MemoryBudget>(limit_);
  budgets_[world.self] = world.memory;
}

void MemoryCheck::after_event(NodeId node) {
  const auto found = budgets_.find(node);
  if (found == budgets_.end() || violation_) return;
  const MemoryBudget& budget = *found->second;
  if (budget.is_short(MemoryUse::kRequest)) simulation_.trace().reached(kRequestWaited);
  if (budget.is_short(MemoryUse::kAnswer)) simulation_.trace().reached(kAnswerWaited);
  // The peak also shows what was taken and given back within the event.
  if (budget.peak() <= limit_) return;
  violation_ = Violation{
      .property = "memory-budget",
      .sentence = simulation_.name(node) + " held " + std::to_string(budget.peak()) +
                  " bytes for its clients, but its budget is " + std::to_string(limit_) + " bytes",
      .at = simulation_.now(),
      .event = simulation_.events()};
  simulation_.abort_run("violation of " + violation_->property);
}

}  // namespace plumbline::scenarios
