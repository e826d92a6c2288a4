#include "scenarios/subjects/script/own_workload.h"

#include <optional>
#include <sstream>

#include "nodes/base/for_terminal.h"
#include "scenarios/subjects/script/client_process.h"
#include "scenarios/subjects/script/client_protocol.h"
#include "scenarios/workload/timetable.h"
#include "sim/linux/inputs/secrets.h"

namespace plumbline::harness {
namespace {

using scenarios::Generator;

constexpr Duration kLookForCallsEvery = milliseconds(10);
constexpr std::size_t kCallsAheadMax = 10'000;

class OwnGenerator final : public Generator {
 public:
  explicit OwnGenerator(const scenarios::ClientContext& context)
      : world_(context.world),
        slot_(context.slot),
        places_(scenarios::Timetable::find(context, scenarios::kOperationCall)),
        calls_(*std::any_cast<ScriptClients*>(context.recorder.reference())->own_calls) {}

  // In a shrunk run, it drops the calls of the operations that are left out.
  bool prepare(Yield& yield) override {
    const std::uint64_t place = places_ ? places_->take(slot_.next_operation - 1).value_or(0) : 0;
    for (;; world_.tasks.sleep_until(yield, world_.clock.now() + kLookForCallsEvery)) {
      for (; calls_.taken < place && !calls_.waiting.empty(); ++calls_.taken)
        calls_.waiting.pop_front();
      if (!calls_.waiting.empty() || calls_.has_ended) return !calls_.waiting.empty();
    }
  }
  Call draw(const Turn& /*turn*/) override {
    PLUMB_ASSERT(!calls_.waiting.empty(), "prepare() comes right before");
    Call call = std::move(calls_.waiting.front());
    calls_.waiting.pop_front();
    ++calls_.taken;
    return call;
  }
  std::vector<Call> final_reads() const override { return calls_.final; }

 private:
  World& world_;
  const scenarios::ClientSlot& slot_;
  std::optional<scenarios::Timetable> places_;
  OwnCalls& calls_;
};

Status add_calls(const std::string& text, std::deque<Generator::Call>& calls) {
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    if (line.find_first_not_of(" \t\r") == std::string::npos) continue;
    const Result<checker::Operation> call = parse_call(line);
    if (!call) {
      return Error{Errc::kInvalid, "has printed " +
                                       for_terminal(inputs::masked(line).substr(0, 200)) + ": " +
                                       call.error().detail};
    }
    calls.push_back({call->function, call->key.str(),
                     checker::Value::List(call->arguments.begin(), call->arguments.end()),
                     std::string(call->name())});
  }
  return {};
}

// Unless clients take the calls meanwhile, all of them must fit.
Status read_calls(Yield& yield, World& world, Command& command, Duration patience, bool are_taken,
                  std::deque<Generator::Call>& calls) {
  command.close_input();
  for (Instant limit = world.clock.now() + patience; world.clock.now() < limit;) {
    const std::optional<ProcessEnd> end = command.ended();
    const auto text = command.receive(yield, world.tasks, world.clock.now() + kLookForCallsEvery);
    if (!text && !end) continue;
    if (!text && end->code != 0) return Error{Errc::kInvalid, "has ended with " + end->text()};
    if (!text) return add_calls(command.unfinished(), calls);
    if (Status added = add_calls(*text, calls); !added) return added;
    if (calls.size() > kCallsAheadMax && !are_taken)
      return Error{Errc::kInvalid, "has printed more than 10,000 operations; print fewer"};
    do {
      world.tasks.sleep_until(yield, world.clock.now() + milliseconds(1));
    } while (calls.size() > kCallsAheadMax);
    limit = world.clock.now() + patience;
  }
  return Error{Errc::kInvalid,
               "neither prints a line nor ends; flush its output, or raise START_WITHIN"};
}

}  // namespace

const scenarios::GeneratorInfo& own_generator() {
  static const scenarios::GeneratorInfo kInfo{
      kOwnWorkload, "", scenarios::GeneratorInfo::Reads::kNever,
      [](const scenarios::ClientContext& context) -> std::unique_ptr<Generator> {
        return std::make_unique<OwnGenerator>(context);
      }};
  return kInfo;
}

Status generate_calls(Yield& yield, World& world, Commands& commands, const ServerFile& file,
                      const std::vector<scenarios::Server>& servers, ChildOptions command,
                      OwnCalls& calls) {
  std::deque<Generator::Call> final;
  for (const bool is_final : {true, false}) {
    const std::string function = is_final ? "generate_final" : "generate";
    if (!file.defines(function)) continue;
    command.arguments = file.arguments(servers, NodeId(1), function);
    const Status read =
        read_calls(yield, world, *commands.start({}, command, Commands::Lines::kExchanged),
                   file.declared().start_within, !is_final, is_final ? final : calls.waiting);
    if (!read) {
      return Error{Errc::kInvalid,
                   function + "() " + read.error().detail + commands.last_output(command.output)};
    }
    calls.final.assign(final.begin(), final.end());
  }
  calls.has_ended = true;
  return {};
}

}  // namespace plumbline::harness
