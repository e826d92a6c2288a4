#include "checker/verdict/verdict_json.h"

#include <array>
#include <optional>
#include <utility>

#include "checker/history/line_json.h"
#include "checker/history/names.h"
#include "checker/history/value_json.h"

namespace plumbline::checker {
namespace {

constexpr std::int64_t kVersion = 1;
constexpr std::array<std::string_view, 3> kVerdicts = {"valid", "unknown", "invalid"};
constexpr std::array<std::string_view, 8> kResultMembers = {
    "plumbline_verdict", "verdict",  "model",  "operations", "keys",
    "reports",           "cautions", "options"};
constexpr std::array<std::string_view, 2> kCautionMembers = {"what", "count"};
constexpr std::array<std::string_view, 20> kReportMembers = {
    "verdict", "property", "key",    "topic",  "sentence",    "argument",       "witness",
    "from",    "to",       "steps",  "orders", "ruled_out",   "still_possible", "undecided",
    "cycle",   "cited",    "lemmas", "more",   "valid_order", "is_proof"};
constexpr std::array<std::string_view, 6> kEdgeMembers = {"from", "to",        "kind",
                                                          "why",  "from_step", "to_step"};
constexpr std::array<std::string_view, 3> kCitedMembers = {"operation", "step", "text"};
constexpr std::array<std::string_view, 3> kLemmaMembers = {"claim", "edges", "cited"};
constexpr std::array<std::string_view, 7> kValidOrderMembers = {
    "kind", "placed", "answered", "omitted", "start", "steps", "refused"};
constexpr std::array<std::string_view, 3> kValidOrderKinds = {"some", "longest", "by-revision"};
constexpr std::array<std::string_view, 4> kOrderMembers = {"order", "fails_at", "why",
                                                           "stands_for"};

Json lines_to_json(const std::vector<std::string>& lines) {
  Json list = Json::array();
  for (const std::string& line : lines) list.push_back(bytes_to_json(line));
  return list;
}

Json to_json(const OrderTried& tried) {
  Json json;
  json["order"] = tried.order;
  json["fails_at"] = tried.fails_at;
  json["why"] = bytes_to_json(tried.why);
  if (tried.stands_for != 1) json["stands_for"] = tried.stands_for;
  return json;
}

Json steps_to_json(const std::vector<ValidOrder::Step>& steps) {
  Json list = Json::array();
  for (const auto& step : steps)
    list.push_back(Json::array({step.operation, bytes_to_json(step.text)}));
  return list;
}

Json to_json(const ValidOrder& order) {
  Json json;
  json["kind"] = kValidOrderKinds[order.by_revision ? 2 : order.longest ? 1 : 0];
  json["placed"] = order.placed;
  json["answered"] = order.answered;
  json["omitted"] = order.omitted;
  json["start"] = bytes_to_json(order.start);
  json["steps"] = steps_to_json(order.steps);
  json["refused"] = steps_to_json(order.refused);
  return json;
}

Json to_json(const std::vector<CycleEdge>& edges) {
  Json list = Json::array();
  for (const CycleEdge& edge : edges) {
    list.push_back({{"from", edge.from},
                    {"to", edge.to},
                    {"kind", bytes_to_json(edge.kind)},
                    {"why", bytes_to_json(edge.why)}});
    if (edge.from_step) list.back()["from_step"] = *edge.from_step;
    if (edge.to_step) list.back()["to_step"] = *edge.to_step;
  }
  return list;
}

Json to_json(const std::vector<CitedStep>& cited) {
  Json list = Json::array();
  for (const CitedStep& step : cited) {
    list.push_back(
        {{"operation", step.operation}, {"step", step.step}, {"text", bytes_to_json(step.text)}});
  }
  return list;
}

void add_reasons(Json& json, const Report& report) {
  if (!report.cycle.empty()) json["cycle"] = to_json(report.cycle);
  if (!report.cited.empty()) json["cited"] = to_json(report.cited);
  for (const Lemma& lemma : report.lemmas) {
    json["lemmas"].push_back({{"claim", bytes_to_json(lemma.claim)},
                              {"edges", to_json(lemma.edges)},
                              {"cited", to_json(lemma.cited)}});
  }
  if (report.valid_order) json["valid_order"] = to_json(*report.valid_order);
  if (!report.argument.empty()) json["argument"] = lines_to_json(report.argument);
  for (const OrderTried& tried : report.orders) json["orders"].push_back(to_json(tried));
  if (!report.ruled_out.empty()) json["ruled_out"] = lines_to_json(report.ruled_out);
  if (!report.still_possible.empty()) {
    json["still_possible"] = lines_to_json(report.still_possible);
  }
}

Json to_json(const Report& report) {
  Json json;
  json["verdict"] = name_of(report.verdict);
  json["property"] = report.property;
  json["key"] = bytes_to_json(report.key);
  if (!report.topic.empty()) json["topic"] = bytes_to_json(report.topic);
  json["sentence"] = bytes_to_json(report.sentence);
  json["witness"] = report.witness;
  json["from"] = report.from;
  json["to"] = report.to;
  json["steps"] = report.steps;
  json["undecided"] = report.undecided;
  if (report.more > 0) json["more"] = report.more;
  if (report.is_proof) json["is_proof"] = true;
  add_reasons(json, report);
  return json;
}

Verdict read_verdict(LineJson& json) {
  const std::string name = json.bytes("verdict");
  for (std::size_t i = 0; i < kVerdicts.size(); ++i) {
    if (kVerdicts[i] == name) return static_cast<Verdict>(i);
  }
  json.blame(unknown_name("verdict", name, kVerdicts));
  return Verdict::kUnknown;
}

std::uint64_t read_count(LineJson& json, std::string_view name) {
  const std::int64_t count = json.integer(name);
  if (count < 0) json.blame("member '" + std::string(name) + "' must not be negative");
  return static_cast<std::uint64_t>(count);
}

std::vector<std::uint64_t> read_indices(LineJson& json, std::string_view name) {
  std::vector<std::uint64_t> indices;
  for (const Value& value : json.values(name)) {
    if (value.kind() != Value::Kind::kInt || value.number() < 0) {
      json.blame("member '" + std::string(name) + "' must be a list of indices");
      break;
    }
    indices.push_back(static_cast<std::uint64_t>(value.number()));
  }
  return indices;
}

std::vector<std::string> read_lines_if_any(LineJson& json, std::string_view name) {
  std::vector<std::string> lines;
  for (const Value& value : json.values_if_any(name)) {
    if (!value.is_string()) {
      json.blame("member '" + std::string(name) + "' must be a list of strings");
      break;
    }
    lines.emplace_back(value.text());
  }
  return lines;
}

OrderTried read_order(LineJson& json) {
  json.expect_only(kOrderMembers);
  OrderTried tried;
  tried.order = read_indices(json, "order");
  tried.fails_at = read_count(json, "fails_at");
  tried.why = json.bytes("why");
  if (json.has("stands_for")) tried.stands_for = read_count(json, "stands_for");
  const bool inside = tried.fails_at < tried.order.size();
  if (json.fault().empty() && !inside) json.blame("member 'fails_at' lies outside the order");
  return tried;
}

std::vector<OrderTried> read_orders_if_any(LineJson& json) {
  std::vector<OrderTried> orders;
  if (!json.has("orders")) return orders;
  for (LineJson& item : json.objects("orders")) {
    orders.push_back(read_order(item));
    if (item.fault().empty()) continue;
    json.blame("order " + std::to_string(orders.size() - 1) + ": " + item.fault());
    break;
  }
  return orders;
}

// The items of an optional list of objects with these members.
template <typename Read>
auto read_objects(LineJson& json, std::string_view name, std::span<const std::string_view> members,
                  Read read) {
  std::vector<decltype(read(json))> items;
  if (!json.has(name)) return items;
  for (LineJson& item : json.objects(name)) {
    item.expect_only(members);
    items.push_back(read(item));
    if (!item.fault().empty()) json.blame(std::string(name) + ": " + item.fault());
  }
  return items;
}

CycleEdge read_edge(LineJson& json) {
  CycleEdge edge{read_count(json, "from"), read_count(json, "to"), json.bytes("kind"),
                 json.bytes("why")};
  if (json.has("from_step")) edge.from_step = read_count(json, "from_step");
  if (json.has("to_step")) edge.to_step = read_count(json, "to_step");
  return edge;
}

CitedStep read_cited(LineJson& json) {
  return {read_count(json, "operation"), read_count(json, "step"), json.bytes("text")};
}

Lemma read_lemma(LineJson& json) {
  return {json.bytes("claim"), read_objects(json, "edges", kEdgeMembers, read_edge),
          read_objects(json, "cited", kCitedMembers, read_cited)};
}

std::vector<ValidOrder::Step> read_steps(LineJson& json, std::string_view name) {
  std::vector<ValidOrder::Step> steps;
  for (const Value& step : json.values(name)) {
    if (!step.is_list() || step.list().size() != 2 || !step.list()[0].is_int() ||
        step.list()[0].number() < 0 || !step.list()[1].is_string()) {
      json.blame("member '" + std::string(name) + "' must be a list of [index, text]");
      break;
    }
    steps.push_back(
        {static_cast<std::uint64_t>(step.list()[0].number()), std::string(step.list()[1].text())});
  }
  return steps;
}

ValidOrder read_valid_order(LineJson& report) {
  LineJson json = report.object("valid_order");
  json.expect_only(kValidOrderMembers);
  ValidOrder order;
  const std::string kind = json.bytes("kind");
  order.longest = kind == kValidOrderKinds[1];
  order.by_revision = kind == kValidOrderKinds[2];
  if (!order.longest && !order.by_revision && kind != kValidOrderKinds[0]) {
    json.blame(unknown_name("kind", kind, kValidOrderKinds));
  }
  order.placed = read_count(json, "placed");
  order.answered = read_count(json, "answered");
  order.omitted = read_count(json, "omitted");
  order.start = json.bytes("start");
  order.steps = read_steps(json, "steps");
  order.refused = read_steps(json, "refused");
  if (!json.fault().empty()) report.blame("valid_order: " + json.fault());
  return order;
}

void read_reasons(LineJson& json, Report& report) {
  report.cycle = read_objects(json, "cycle", kEdgeMembers, read_edge);
  report.cited = read_objects(json, "cited", kCitedMembers, read_cited);
  report.lemmas = read_objects(json, "lemmas", kLemmaMembers, read_lemma);
  if (json.has("valid_order")) report.valid_order = read_valid_order(json);
  report.topic = json.bytes_if_any("topic");
  report.argument = read_lines_if_any(json, "argument");
  report.orders = read_orders_if_any(json);
  report.ruled_out = read_lines_if_any(json, "ruled_out");
  report.still_possible = read_lines_if_any(json, "still_possible");
}

Report read_report(LineJson& json) {
  json.expect_only(kReportMembers);
  Report report;
  report.verdict = read_verdict(json);
  report.property = json.bytes("property");
  report.key = json.bytes("key");
  report.sentence = json.bytes("sentence");
  report.witness = read_indices(json, "witness");
  report.from = json.integer("from");
  report.to = json.integer("to");
  report.steps = read_count(json, "steps");
  report.undecided = read_indices(json, "undecided");
  if (json.has("more")) report.more = read_count(json, "more");
  report.is_proof = json.truth_if_any("is_proof");
  read_reasons(json, report);
  return report;
}

void read_cautions(LineJson& json, CheckResult& result) {
  for (LineJson& caution : json.objects("cautions")) {
    caution.expect_only(kCautionMembers);
    result.cautions[caution.bytes("what")] = read_count(caution, "count");
    if (!caution.fault().empty()) json.blame("cautions: " + caution.fault());
  }
}

}  // namespace

std::string to_json(const CheckResult& result) {
  Json json;
  json["plumbline_verdict"] = kVersion;
  json["verdict"] = name_of(result.verdict);
  json["model"] = result.model;
  json["operations"] = result.operations;
  json["keys"] = result.keys;
  json["reports"] = Json::array();
  for (const Report& report : result.reports) json["reports"].push_back(to_json(report));
  for (const auto& [what, count] : result.cautions)
    json["cautions"].push_back({{"what", bytes_to_json(what)}, {"count", count}});
  if (!result.options.empty()) json["options"] = lines_to_json(result.options);
  return json.dump(1) + "\n";
}

Result<CheckResult> check_result_from_json(std::string_view text, const std::string& file) {
  const auto malformed = [&](std::string reason) {
    return Problem{Problem::Kind::kMalformed, file, 0, std::move(reason)};
  };
  LineJson json{std::string(text)};
  json.expect_only(kResultMembers);
  const std::int64_t version = json.integer("plumbline_verdict");
  if (version != kVersion) json.blame("the version of the format is not known");
  CheckResult result;
  result.verdict = read_verdict(json);
  result.model = json.bytes("model");
  result.operations = read_count(json, "operations");
  result.keys = read_count(json, "keys");
  if (json.has("cautions")) read_cautions(json, result);
  result.options = read_lines_if_any(json, "options");
  std::vector<LineJson> reports = json.objects("reports");
  if (!json.fault().empty()) return malformed(json.fault());
  for (std::size_t i = 0; i < reports.size(); ++i) {
    result.reports.push_back(read_report(reports[i]));
    if (reports[i].fault().empty()) continue;
    return malformed("report " + std::to_string(i) + ": " + reports[i].fault());
  }
  return result;
}

}  // namespace plumbline::checker
