#include "checker/formats/semantics.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>
#include <vector>

#include "checker/history/names.h"
#include "checker/history/text.h"

namespace plumbline::checker {
namespace {

constexpr std::array<std::string_view, 4> kWords = {"strict", "failed-erased",
                                                    "failed-cas-observed", "nil-read-unknown"};
constexpr std::array<std::string_view, 14> kParams = {
    "init",        "total",     "accounts",   "negative",     "independent-keys",
    "excerpt",     "durable",   "quiet-from", "catch-up",     "lease-bound",
    "cache-bound", "disturbed", "drift",      "available-ppm"};

// A parameter that is a number from 0 to `most`.
struct BoundedParam {
  std::string_view name;
  std::optional<std::int64_t> Params::*member;
  std::int64_t most;
};
constexpr std::int64_t kSpanMax = std::int64_t{1} << 60;  // So that sums of times do not overflow.
constexpr std::array kBoundedParams = {
    // The limit keeps a slip of the finger from filling the memory.
    BoundedParam{"accounts", &Params::accounts, 1'000'000},
    BoundedParam{"quiet-from", &Params::quiet_from, 4 * kSpanMax},
    BoundedParam{"catch-up", &Params::catch_up, kSpanMax},
    BoundedParam{"lease-bound", &Params::lease_bound, kSpanMax},
    BoundedParam{"cache-bound", &Params::cache_bound, kSpanMax},
    BoundedParam{"drift", &Params::drift, 999},
    BoundedParam{"available-ppm", &Params::available_ppm, 1'000'000}};

std::vector<std::string_view> words_of(std::string_view text, std::string_view between = ", \t") {
  std::vector<std::string_view> words;
  for (auto at = text.find_first_not_of(between); at != std::string_view::npos;) {
    const auto end = text.find_first_of(between, at);
    words.push_back(text.substr(at, end - at));
    at = text.find_first_not_of(between, end);
  }
  return words;
}

Problem malformed(std::string_view what, std::string reason) {
  return {Problem::Kind::kMalformed, std::string(what), 0, std::move(reason)};
}

Value initial_of(std::string_view text) {
  if (text == "nil" || text == "null" || text == "unlocked") return {};
  if (text == "true") return true;
  if (text == "false") return false;
  if (const auto number = whole_number<std::int64_t>(text)) return *number;
  const bool quoted = text.size() >= 2 && text.front() == '"' && text.back() == '"';
  return quoted ? text.substr(1, text.size() - 2) : text;
}

std::string wants(std::string_view name, std::string_view what, std::string_view value) {
  return std::string(name) + " takes " + std::string(what) + ", not '" +
         std::string(value.substr(0, 40)) + "'";
}

// What is wrong with one of the parameters, or nothing.
std::string set_param(Params& params, std::string_view name, std::string_view value, bool given) {
  if (name == "independent-keys" || name == "excerpt" || name == "durable") {
    if (name == "independent-keys") params.independent_keys = value != "no";
    if (name == "excerpt") params.excerpt = value != "no";
    if (name == "durable") params.durable = value != "no";
    return !given || value == "yes" || value == "no" ? "" : wants(name, "'yes' or 'no'", value);
  }
  if (!given) return std::string(name) + " needs a value: " + std::string(name) + "=...";
  if (name == "init") {
    params.initial = initial_of(value);
    return "";
  }
  if (name == "negative") {
    params.negative_allowed = value == "allowed";
    const bool known = value == "allowed" || value == "refused";
    return known ? "" : wants(name, "'allowed' or 'refused'", value);
  }
  if (name == "disturbed") {
    for (const std::string_view server : words_of(value, "+")) params.disturbed.emplace(server);
    return "";
  }
  const auto number = whole_number<std::int64_t>(value);
  if (!number) return wants(name, "an integer", value);
  if (name == "total") {
    params.total = *number;
    return "";
  }
  const BoundedParam& param = *std::ranges::find(kBoundedParams, name, &BoundedParam::name);
  params.*param.member = *number;
  const bool fits = *number >= 0 && *number <= param.most;
  return fits ? "" : wants(name, "a number from 0 to " + std::to_string(param.most), value);
}

}  // namespace

Result<Semantics> Semantics::parse(std::string_view text) {
  Semantics semantics;
  const auto words = words_of(text);
  for (const std::string_view word : words) {
    if (word == "strict") {
      if (words.size() > 1)
        return malformed("semantics", "'strict' cannot be combined with other words");
    } else if (word == "failed-cas-observed") {
      semantics.failed_cas_observed = true;
    } else if (word == "nil-read-unknown") {
      semantics.nil_read_unknown = true;
    } else if (word != "failed-erased") {
      return malformed("semantics", unknown_name("word", word, kWords));
    }
  }
  return semantics;
}

void Semantics::apply(Operation& op) const {
  if (failed_cas_observed && op.function == Function::kCas && op.outcome == Outcome::kFail) {
    op.outcome = Outcome::kOk;
    op.results = {false};
  }
  const bool reads = op.function == Function::kRead || op.function == Function::kGet;
  if (nil_read_unknown && reads && op.outcome == Outcome::kOk && op.results[0].is_nil()) {
    op.outcome = Outcome::kUnknown;
    op.results.clear();
  }
}

Result<Params> Params::parse(std::string_view text) {
  Params params;
  std::vector<std::string_view> seen;
  for (const std::string_view word : words_of(text)) {
    const auto equals = word.find('=');
    const bool given = equals != std::string_view::npos;
    const std::string_view name = word.substr(0, equals);
    if (std::find(kParams.begin(), kParams.end(), name) == kParams.end()) {
      return malformed("params", unknown_name("parameter", name, kParams));
    }
    if (std::find(seen.begin(), seen.end(), name) != seen.end()) {
      return malformed("params", std::string(name) + " occurs twice");
    }
    seen.push_back(name);
    const auto fault = set_param(params, name, given ? word.substr(equals + 1) : "", given);
    if (!fault.empty()) return malformed("params", fault);
  }
  return params;
}

std::string Params::text() const {
  std::string out;
  const auto add = [&](const std::string& word) { out += (out.empty() ? "" : ",") + word; };
  if (initial) {
    add("init=" +
        (initial->is_string() ? '"' + std::string(initial->text()) + '"' : to_text(*initial)));
  }
  if (total) add("total=" + std::to_string(*total));
  if (negative_allowed) add("negative=allowed");
  if (independent_keys) add(*independent_keys ? "independent-keys=yes" : "independent-keys=no");
  if (excerpt) add("excerpt");
  if (!durable) add("durable=no");
  for (const BoundedParam& param : kBoundedParams) {
    if (const auto number = this->*param.member)
      add(std::string(param.name) + "=" + std::to_string(*number));
  }
  for (const std::string& server : disturbed) {
    if (server == *disturbed.begin()) add("disturbed=");
    out += (server == *disturbed.begin() ? "" : "+") + server;
  }
  return out;
}

}  // namespace plumbline::checker
