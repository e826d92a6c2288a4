#include "checker/guarantees/guarantees.h"

#include <array>

#include "checker/guarantees/bank.h"
#include "checker/guarantees/convergence.h"
#include "checker/guarantees/counter.h"
#include "checker/guarantees/log.h"
#include "checker/guarantees/long_fork.h"
#include "checker/guarantees/monotonic_revisions.h"
#include "checker/guarantees/no_resurrection.h"
#include "checker/guarantees/queue.h"
#include "checker/guarantees/session_guarantees.h"
#include "checker/guarantees/set.h"
#include "checker/guarantees/set_full.h"
#include "checker/guarantees/unique_ids.h"

namespace plumbline::checker {
namespace {

template <typename... F>
constexpr Functions any_of(F... functions) {
  return ((Functions{1} << static_cast<unsigned>(functions)) | ...);
}

constexpr Functions kReads = any_of(Function::kRead, Function::kGet, Function::kCas);
constexpr Functions kWrites =
    any_of(Function::kWrite, Function::kPut, Function::kCas, Function::kAppend);

template <Rule kRule>
std::vector<Report> check_rule(const History& history, const GuaranteeOptions& options) {
  return check_session_rule(history, options, kRule);
}

constexpr std::array kGuarantees = {
    GuaranteeInfo{"bank", "transfers conserve the total of all accounts in every read", 0,
                  any_of(Function::kRead), check_bank},
    GuaranteeInfo{"set", "the final read returns every added element and no other",
                  any_of(Function::kAdd), any_of(Function::kRead), check_set},
    GuaranteeInfo{"set-full", "from some time on, every read returns every element",
                  any_of(Function::kAdd), any_of(Function::kRead), check_set_full},
    GuaranteeInfo{"queue", "each element leaves the queue once, and none is lost",
                  any_of(Function::kEnqueue), any_of(Function::kDequeue, Function::kDrain),
                  check_queue},
    GuaranteeInfo{"total-queue", "each acknowledged element is dequeued, as Jepsen counts it",
                  any_of(Function::kEnqueue), any_of(Function::kDequeue, Function::kDrain),
                  check_total_queue},
    GuaranteeInfo{"at-least-once", "a queue or a log loses nothing, but may repeat an element",
                  any_of(Function::kEnqueue, Function::kSend),
                  any_of(Function::kDequeue, Function::kDrain, Function::kPoll),
                  check_at_least_once},
    GuaranteeInfo{"log", "each record keeps its offset, and polls return the records in order",
                  any_of(Function::kSend), any_of(Function::kPoll), check_log},
    GuaranteeInfo{"kafka", "a log whose sends are in order only for each client",
                  any_of(Function::kSend), any_of(Function::kPoll, Function::kOwn), check_kafka},
    GuaranteeInfo{"unique-ids", "no id is generated twice", 0, any_of(Function::kGenerate),
                  check_unique_ids},
    GuaranteeInfo{"counter", "every read is within the bounds that the additions allow",
                  any_of(Function::kAdd, Function::kRemove), any_of(Function::kRead),
                  check_counter},
    GuaranteeInfo{"convergence", "in the end, exactly the owners of a key have equal copies", 0,
                  any_of(Function::kState), check_copies},
    GuaranteeInfo{"no-resurrection", "a deleted value does not return", kWrites, kReads,
                  check_no_resurrection},
    GuaranteeInfo{"long-fork", "all readers see the writes in the same order", 0,
                  any_of(Function::kTxn), check_long_fork},
    GuaranteeInfo{"read-your-writes", "a session sees its own writes", kWrites, kReads,
                  check_rule<Rule::kReadYourWrites>, true},
    GuaranteeInfo{"monotonic-reads",
                  "a session never reads an older value than it has already read", 0, kReads,
                  check_rule<Rule::kMonotonicReads>, true},
    GuaranteeInfo{"monotonic-writes", "the writes of a session stay in their order", kWrites, 0,
                  check_rule<Rule::kMonotonicWrites>, true},
    GuaranteeInfo{"writes-follow-reads",
                  "the writes of a session come after everything that it had read", kWrites, kReads,
                  check_rule<Rule::kWritesFollowReads>, true},
    GuaranteeInfo{"monotonic-revisions", "the revisions that a session sees never go back", 0, 0,
                  check_monotonic_revisions, true},
};

constexpr auto kNames = [] {
  std::array<std::string_view, kGuarantees.size()> names;
  for (std::size_t i = 0; i < names.size(); ++i) names[i] = kGuarantees[i].name;
  return names;
}();

}  // namespace

std::span<const GuaranteeInfo> guarantees() { return kGuarantees; }

std::span<const std::string_view> guarantee_names() { return kNames; }

const GuaranteeInfo* guarantee_named(std::string_view name) {
  for (const GuaranteeInfo& guarantee : kGuarantees) {
    if (guarantee.name == name) return &guarantee;
  }
  return nullptr;
}

bool applies(const GuaranteeInfo& guarantee, const History& history) {
  Functions present = 0;
  for (const Operation& op : history.operations) present |= any_of(op.function);
  const auto met = [&](Functions wanted) { return wanted == 0 || (wanted & present) != 0; };
  return met(guarantee.changes) && met(guarantee.reads);
}

}  // namespace plumbline::checker
