#include "checker/subject.h"

#include <algorithm>
#include <array>
#include <utility>

#include "checker/earlier_writes.h"
#include "checker/formats/model_guess.h"
#include "checker/history/names.h"
#include "checker/level_fit.h"
#include "checker/linear/own_model.h"
#include "checker/maelstrom/rules.h"
#include "checker/namespaces/checks.h"
#include "checker/txn/txn.h"

namespace plumbline::checker {
namespace {

using Family = Subject::Family;

constexpr std::string_view kListAppend = "list-append";
constexpr std::string_view kRwRegister = "rw-register";
constexpr std::string_view kMvccModel = "mvcc";
// Keys whose reads may come from caches (checker/mvcc/caches.h).
constexpr std::string_view kCachedModel = "cached-key-value";
constexpr std::string_view kBehindCaches = "kv-append";
constexpr std::array kLinearLevels = {kLinearizable, kSession};

// A guarantee under another name.
struct Alias {
  std::string_view name;
  std::string_view guarantee;
};
constexpr std::array kAliases = {Alias{"counter-bounds", "counter"}};

template <typename... Lists>
std::vector<std::string_view> joined(const Lists&... lists) {
  std::vector<std::string_view> names;
  (names.insert(names.end(), lists.begin(), lists.end()), ...);
  std::sort(names.begin(), names.end());
  names.erase(std::unique(names.begin(), names.end()), names.end());
  return names;
}

bool among(std::string_view name, std::span<const std::string_view> names) {
  return std::find(names.begin(), names.end(), name) != names.end();
}

constexpr std::string_view kNotJudged = "not judged because ";

Problem cannot(std::string why) {
  return {Problem::Kind::kMalformed, "", 0, std::string(kNotJudged) + std::move(why)};
}

Problem wrong_level(std::string_view level, std::string_view model,
                    std::span<const std::string_view> levels) {
  std::string known;
  for (const std::string_view name : levels)
    known += (known.empty() ? "" : ", ") + std::string(name);
  return cannot("the model " + std::string(model) + " has no level " + std::string(level) +
                "; it has " + known);
}

std::string model_of(const History& history, const CheckOptions& options) {
  if (!options.model.empty()) return options.model;
  if (!history.meta.semantics.empty()) return history.meta.semantics;
  // Lists of tokens are the first meaning of appends here; a history of strings names its model.
  if (const ModelInfo* model = model_for(history);
      model != nullptr && !history.operations.empty() && model->cell) {
    return std::string(model->name);
  }
  ModelGuess guess;
  for (const Operation& op : history.operations) guess.see(op);
  if (!guess.model().empty()) return std::string(guess.model());
  const ModelInfo* model = model_for(history);
  return model == nullptr ? "" : std::string(model->name);
}

Subject by_guarantee(Subject subject, const GuaranteeInfo& guarantee) {
  subject.family = Family::kGuarantee;
  subject.guarantee = &guarantee;
  subject.level = guarantee.name;
  return subject;
}

Result<Subject> by_linear_model(const History& history, Subject subject) {
  subject.family = Family::kLinear;
  subject.linear = model_named(subject.model);
  const bool by_sessions = history.meta.completions_only && subject.linear->cell;
  if (subject.level.empty()) subject.level = by_sessions ? kSession : kLinearizable;
  // What a session is promised is told by the values of registers and by the tokens of sequences.
  const std::span<const std::string_view> levels =
      std::span(kLinearLevels).first(subject.linear->cell ? 2 : 1);
  if (!among(subject.level, levels)) return wrong_level(subject.level, subject.model, levels);
  if (handles_all(*subject.linear, history)) return subject;
  return cannot("the model " + subject.model + " lacks a function of the history");
}

Result<Subject> by_transactions(Subject subject) {
  subject.family = Family::kTransactions;
  if (subject.level.empty()) subject.level = "strict-serializable";
  if (among(subject.level, checked_txn_levels())) return subject;
  return wrong_level(subject.level, subject.model, checked_txn_levels());
}

// Both levels mean the same here: each request is a transaction on the whole store.
Result<Subject> by_mvcc(const History& history, Subject subject) {
  constexpr std::array<std::string_view, 2> kLevels = {"strict-serializable", kLinearizable};
  if (subject.level.empty()) subject.level = kLevels[0];
  if (!among(subject.level, kLevels)) return wrong_level(subject.level, subject.model, kLevels);
  const bool revisions = std::any_of(history.operations.begin(), history.operations.end(),
                                     [](const Operation& op) { return op.revision.has_value(); });
  subject.family = Family::kMvcc;
  if (revisions) return subject;
  // Without the order that revisions tell, one is searched for.
  subject.level = kLinearizable;
  return by_linear_model(history, std::move(subject));
}

bool uses_own_model(const CheckOptions& options) {
  return options.own_model && (options.model.empty() || options.model == options.own_model->name);
}

Result<Subject> by_own_model(const OwnModel& model, std::string_view level) {
  if (!level.empty() && level != kLinearizable) {
    return wrong_level(level, model.name, std::array{kLinearizable});
  }
  return Subject{.model = model.name,
                 .level = std::string(kLinearizable),
                 .linear = &model_info_of(model),
                 .own = &model};
}

Problem wrong_params(std::string reason) {
  return {Problem::Kind::kMalformed, "--params", 0, std::move(reason)};
}

bool has_bounds_of_store(const Params& params) {
  return params.catch_up || params.lease_bound || params.cache_bound || params.drift ||
         !params.disturbed.empty();
}

Status check_workload_params(Params params) {
  params.quiet_from = params.available_ppm = std::nullopt;
  if (params == Params()) return Done{};
  return wrong_params("a workload takes only quiet-from and available-ppm, not " + params.text() +
                      "; leave out that or --workload");
}

Status check_workload_names(const CheckOptions& options) {
  const auto workload = find_workload(options.workload);
  if (!workload) return workload.problem();
  const std::string name(workload.value()->name);
  const auto problem = [](const char* option, std::string reason) {
    return Problem{Problem::Kind::kMalformed, option, 0, std::move(reason)};
  };
  if (!options.model.empty())
    return problem("--model", "the workload " + name + " has its own model; leave out one of both");
  if (options.level.empty()) return Done{};
  if (!workload.value()->has_transactions())
    return problem("--level", "the workload " + name + " has no levels; leave out one of both");
  for (const std::string& level : levels_in(options.level)) {
    if (!among(level, checked_txn_levels()))
      return problem("--level", unknown_name("level", level, checked_txn_levels()));
  }
  return Done{};
}

}  // namespace

Result<Subject> subject_of(const History& history, const CheckOptions& options) {
  if (uses_own_model(options)) return by_own_model(*options.own_model, options.level);
  const auto own = std::ranges::find(history.operations, Function::kOwn, &Operation::function);
  const bool knows_own =
      (options.model.empty() ? history.meta.semantics : options.model) == "kafka";
  if (own != history.operations.end() && !(knows_own && options.level.empty())) {
    if (own->name() == "echo") return cannot("echo has no model; pass --workload echo");
    return cannot("no built-in model knows the user's operation " + to_text(Value(own->name())) +
                  "; check it with a program that has an own model or check, or record it with a "
                  "built-in function");
  }
  Subject subject;
  subject.model = model_of(history, options);
  subject.level = options.level;
  if (const GuaranteeInfo* guarantee = guarantee_behind(subject.level)) {
    return by_guarantee(std::move(subject), *guarantee);
  }
  if (subject.model == kListAppend || subject.model == kRwRegister) {
    if (subject.level.empty() && history.meta.completions_only) {
      subject.level = name_of(TxnLevel::kStrongSessionSerializable);
    }
    return by_transactions(std::move(subject));
  }
  if (subject.model == kMvccModel) return by_mvcc(history, std::move(subject));
  if (namespaces::find_model(subject.model) != nullptr) {
    if (!subject.level.empty()) return cannot("the model " + subject.model + " has no levels");
    subject.family = Family::kNamespaces;
    return subject;
  }
  if (subject.model == kCachedModel) {
    subject.model = kBehindCaches;
    subject.has_caches = true;
    return by_linear_model(history, std::move(subject));
  }
  // What is a workload and a model both, is the workload unless a level says otherwise.
  const GuaranteeInfo* workload = guarantee_behind(subject.model);
  if (workload != nullptr && (subject.level.empty() || model_named(subject.model) == nullptr)) {
    return by_guarantee(std::move(subject), *workload);
  }
  if (model_named(subject.model) != nullptr) return by_linear_model(history, std::move(subject));
  if (subject.model.empty()) return cannot("no model has all functions of the history");
  return cannot("of an " + unknown_name("model", subject.model, known_models()));
}

const GuaranteeInfo* guarantee_behind(std::string_view name) {
  for (const Alias& alias : kAliases) {
    if (alias.name == name) return guarantee_named(alias.guarantee);
  }
  return guarantee_named(name);
}

std::string misfit_of_level(const std::string& model, const std::string& level) {
  const Result<Subject> subject = subject_of({}, {.model = model, .level = level});
  return subject ? "" : subject.problem().reason.substr(kNotJudged.size());
}

bool needs_real_time(const Subject& subject) {
  if (subject.family == Family::kTransactions) {
    const Result<TxnLevel> level = txn_level_named(subject.level);
    return level && forbidden_by(level.value()).has(Anomaly::kG0Realtime);
  }
  if (subject.family == Family::kGuarantee && subject.guarantee->of_sessions) return false;
  constexpr std::array<std::string_view, 4> kTimeless = {kSession, "bank", "unique-ids",
                                                         "long-fork"};
  return !among(subject.level, kTimeless);
}

bool needs_facts_of_run(const Subject& subject) {
  return subject.family == Family::kMvcc || subject.family == Family::kNamespaces ||
         subject.has_caches;
}

std::span<const std::string_view> known_models() {
  static const std::vector<std::string_view> kNames =
      joined(model_names(), guarantee_names(), namespaces::all_model_names(),
             std::array{kListAppend, kRwRegister, kMvccModel, kCachedModel});
  return kNames;
}

std::span<const std::string_view> known_levels() {
  static const std::vector<std::string_view> kNames = [] {
    std::vector<std::string_view> aliases;
    for (const Alias& alias : kAliases) aliases.push_back(alias.name);
    return joined(kLinearLevels, checked_txn_levels(), guarantee_names(), aliases);
  }();
  return kNames;
}

Status check_params(const History& history, const CheckOptions& options) {
  if (!options.workload.empty()) return check_workload_params(options.params);
  const Result<Subject> subject = subject_of(history, options);
  if (!subject) return Done{};
  const Family family = subject.value().family;
  const std::string_view guarantee =
      family == Family::kGuarantee ? subject.value().guarantee->name : std::string_view();
  const bool begins = family == Family::kLinear || guarantee == "counter" ||
                      guarantee == "no-resurrection" ||
                      (family == Family::kGuarantee && subject.value().guarantee->of_sessions) ||
                      (family == Family::kTransactions && subject.value().model == kRwRegister);
  const Params& params = options.params;
  const std::string what(guarantee.empty() ? subject.value().model : guarantee);
  if (params.initial && !params.initial->is_nil() && !begins) {
    return wrong_params("the check of " + what + " has no initial value; leave out init");
  }
  if (params.excerpt && !allows_excerpts(subject.value())) {
    return wrong_params("the check of " + what + " needs the whole history; leave out excerpt" +
                        (what == "counter" ? ", and give the first value as init" : ""));
  }
  if ((params.total || params.accounts || params.negative_allowed) && guarantee != "bank") {
    return wrong_params("total, accounts and negative describe a bank, and this is a check of " +
                        what);
  }
  if (params.available_ppm) return wrong_params("available-ppm needs --workload");
  if ((params.quiet_from || has_bounds_of_store(params)) && !needs_facts_of_run(subject.value()))
    return wrong_params("the check of " + what + " has no bounds on time; leave them out");
  return Done{};
}

Status check_names(const CheckOptions& options) {
  if (!options.workload.empty()) return check_workload_names(options);
  const auto problem = [](std::string_view option, std::string_view what, std::string_view name,
                          std::span<const std::string_view> known) {
    return Problem{Problem::Kind::kMalformed, std::string(option), 0,
                   unknown_name(what, name, known)};
  };
  if (!options.model.empty() && !uses_own_model(options) && !among(options.model, known_models())) {
    return problem("--model", "model", options.model, known_models());
  }
  if (!options.level.empty() && !among(options.level, known_levels())) {
    return problem("--level", "level", options.level, known_levels());
  }
  return Done{};
}

}  // namespace plumbline::checker
