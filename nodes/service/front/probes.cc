#include "nodes/service/front/probes.h"

#include "network/http1/path.h"
#include "nodes/base/quote_json.h"

namespace plumbline::service {
namespace {

constexpr const char* kFailed = " failed: ";

Probes::Choice checks_of(Probe probe) {
  return [probe](const Check& check) { return check.probe <= probe && !check.is_apart; };
}

}  // namespace

Problem problem_because(Why why, const std::string& text) {
  because(why, kFailed + text);
  because(why, quote_json(text));
  return text;
}

bool query_has(const http1::Request& request, std::string_view name,
               std::optional<std::string_view> value) {
  for (const auto& given : http1::parse_query(request.query).value_or(http1::Headers())) {
    if (given.first == name && (!value || given.second == *value)) return true;
  }
  return false;
}

void Probes::add_routes(http1::Server& http) const {
  const auto add_route = [&](const std::string& path, const Choice& is_chosen) {
    http.add("GET", path, [this, is_chosen](Yield& yield, const http1::Request& request) {
      return list(yield, request, is_chosen);
    });
  };
  for (const Probe probe : {Probe::kLive, Probe::kReady}) {
    const std::string path = probe == Probe::kLive ? "/livez" : "/readyz";
    add_route(path, checks_of(probe));
    for (const Check& one : checks_) {
      if (one.probe > probe) continue;
      add_route(path + "/" + one.name,
                [name = one.name](const Check& check) { return check.name == name; });
    }
  }
  http.add("GET", "/health", std::bind_front(&Probes::answer_health, this));
}

Problem Probes::find_problem(Yield& yield, const Choice& is_chosen) const {
  for (const Check& check : checks_) {
    if (!is_chosen(check)) continue;
    if (Problem problem = check.run(yield)) return problem;
  }
  return std::nullopt;
}

Problem Probes::find_problem(Yield& yield, Probe probe) const {
  return find_problem(yield, checks_of(probe));
}

http1::Response Probes::list(Yield& yield, const http1::Request& request,
                             const Choice& is_chosen) const {
  std::string lines;
  bool has_failed = false;
  for (const Check& check : checks_) {
    const bool is_included = check.is_apart && query_has(request, "include", check.name);
    if (!(is_chosen(check) || is_included) || query_has(request, "exclude", check.name)) continue;
    if (const Problem problem = check.run(yield)) {
      has_failed = true;
      lines += "[-]" + check.name + kFailed + *problem + "\n";
    } else if (!check.is_quiet) {
      lines += "[+]" + check.name + " ok\n";
    }
  }
  if (has_failed) return {.status = 503, .body = lines};
  return {.body = (query_has(request, "verbose") ? lines : "") + "ok\n"};
}

http1::Response Probes::answer_health(Yield& yield, const http1::Request& request) const {
  const Problem problem = find_problem(
      yield, [&](const Check& check) { return !query_has(request, "exclude", check.name); });
  if (!problem) return {.content_type = "application/json", .body = R"({"health":"true"})"};
  return {.status = 503,
          .content_type = "application/json",
          .body = R"({"health":"false","reason":)" + quote_json(*problem) + "}"};
}

}  // namespace plumbline::service
