#include "scenarios/stores/procedures/survivor.h"

#include <algorithm>

namespace plumbline::procedures {

void let_survivor_lag(Plan& plan) {
  const auto found = std::ranges::find_if(plan, [](const Step& one) {
    return one.kind == Step::Kind::kRecover || one.kind == Step::Kind::kForce;
  });
  if (found == plan.end()) return;
  Machine* const survivor = found->machine;
  plan.insert(plan.begin(), {{Step::Kind::kAwait, survivor},
                             {Step::Kind::kStop, survivor},
                             {Step::Kind::kAwait, survivor}});
}

}  // namespace plumbline::procedures
