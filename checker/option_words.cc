#include "checker/option_words.h"

#include "checker/subject.h"

namespace plumbline::checker {
namespace {

Params params_with_facts(const CheckOptions& options) {
  Params params = options.params;
  const MvccOptions& mvcc = options.mvcc;
  if (mvcc.quiet_from != kNever) params.quiet_from = mvcc.quiet_from;
  if (mvcc.catch_up_ns != 0) params.catch_up = mvcc.catch_up_ns;
  if (mvcc.lease_bound_ns >= 0) params.lease_bound = mvcc.lease_bound_ns;
  if (mvcc.drift_thousandths != 0) params.drift = mvcc.drift_thousandths;
  params.disturbed = mvcc.disturbed;
  if (options.caches.staleness_bound_ns >= 0)
    params.cache_bound = options.caches.staleness_bound_ns;
  return params;
}

}  // namespace

CheckOptions with_facts_of_run(CheckOptions options) {
  const Params& params = options.params;
  MvccOptions& mvcc = options.mvcc;
  mvcc.quiet_from = params.quiet_from.value_or(mvcc.quiet_from);
  mvcc.catch_up_ns = params.catch_up.value_or(mvcc.catch_up_ns);
  mvcc.lease_bound_ns = params.lease_bound.value_or(mvcc.lease_bound_ns);
  mvcc.drift_thousandths = params.drift.value_or(mvcc.drift_thousandths);
  mvcc.disturbed.insert(params.disturbed.begin(), params.disturbed.end());
  if (!params.cache_bound) return options;
  options.caches.staleness_bound_ns = *params.cache_bound;
  if (params.quiet_from)
    options.caches.quiet_from = options.caches.connected_from = *params.quiet_from;
  return options;
}

std::vector<std::string> words_of_options(const History& history, const CheckOptions& options) {
  std::string level = options.level;
  Params params = options.params;
  if (const Result<Subject> subject = subject_of(history, options);
      subject && options.workload.empty()) {
    if (needs_facts_of_run(subject.value())) params = params_with_facts(options);
    // The file of a witness does not show that the default was another level.
    if (history.meta.completions_only && subject.value().family != Subject::Family::kGuarantee)
      level = subject.value().level;
  }
  std::vector<std::string> words;
  const auto add = [&](const char* option, const std::string& value) {
    if (!value.empty()) words.insert(words.end(), {option, value});
  };
  add("--workload", options.workload);
  add("--model", options.model);
  add("--level", level);
  add("--params", params.text());
  add("--budget", options.step_budget == 0 ? "" : std::to_string(options.step_budget));
  return words;
}

}  // namespace plumbline::checker
