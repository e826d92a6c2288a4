#include "checker/check.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <unordered_set>
#include <utility>
#include <vector>

#include "checker/data_only.h"
#include "checker/earlier_writes.h"
#include "checker/excerpt.h"
#include "checker/explain/sub_history.h"
#include "checker/guarantees/convergence.h"
#include "checker/guarantees/ending.h"
#include "checker/guarantees/no_resurrection.h"
#include "checker/guarantees/still_possible.h"
#include "checker/history/named_keys.h"
#include "checker/history/requests.h"
#include "checker/invention.h"
#include "checker/linear/linear.h"
#include "checker/linear/replay.h"
#include "checker/linear/revisions.h"
#include "checker/linear/valid_order.h"
#include "checker/linear/value_numbers.h"
#include "checker/lost_write.h"
#include "checker/maelstrom/rules.h"
#include "checker/model_stepper.h"
#include "checker/mvcc/mvcc.h"
#include "checker/mvcc/valid_order.h"
#include "checker/namespaces/checks.h"
#include "checker/option_words.h"
#include "checker/own_checks.h"
#include "checker/proofs.h"
#include "checker/sessions/sessions.h"
#include "checker/subject.h"
#include "checker/txn/txn.h"
#include "checker/verdict/loss.h"

namespace plumbline::checker {
namespace {

// The guarantee that says nothing where no revisions are published.
constexpr std::string_view kByRevision = "monotonic-revisions";

// Up to so many operations, all of them are asked which weaker models they exclude.
constexpr std::size_t kShort = 20'000;

// For the valid orders of all keys together. They only illustrate a verdict.
constexpr std::uint64_t kStepsForValidOrders = 4'000'000;

Report cannot_judge(std::string_view property, std::string sentence) {
  Report report = undecided(property, std::move(sentence));
  report.topic = "malformed-history";
  return report;
}

std::uint64_t count_keys(const History& history) {
  std::unordered_set<std::string_view> keys;
  ValueNumbers other_keys;
  const Operation* last = nullptr;
  for (const Operation& op : history.operations) {
    if (last == nullptr || op.key != last->key) keys.insert(op.key);
    last = &op;
    for (const Value* key : keys_in_arguments(op)) {
      if (key->is_string()) {
        keys.insert(key->text());
      } else {
        other_keys.number(*key);
      }
    }
  }
  keys.erase("");
  // A history that names no key is about one object.
  return std::max<std::uint64_t>(keys.size() + other_keys.size(), last == nullptr ? 0 : 1);
}

GuaranteeOptions guarantee_options(const CheckOptions& check) {
  const Params& params = check.params;
  GuaranteeOptions options;
  options.linearizable = check.level == kLinearizable;
  options.total = params.total;
  for (std::int64_t account = 0; account < params.accounts.value_or(0); ++account) {
    options.accounts.emplace_back(account);
  }
  options.allow_negative = params.negative_allowed;
  if (params.initial && params.initial->is_int()) options.initial = params.initial->number();
  options.initial_value = params.initial.value_or(Value());
  return options;
}

// The guarantees of sessions do not cover a value that nobody wrote.
void add_unwritten(CheckResult& result, std::span<const Request> requests, const ModelInfo& model,
                   const LinearOptions& options) {
  std::optional<Report> report = find_unwritten(requests, model, options);
  if (!report) return;
  report->property = "no-invention";
  result.add(std::move(*report));
}

// Once a value without a writer has settled the verdict, searches only look for further findings.
std::uint64_t budget_after_invention(std::uint64_t budget, std::uint64_t keys) {
  const std::uint64_t share = 10'000 + 200'000 / keys;
  return budget == 0 ? share : std::min(budget, share);
}

void add_lack_of_times(CheckResult& result, const Subject& subject) {
  if (result.verdict == Verdict::kInvalid || !needs_real_time(subject)) return;
  std::string sentence =
      "undecided because the check needs the times of calls, and the history has "
      "only completions; add the invocations";
  if (subject.family == Subject::Family::kTransactions) {
    sentence += ", or use --level strong-session-serializable or a weaker one";
  } else if (subject.linear != nullptr && subject.linear->cell) {
    sentence += ", or use --level session";
  }
  result.reports.clear();
  result.add(cannot_judge("judgeable", std::move(sentence)));
  result.reports.back().topic.clear();
}

// Orders of the witness begin at the initial state. If the witness lacks the writes that it saw,
// they break at an operation that is right in the whole history.
bool orders_blame_another(const Report& report) {
  if (!report.valid_order || report.valid_order->answered <= report.witness.size()) return false;
  return std::ranges::none_of(report.orders, [&](const OrderTried& tried) {
    return std::ranges::count(report.valid_order->refused, tried.order[tried.fails_at],
                              &ValidOrder::Step::operation) > 0;
  });
}

class LinearCheck {
 public:
  LinearCheck(CheckResult& result, const History& history, const Subject& subject,
              const CheckOptions& options)
      : result_(result),
        history_(history),
        subject_(subject),
        options_{{.initial = options.params.initial.value_or(Value()), .own = subject.own},
                 options.step_budget},
        guarantee_options_(guarantee_options(options)),
        requests_(requests_of(history)) {
    if (!subject.has_caches) return;
    std::erase_if(requests_, [&](const Request& request) {
      return mvcc::is_cached(*request.operation, options.caches);
    });
  }

  void run() {
    if (subject_.level == kLinearizable) add_linearizability();
    if (subject_.linear->cell) add_sessions();
  }

 private:
  bool any(bool (*holds)(const Operation&)) const {
    return std::any_of(history_.operations.begin(), history_.operations.end(), holds);
  }
  bool any_revision() const {
    return any([](const Operation& op) { return op.revision.has_value(); });
  }

  void add_linearizability() {
    // In front of caches, a delete that found nothing has the revision of an earlier change.
    if (!any_revision() || !subject_.linear->cell || subject_.has_caches) {
      add_data();
      return;
    }
    // A replay begins with absent keys.
    if (!options_.model.initial.is_nil()) {
      add_data();
      return result_.add(check_revisions(requests_));
    }
    Report replay = check_replay(requests_, {.sequences = subject_.linear->sequences});
    // A replay that succeeds is a proof.
    if (replay.verdict == Verdict::kValid) {
      const std::uint64_t steps = replay.steps;
      replay.property = "linearizability";
      result_.add(std::move(replay));
      return add_good_revisions(steps);
    }
    const Verdict data = add_data();
    if (replay.verdict == Verdict::kUnknown) return result_.add(check_revisions(requests_));
    add_good_revisions(replay.steps);
    add_layer(std::move(replay), data);
  }

  // Only revisions that can be an order are replayed.
  void add_good_revisions(std::uint64_t steps) {
    Report order;
    order.property = "revisions";
    order.steps = steps;
    result_.add(std::move(order));
  }

  // The answers do not fit the revisions; a judgement without them says which of both is wrong.
  void add_layer(Report replay, Verdict data) {
    if (data == Verdict::kValid) {
      replay.sentence +=
          "; without the revisions, an order explains every answer: the data is correct, the "
          "revisions are not";
    } else if (data == Verdict::kInvalid) {
      replay.sentence +=
          "; without the revisions, no order explains the answers either: the data is wrong";
    }
    result_.add(std::move(replay));
  }

  std::vector<Report> judge_data() const {
    const ModelInfo& model = *subject_.linear;
    // A user's model may compute its answers in any way.
    std::optional<Report> invention;
    if (options_.model.own == nullptr) {
      invention = find_invention(requests_, model.name, options_.model.initial);
    }
    if (!invention) return check_linearizability(requests_, model, options_);
    std::vector<Report> reports;
    if (model.echoes) {
      const std::uint64_t budget = budget_after_invention(options_.step_budget, result_.keys);
      reports = check_linearizability(requests_, model, {options_.model, budget});
      std::erase_if(reports, [](const Report& one) { return one.verdict != Verdict::kInvalid; });
    }
    invention->property = "linearizability";
    if (reports.empty()) reports.push_back(std::move(*invention));
    return reports;
  }

  Verdict add_data() {
    std::vector<Report> reports = judge_data();
    const Verdict verdict = worst_of(reports);
    bool first = true;
    std::uint64_t budget = kStepsForValidOrders;
    for (Report& report : reports) {
      if (report.verdict != Verdict::kInvalid) continue;
      add_every_order(report);
      if (report.topic == "garbage-read") budget = std::min(budget, budget_after_invention(0, 1));
      // Only the keys that are explained have a topic.
      if (!report.topic.empty()) {
        report.valid_order =
            find_valid_order(requests_, report, *subject_.linear, options_.model, budget);
      }
      if (orders_blame_another(report)) report.orders.clear();
      if (std::exchange(first, false) && subject_.linear->cell) add_possibilities(report);
    }
    result_.add(std::move(reports));
    return verdict;
  }

  void add_every_order(Report& report) {
    const bool told = report.witness.size() <= kOrderedOperationsMax &&
                      std::none_of(report.witness.begin(), report.witness.end(), [&](auto index) {
                        return history_.operations[index].outcome == Outcome::kFail;
                      });
    // With a user's model, the witness lacks the operations that led to its state.
    if (!told || report.witness.empty() || subject_.own != nullptr) return;
    ModelStepper stepper(*subject_.linear, options_.model, history_, report.witness);
    add_orders(report, history_, stepper);
  }

  void add_possibilities(Report& report) {
    // What the witness excludes, the whole excludes; of a short history the rest is looked at, too.
    Possibilities possible =
        history_.operations.size() <= kShort
            ? still_possible(history_, guarantee_options_)
            : still_possible(sub_history(history_, report.witness).history, guarantee_options_);
    report.ruled_out = {std::string(kLinearizable)};
    // A value without a writer is wrong wherever it stands in an order.
    if (report.topic == "garbage-read" || report.topic == "failed-effect") {
      possible.ruled_out.insert(possible.ruled_out.end(), possible.still_possible.begin(),
                                possible.still_possible.end());
      possible.still_possible.clear();
    }
    report.ruled_out.insert(report.ruled_out.end(), possible.ruled_out.begin(),
                            possible.ruled_out.end());
    report.still_possible = std::move(possible.still_possible);
  }

  void add_sessions() {
    // Values that are no sequences show nothing here but what had failed.
    const bool telling = subject_.linear->sequences ||
                         any([](const Operation& op) { return op.outcome == Outcome::kFail; });
    const std::vector<KeyTokens> keys =
        telling ? tokens_by_key(requests_, options_.model.initial) : std::vector<KeyTokens>();
    // A check that has nothing to look at is not listed as passed.
    if (telling) result_.add(check_at_most_once(keys));
    result_.add(check_failed_leaves_no_trace(keys));
    Report stays = check_acknowledged_stays(keys);
    const bool replaces = any([](const Operation& op) {
      return op.function != Function::kAppend && effect_of(op) != Effect::kNone;
    });
    if (!replaces || stays.verdict != Verdict::kValid) result_.add(std::move(stays));
    if (any([](const Operation& op) { return op.session().has_value(); })) {
      result_.add(check_retries_answer_alike(history_));
    }
    if (subject_.level != kSession) return;
    add_unwritten(result_, requests_, *subject_.linear, options_);
    for (const GuaranteeInfo& guarantee : guarantees()) {
      const bool says_something = guarantee.name != kByRevision || any_revision();
      if (guarantee.of_sessions && says_something && applies(guarantee, history_)) {
        result_.add(guarantee.run(history_, guarantee_options_));
      }
    }
  }

  CheckResult& result_;
  const History& history_;
  const Subject& subject_;
  LinearOptions options_;
  GuaranteeOptions guarantee_options_;
  std::vector<Request> requests_;
};

TxnOptions txn_options(const Subject& subject, const CheckOptions& options) {
  TxnOptions txn;
  txn.level = subject.level;
  txn.initial = options.params.initial.value_or(Value());
  if (options.step_budget != 0) txn.step_budget = options.step_budget;
  return txn;
}

MvccOptions mvcc_options(const CheckOptions& options) {
  MvccOptions mvcc = options.mvcc;
  if (options.step_budget != 0) mvcc.step_budget = options.step_budget;
  if (!mvcc.judge_data) mvcc.judge_data = judge_without_revisions;
  return mvcc;
}

// Some checks need a successful replay, or a bound on time. Without that they find nothing, and are
// not listed as passed.
void add_mvcc(CheckResult& result, const History& history, const MvccOptions& options) {
  std::vector<Report> reports = check_mvcc(history, options);
  const bool replayed = std::ranges::any_of(reports, [](const Report& report) {
    return report.property == "mvcc-replay" && report.verdict == Verdict::kValid;
  });
  std::set<std::string_view> idle;
  if (!replayed) idle = {"watch-resumable", "watch-reliable", "lease-never-early"};
  if (!replayed || options.quiet_from == kNever) idle.insert("watch-catches-up");
  if (!replayed || options.lease_bound_ns < 0) idle.insert("lease-not-for-ever");
  std::erase_if(reports, [&](const Report& report) {
    return report.verdict == Verdict::kValid && idle.contains(report.property);
  });
  const auto first = std::ranges::find(reports, Verdict::kInvalid, &Report::verdict);
  if (first != reports.end())
    first->valid_order = mvcc::order_by_revision(history, *first, options);
  result.add(std::move(reports));
}

void add_caches(CheckResult& result, const History& history, const CheckOptions& options) {
  result.add(mvcc::check_caches(history, options.caches));
  result.add(namespaces::check_callbacks(history, {options.caches}));
}

CheckResult run_checks(const History& history, const CheckOptions& options);

void add_namespaces(CheckResult& result, const History& history, CheckOptions options) {
  const namespaces::Model& model = *namespaces::find_model(result.model);
  const namespaces::Bounds bounds{options.caches, options.mvcc.drift_thousandths};
  result.add(model.check(history, bounds));
  if (model.base.empty()) return;
  options.model = model.base;
  result.add(run_checks(namespaces::base_history(model, history, bounds), options).reports);
}

void add_store(CheckResult& result, const History& history, MvccOptions options) {
  std::optional<Report> invention = find_invention(requests_of(history), result.model, {});
  if (invention) options.step_budget = budget_after_invention(options.step_budget, 1);
  add_mvcc(result, history, options);
  if (!invention || result.verdict == Verdict::kInvalid) return;
  invention->property = "no-invention";
  result.add(std::move(*invention));
}

// No model knows lists of copies. Failed reads take their places, so that all indices stay.
void add_copies(CheckResult& result, const History& history, const CheckOptions& options) {
  History of_clients = history;
  for (Operation& op : of_clients.operations) {
    if (!lists_copies(op)) continue;
    op.function = Function::kRead;
    op.outcome = Outcome::kFail;
    op.results = {};
  }
  CheckResult rest = run_checks(of_clients, options);
  result.model = rest.model;
  result.add(check_no_resurrection(history, guarantee_options(options)));
  result.add(std::move(rest.reports));
  result.add(check_copies(history, guarantee_options(options)));
}

// The checks of transactions and of guarantees leave out the operations of other functions.
bool has_answer_for(const Subject& subject, const History& history) {
  const auto bit = [](Function function) {
    return Functions{1} << static_cast<unsigned>(function);
  };
  Functions judged = 0;
  if (subject.family == Subject::Family::kTransactions) judged = bit(Function::kTxn);
  if (subject.guarantee != nullptr) judged = subject.guarantee->changes | subject.guarantee->reads;
  return judged == 0 || std::ranges::any_of(history.operations, [&](const Operation& op) {
           return op.outcome == Outcome::kOk && (judged & bit(op.function)) != 0;
         });
}

void withdraw_pass(CheckResult& result, const std::string& why) {
  result.reports.clear();
  result.add(cannot_judge("judgeable", "not judged because " + why));
  result.reports.back().topic = "never-read";
}

// Returns whether the final reads show a loss or a difference.
bool add_ending(CheckResult& result, const History& history, const Params& params) {
  const Ending ending = judge_ending(history, result.model, params.initial.value_or(Value()));
  if (!ending.was_read) return false;
  const bool is_wrong = ending.loss || ending.difference;
  // Other checks know only one copy, and so take a server that lags for a loss.
  std::vector<Report> others = std::exchange(result.reports, {});
  std::erase_if(others, [&](const Report& one) { return is_wrong && one.topic == "lost-element"; });
  result.verdict = Verdict::kValid;
  // A property is listed as passed only if the reads have shown it.
  if (params.durable && (ending.loss || ending.unaccounted.empty()))
    result.add(ending.loss.value_or(Report{.property = "durability"}));
  if (ending.difference || ending.was_compared)
    result.add(ending.difference.value_or(Report{.property = "convergence"}));
  result.add(std::move(others));
  return is_wrong;
}

void add_own_checks(CheckResult& result, const History& history, CheckOptions options) {
  const std::vector<OwnCheck> checks = std::exchange(options.own_checks, {});
  if (options.own_model || !options.model.empty() || !options.level.empty() ||
      !options.workload.empty()) {
    result = judge_without_proofs(history, options);
  }
  for (const OwnCheck& check : checks) result.add(run_own_check(check, history));
}

void add_workload(CheckResult& result, const History& history, const CheckOptions& options) {
  const auto workload = find_workload(options.workload);
  if (!workload)
    return result.add(
        cannot_judge("judgeable", "not judged because of an " + workload.problem().reason));
  CheckResult judged = judge_workload(history, *workload.value(), options);
  result.model = judged.model;
  result.cautions = std::move(judged.cautions);
  result.add(std::move(judged.reports));
}

void add_subject(CheckResult& result, const History& history, const Subject& subject,
                 const CheckOptions& options) {
  result.model = subject.model;
  switch (subject.family) {
    case Subject::Family::kLinear:
      LinearCheck(result, history, subject, options).run();
      if (subject.has_caches) add_caches(result, history, options);
      break;
    case Subject::Family::kNamespaces: add_namespaces(result, history, options); break;
    case Subject::Family::kTransactions:
      result.add(check_transactions(history, txn_options(subject, options)));
      break;
    case Subject::Family::kMvcc: add_store(result, history, mvcc_options(options)); break;
    case Subject::Family::kGuarantee:
      if (const ModelInfo* model = model_for(history);
          subject.guarantee->of_sessions && model != nullptr) {
        add_unwritten(result, requests_of(history), *model,
                      {{.initial = options.params.initial.value_or(Value())}, 0});
      }
      result.add(subject.guarantee->run(history, guarantee_options(options)));
      break;
  }
  if (history.meta.completions_only) add_lack_of_times(result, subject);
  if (result.verdict == Verdict::kValid && !has_answer_for(subject, history)) {
    withdraw_pass(result, "no operation was answered that " + subject.level + " is about");
  }
  if (!add_ending(result, history, options.params))
    name_lost_write(result, history, subject, options);
}

CheckResult run_checks(const History& history, const CheckOptions& options) {
  CheckResult result;
  result.operations = history.operations.size();
  if (auto fault = fault_of(history)) {
    result.add(cannot_judge("well-formed", "not judged because " + *fault));
    return result;
  }
  result.keys = count_keys(history);
  if (history.operations.empty()) {
    Report report =
        cannot_judge("judgeable", "not judged because no client operation was recorded");
    report.topic = "never-read";
    result.add(std::move(report));
    return result;
  }
  if (!options.own_checks.empty()) {
    add_own_checks(result, history, options);
    return result;
  }
  if (!options.workload.empty()) {
    add_workload(result, history, options);
    return result;
  }
  const bool names_guarantee = guarantee_named(options.model) || guarantee_named(options.level);
  if (!names_guarantee && std::ranges::any_of(history.operations, lists_copies)) {
    add_copies(result, history, options);
    return result;
  }
  const Result<Subject> subject = subject_of(history, options);
  if (!subject) {
    result.add(cannot_judge("judgeable", subject.problem().reason));
    return result;
  }
  if (options.params.excerpt && allows_excerpts(subject.value())) {
    return check_excerpt(history, options);
  }
  add_subject(result, history, subject.value(), options);
  return result;
}

// An MVCC store's errors are recorded as answers, and so is a watch that has received nothing.
bool has_succeeded(const Operation& op) {
  if (op.outcome != Outcome::kOk) return false;
  if (op.results.empty()) return op.function != Function::kWatch;
  const Value& first = op.results[0];
  const bool may_be_error = op.function >= Function::kKv && op.function <= Function::kState;
  return !may_be_error || !first.is_list() || first.list().empty() || first.list()[0] != "error";
}

}  // namespace

CheckResult judge_without_proofs(const History& history, const CheckOptions& options) {
  CheckResult result = run_checks(history, options);
  std::stable_partition(result.reports.begin(), result.reports.end(),
                        [](const Report& report) { return report.property == kLostWrite; });
  if (result.verdict == Verdict::kValid &&
      std::ranges::none_of(history.operations, has_succeeded)) {
    withdraw_pass(result, "no operation was answered with success");
  }
  return result;
}

CheckResult check_history(const History& history, const CheckOptions& options) {
  const CheckOptions whole = with_facts_of_run(options);
  CheckResult result = judge_without_proofs(history, whole);
  // A history with a fault has no count of keys.
  if (result.keys > 0) result.options = words_of_options(history, whole);
  confirm_proofs(result, history, whole);
  const Report* const leading = result.finding();
  if (leading == nullptr) return result;
  std::vector<Report>& reports = result.reports;
  const auto at = reports.begin() + (leading - reports.data());
  std::rotate(std::ranges::find_if(
                  reports, [](const Report& one) { return one.verdict != Verdict::kValid; }),
              at, at + 1);
  return result;
}

}  // namespace plumbline::checker
