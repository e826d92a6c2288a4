// Each testdata/*.txt is a conversation among replicas with what they tell written beneath, most of
// them about one section of Ongaro's thesis (R-raft-4).
#include <gtest/gtest.h>

#include "tests/nodes/raft/script.h"
#include "tests/support/scripts.h"

namespace plumbline::raft::testing {
namespace {

PLUMB_SCRIPT_SUITE(RaftScript);

TEST_P(RaftScript, TellsWhatIsWritten) {
  Script script;
  plumbline::testing::expect_script(GetParam(),
                                    [&](const auto& commands) { return script.run(commands); });
  EXPECT_EQ(script.violation().value_or(""), "");
}

}  // namespace
}  // namespace plumbline::raft::testing
