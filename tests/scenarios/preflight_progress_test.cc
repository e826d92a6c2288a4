#include "scenarios/system/preflight_progress.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>

namespace plumbline::scenarios {
namespace {

class SlowPreflight : public testing::Test {
 protected:
  void SetUp() override {
    PreflightProgress::show_on(
        {.real_time = [this] { return real_time_; },
         .print = [this](TrueTime, const std::string& text) { printed_ += text + ";"; }});
  }
  void TearDown() override { PreflightProgress::show_on({}); }

  std::string after_state(int second) {
    real_time_ = seconds(second);
    PreflightProgress::note_state({}, [] { return "waits"; });
    return std::exchange(printed_, {});
  }
  std::string after_event(int second, const std::string& text) {
    real_time_ = seconds(second);
    PreflightProgress::note_event({}, text);
    return std::exchange(printed_, {});
  }

 private:
  Duration real_time_;
  std::string printed_;
};

TEST_F(SlowPreflight, PrintsItsStateNowAndThenAndEachEventOnce) {
  const PreflightProgress progress;
  EXPECT_EQ(after_event(1, "early"), "");
  EXPECT_EQ(after_state(4), "");
  EXPECT_EQ(after_state(5), "early;waits;");
  EXPECT_EQ(after_event(6, "late"), "late;");
  EXPECT_EQ(after_state(14), "");
  EXPECT_EQ(after_state(15), "waits;");
}

TEST_F(SlowPreflight, NeitherAQuickOneNorALaterRunPrintsAnything) {
  {
    const PreflightProgress progress;
    EXPECT_EQ(after_event(1, "early"), "");
  }
  EXPECT_EQ(after_event(60, "late"), "");
  EXPECT_EQ(after_state(60), "");
}

}  // namespace
}  // namespace plumbline::scenarios
