// Histories as Maelstrom writes them, judged by the rules of their workloads.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <sstream>
#include <string>

#include "checker/check.h"
#include "checker/formats/load.h"

namespace plumbline::checker {
namespace {

class MaelstromFile {
 public:
  explicit MaelstromFile(std::string workload) : workload_(std::move(workload)) {}

  // `end` is the type of the completion, and any further members.
  MaelstromFile& op(int process, const std::string& function, const std::string& asked,
                    const std::string& answered, const std::string& end = ":ok") {
    add_entry(process, function, asked, ":invoke");
    add_entry(process, function, answered, end);
    return *this;
  }
  MaelstromFile& read(int process, const std::string& value, const std::string& end = ":ok") {
    return op(process, "read", "nil", value, end);
  }
  MaelstromFile& send(int process, int offset, int message) {
    const std::string text = std::to_string(message);
    return op(process, "send", R"([[:send "9" )" + text + "]]",
              R"([[:send "9" [)" + std::to_string(offset) + " " + text + "]]]");
  }
  MaelstromFile& poll(int process, const std::string& records) {
    return op(process, "poll", "[[:poll]]", R"([[:poll {"9" )" + records + "}]]");
  }
  MaelstromFile& assign(int process, const std::string& end = ":ok") {
    return op(process, "assign", R"(["9"])", R"(["9"])", end);
  }
  MaelstromFile& pass_ten_seconds() {
    now_ += 10'000'000'000;
    return *this;
  }

  // The verdict and the sentence of the leading finding, or why the file cannot be read.
  std::string judged() const { return judged_as(workload_); }
  std::string judged_as(const std::string& workload) const {
    std::istringstream in(text_);
    const auto history = load_history(in, "history.edn", {.workload = workload});
    if (!history) return history.problem().reason;
    const CheckResult result = check_history(history.value(), {.workload = workload});
    return std::string(name_of(result.verdict)) +
           (result.finding() == nullptr ? "" : ": " + result.finding()->sentence);
  }

 private:
  void add_entry(int process, const std::string& function, const std::string& value,
                 const std::string& type) {
    now_ += 1'000'000;
    text_ += "{:type " + type + ", :f :" + function + ", :value " + value + ", :time " +
             std::to_string(now_) + ", :process " + std::to_string(process) + "}\n";
  }

  std::string workload_;
  std::string text_;
  std::int64_t now_ = 0;
};

auto is_invalid_for(const char* words) {
  return testing::AllOf(testing::StartsWith("invalid"), testing::HasSubstr(words));
}

TEST(Maelstrom, EchoMustReturnItsText) {
  MaelstromFile file("echo");
  file.op(0, "echo", R"("Please echo 3")", R"({:type "echo_ok", :echo "Please echo 3"})");
  EXPECT_EQ(file.judged(), "valid");
  EXPECT_THAT(MaelstromFile(file).op(0, "echo", R"("a")", R"({:echo "b"})").judged(),
              is_invalid_for("differs from its request"));
  EXPECT_THAT(file.op(0, "echo", R"("a")", R"("a")", ":info, :error :net-timeout").judged(),
              is_invalid_for("not echoed back"));
}

TEST(Maelstrom, CounterMayLagUntilItsFinalReads) {
  const char* const final = ":ok, :final? true";
  MaelstromFile file("g-counter");
  file.op(0, "add", "2", "2").op(1, "add", "3", "3", ":info").read(2, "0").read(0, "2", final);
  EXPECT_EQ(file.judged(), "valid");
  EXPECT_THAT(file.judged_as(""), is_invalid_for("out of bounds"));
  EXPECT_EQ(MaelstromFile(file).read(2, "5", final).judged(), "valid");
  EXPECT_THAT(file.read(2, "3", final).judged(), is_invalid_for("has 3, but the adds give 2 or 5"));
}

TEST(Maelstrom, BroadcastNamesTheMessageThatANodeLacks) {
  MaelstromFile file("broadcast");
  file.op(0, "broadcast", "7", "7").op(1, "broadcast", "4", "4").read(1, "nil").pass_ten_seconds();
  file.read(0, "[7 4 7]");
  EXPECT_EQ(MaelstromFile(file).read(1, "[4 7]").judged(), "valid");
  EXPECT_THAT(file.read(1, "[4]").judged(), is_invalid_for("add(set, 7)"));
}

TEST(Maelstrom, UnmarkedFinalReadsAreTheLastOfEachProcess) {
  MaelstromFile file("g-set");
  file.op(0, "add", "1", "1");
  EXPECT_THAT(file.judged(), testing::HasSubstr("no final read"));
  EXPECT_EQ(MaelstromFile(file).read(0, "[]").read(1, "[1]").read(0, "[1]").judged(), "valid");
  EXPECT_EQ(MaelstromFile(file).read(2, "[]").pass_ten_seconds().read(0, "[1]").judged(), "valid");
  EXPECT_THAT(file.read(0, "[]").read(1, "[]").judged(), is_invalid_for("was lost"));
}

TEST(Maelstrom, PollsOfKafkaGoOnWhereTheLastOneEnded) {
  MaelstromFile file("kafka");
  file.send(0, 0, 1).send(0, 1, 2).send(0, 2, 3).assign(1).poll(1, "[[0 1]]");
  file.op(2, "crash", "nil", "nil", ":info").assign(3).poll(3, "[[1 2] [2 3]]");
  EXPECT_EQ(file.judged(), "valid");
  EXPECT_THAT(MaelstromFile(file).poll(1, "[[2 3]]").judged(), is_invalid_for("has skipped 2"));
  EXPECT_THAT(MaelstromFile(file).poll(3, "[[0 1]]").judged(), is_invalid_for("reordered"));
  file.assign(3, ":ok, :seek-to-beginning? true");
  EXPECT_EQ(MaelstromFile(file).poll(3, "[[0 1]]").judged(), "valid");
  EXPECT_THAT(file.poll(3, "[[1 2]]").judged(), is_invalid_for("has skipped 1"));
}

TEST(Maelstrom, FailedPollMayHaveAdvancedItsConsumer) {
  MaelstromFile file("kafka");
  file.send(0, 0, 1).send(0, 1, 2).send(0, 2, 3).poll(0, "[[0 1] [1 2] [2 3]]");
  file.poll(1, "[[0 1]]").op(1, "poll", "[[:poll]]", "[[:poll]]", ":fail").poll(1, "[[2 3]]");
  EXPECT_EQ(file.judged(), "valid");
}

TEST(Maelstrom, OtherWorkloadsHaveJepsensForms) {
  MaelstromFile ids("unique-ids");
  ids.op(0, "generate", "nil", "[1 2]").op(1, "generate", "nil", "[1 3]");
  EXPECT_EQ(ids.judged(), "valid");
  EXPECT_THAT(ids.op(0, "generate", "nil", "[1 2]").judged(), is_invalid_for("not unique"));
  MaelstromFile keys("lin-kv");
  keys.op(0, "write", "[0 1]", "[0 1]").op(0, "cas", "[0 [1 2]]", "[0 [1 2]]");
  EXPECT_EQ(keys.judged(), "valid");
  EXPECT_THAT(keys.op(1, "read", "[0 nil]", "[0 1]").judged(), is_invalid_for("key 0"));
  MaelstromFile lists("txn-list-append");
  lists.op(0, "txn", "[[:append 1 5]]", "[[:append 1 5]]");
  EXPECT_THAT(lists.op(1, "txn", "[[:r 1 nil]]", "[[:r 1 nil]]").judged(), is_invalid_for("5"));
}

TEST(Maelstrom, WrongOrMissingWorkloadIsNamed) {
  using testing::HasSubstr;
  EXPECT_THAT(MaelstromFile("").op(0, "broadcast", "1", "1").judged(),
              HasSubstr("pass --workload broadcast"));
  EXPECT_THAT(MaelstromFile("g-set").assign(0).judged(), HasSubstr("pass --workload kafka"));
  EXPECT_THAT(MaelstromFile("g-counter").read(0, "[1]").judged(),
              HasSubstr("g-counter has no operation like read"));
  EXPECT_THAT(MaelstromFile("kafka").poll(0, "[1]").judged(), HasSubstr("a poll must return"));
  EXPECT_THAT(MaelstromFile("gcounter").read(0, "1").judged(), HasSubstr("'g-counter'"));
}

}  // namespace
}  // namespace plumbline::checker
