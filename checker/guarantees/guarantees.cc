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
    GuaranteeInfo{"bank", 0, any_of(Function::kRead), check_bank},
    GuaranteeInfo{"set", any_of(Function::kAdd), any_of(Function::kRead), check_set},
    GuaranteeInfo{"set-full", any_of(Function::kAdd), any_of(Function::kRead), check_set_full},
    GuaranteeInfo{"queue", any_of(Function::kEnqueue), any_of(Function::kDequeue, Function::kDrain),
                  check_queue},
    GuaranteeInfo{"total-queue", any_of(Function::kEnqueue),
                  any_of(Function::kDequeue, Function::kDrain), check_total_queue},
    GuaranteeInfo{"at-least-once", any_of(Function::kEnqueue, Function::kSend),
                  any_of(Function::kDequeue, Function::kDrain, Function::kPoll),
                  check_at_least_once},
    GuaranteeInfo{"log", any_of(Function::kSend), any_of(Function::kPoll), check_log},
    GuaranteeInfo{"kafka", any_of(Function::kSend), any_of(Function::kPoll, Function::kOwn),
                  check_kafka},
    GuaranteeInfo{"unique-ids", 0, any_of(Function::kGenerate), check_unique_ids},
    GuaranteeInfo{"counter", any_of(Function::kAdd, Function::kRemove), any_of(Function::kRead),
                  check_counter},
    GuaranteeInfo{"convergence", 0, any_of(Function::kState), check_copies},
    GuaranteeInfo{"no-resurrection", kWrites, kReads, check_no_resurrection},
    GuaranteeInfo{"long-fork", 0, any_of(Function::kTxn), check_long_fork},
    GuaranteeInfo{"read-your-writes", kWrites, kReads, check_rule<Rule::kReadYourWrites>, true},
    GuaranteeInfo{"monotonic-reads", 0, kReads, check_rule<Rule::kMonotonicReads>, true},
    GuaranteeInfo{"monotonic-writes", kWrites, 0, check_rule<Rule::kMonotonicWrites>, true},
    GuaranteeInfo{"writes-follow-reads", kWrites, kReads, check_rule<Rule::kWritesFollowReads>,
                  true},
    GuaranteeInfo{"monotonic-revisions", 0, 0, check_monotonic_revisions, true},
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
