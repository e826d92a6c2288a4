#include "nodes/ring/quorum/merger.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <random>

namespace plumbline::quorum {
namespace {

class NumberMerger final : public Merger {
 public:
  explicit NumberMerger(std::function<int(int, int)> rule) : rule_(std::move(rule)) {}
  std::string name() const override { return "rule"; }
  Bytes merge(const PairView& own, const PairView& incoming) const override {
    return std::to_string(rule_(std::stoi(Bytes(own.value)), std::stoi(Bytes(incoming.value))));
  }

 private:
  std::function<int(int, int)> rule_;
};

// R-ring-8
TEST(Mergers, OfTheLibraryHaveAllThreeProperties) {
  std::mt19937 random(1);
  std::vector<Bytes> samples = {"", "no count", "a=-1,=,b=2"};
  while (samples.size() < 16) {
    samples.push_back(Bytes(1, "abc"[random() % 3]) + "=" + std::to_string(random() % 5));
  }
  EXPECT_EQ(check_merger(LastTsMerger(), samples), std::nullopt);
  EXPECT_EQ(check_merger(CounterMerger(), samples), std::nullopt);
}

TEST(Mergers, PropertyTestNamesWhatIsMissing) {
  const auto problem = [](std::function<int(int, int)> rule) {
    return check_merger(NumberMerger(std::move(rule)), {"0", "1", "2"}).value_or("");
  };
  EXPECT_EQ(problem([](int a, int b) { return std::max(a, b); }), "");
  EXPECT_EQ(problem([](int, int b) { return b; }), R"(rule is not commutative for "0" and "1")");
  EXPECT_TRUE(problem(std::plus<>()).starts_with("rule is not idempotent"));
  const auto rock_paper_scissors = [](int a, int b) { return (a + 1) % 3 == b ? b : a; };
  EXPECT_TRUE(problem(rock_paper_scissors).starts_with("rule is not associative"));
}

TEST(Mergers, NeverSeeAValueFromBeforeADelete) {
  const auto at = [](std::int64_t time) { return Version{.time = time, .node = NodeId(1)}; };
  const Copy before{at(1), "a=7"};
  const Copy after{at(3), "b=1", at(2)};
  EXPECT_EQ(join("k", before, after, CounterMerger()), after);
  EXPECT_EQ(join("k", after, before, CounterMerger()), after);
}

}  // namespace
}  // namespace plumbline::quorum
