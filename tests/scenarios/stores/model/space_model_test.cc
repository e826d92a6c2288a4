#include <gtest/gtest.h>

#include <string>

#include "scenarios/stores/model/cores.h"
#include "scenarios/stores/model/engine.h"

namespace plumbline::model {
namespace {

TEST(SpaceModel, EachStateWhoseDataFitsBecomesWritable) {
  const Core& core = *find_core("space");
  for (const std::string& scope : core.small_scopes) {
    const Exploration explored =
        explore(*core.model(*core.parse(scope)), {.jobs = 2}, [](const Progress&) {});
    EXPECT_EQ(explored.end, End::kExhausted) << scope;
    EXPECT_GT(explored.states, 1000U) << scope;
  }
}

}  // namespace
}  // namespace plumbline::model
