// Any line as the output of a node of `sim --bin`.

#include <cstddef>
#include <cstdint>

#include "checker/guarantees/final_reads.h"
#include "scenarios/subjects/maelstrom/checks.h"
#include "scenarios/subjects/maelstrom/requests.h"
#include "scenarios/subjects/maelstrom/services.h"
#include "sim/linux/protocol/lines.h"

namespace plumbline::programs {
namespace {

void judge_as_answer(const Json& body, const char* workload, checker::Function function,
                     const checker::Value::List& arguments = {}, const char* own_name = nullptr) {
  checker::Operation call;
  call.function = function;
  if (own_name != nullptr) call.set_own_name(own_name);
  call.key = "1";
  call.arguments = arguments;
  call.returned_at = 1;
  call.set_note(checker::kFinalRead);
  const auto answer = read_answer(workload_named(workload), call, body);
  if (!answer) return;
  static_cast<void>(check_members(workload_named(workload), call, body));
  checker::History history;
  history.operations = {*answer, *answer};
  history.operations[0].process = 1;
  history.operations[0].set_note("");
  PLUMB_ASSERT(!fault_of(history));
  scenarios::Scenario scenario;
  scenario.program.emplace();
  scenario.workloads = {{.kind = workload}};
  check_workload(scenario, history);
}

void pass_through_supervisor(const std::string& message) {
  std::string line = step_line(
      message,
      {{"lockstep", 1}, {"start", 2}, {"boot", 1}, {"seed", 3}, {"now_ns", 4}, {"wall_ns", 5}});
  PLUMB_ASSERT(line.find('\n') == line.size() - 1);
  line.pop_back();
  const supervisor::Step step = supervisor::parse_step(line);
  PLUMB_ASSERT(step.message == message + "\n");
  PLUMB_ASSERT(step.start == 2 && step.boot == 1 && step.seed == 3U && step.now_ns == 4 &&
               step.wall_ns == 5);
}

void try_line(std::string_view text) {
  const Result<Line> line = parse_line(text);
  PLUMB_ASSERT(line || line.error().detail.find_first_of("\n\x1b") == std::string::npos);
  const Message* const message = line ? std::get_if<Message>(&*line) : nullptr;
  if (message == nullptr) return;
  const std::string written = line_of(*message);
  PLUMB_ASSERT(line_of(parse_message(written)) == written);
  pass_through_supervisor(written);
  for (const std::string_view name : kServices)
    parse_message(line_of(reply_to(*message, make_service(name)(*message, text.size()))));
  using enum checker::Function;
  for (const char* workload : {"broadcast", "g-set", "g-counter", "lin-kv"})
    judge_as_answer(message->body, workload, kRead);
  for (const char* workload : {"txn-list-append", "txn-rw-register"})
    judge_as_answer(message->body, workload, kTxn,
                    {checker::Value(checker::Value::List{"r", 1, {}})});
  judge_as_answer(message->body, "lin-kv", kCas, {1, 2});
  judge_as_answer(message->body, "unique-ids", kGenerate);
  judge_as_answer(message->body, "kafka", kSend, {1});
  judge_as_answer(message->body, "kafka", kPoll, {0});
  judge_as_answer(message->body, "kafka", kOwn, {checker::Value(checker::Value::List{"1", 0})},
                  "poll");
  judge_as_answer(message->body, "kafka", kOwn, {"1"}, "list_committed_offsets");
}

}  // namespace
}  // namespace plumbline::programs

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  plumbline::programs::try_line({reinterpret_cast<const char*>(data), size});
  return 0;
}
