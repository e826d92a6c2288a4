#include <algorithm>

#include "reports/json_fields.h"
#include "reports/run/why.h"

namespace plumbline::reports {
namespace {

constexpr std::uint64_t kWhyFormat = 1;
constexpr std::uint64_t kTimeUsMax = 1'000'000'000'000;

Json share_json(const Share& share) {
  return {{"failed", share.part},
          {"futures", share.whole},
          {"low", share.low()},
          {"high", share.high()}};
}

Json point_json(const Why::Point& point) {
  Json json = share_json(point.failed);
  json["at_us"] = point.at_us;
  return json;
}

Json curve_json(const Why::Curve& curve) {
  Json json = Json::array();
  for (const Why::Point& point : curve) json.push_back(point_json(point));
  return json;
}

Json story_json(const std::vector<Why::Step>& story) {
  Json json = Json::array();
  for (const Why::Step& step : story) {
    json.push_back({{"at_ns", step.at_ns},
                    {"event", step.event},
                    {"node", step.node},
                    {"text", step.text},
                    {"other_events", step.other_events},
                    {"deed", step.deed},
                    {"details", step.details},
                    {"decisive", step.is_decisive},
                    {"routine", step.is_routine}});
  }
  return json;
}

std::vector<std::uint64_t> events_in(const Json& json) {
  std::vector<std::uint64_t> events;
  for (const Json& event : json) {
    if (event.is_number_unsigned()) events.push_back(event.get<std::uint64_t>());
  }
  return events;
}

Why::Step step_in(const Json& json) {
  return {static_cast<std::int64_t>(std::min(count_in(json, "at_ns"), kTimeUsMax * 1'000)),
          count_in(json, "event"),
          static_cast<std::uint32_t>(count_in(json, "node")),
          text_in(json, "text"),
          events_in(member(json, "other_events")),
          text_in(json, "deed"),
          texts_in(member(json, "details")),
          member(json, "decisive") == true,
          member(json, "routine") == true};
}

Share share_in(const Json& json) { return {count_in(json, "failed"), count_in(json, "futures")}; }

std::int64_t time_in(const Json& json) {
  return static_cast<std::int64_t>(std::min(count_in(json, "at_us"), kTimeUsMax));
}

Why::Point point_in(const Json& json) { return {time_in(json), share_in(json)}; }

Why::Curve curve_in(const Json& json) {
  Why::Curve curve;
  for (const Json& point : json) curve.push_back(point_in(point));
  return curve;
}

Why::Rise rise_in(const Json& json) {
  return {.with_new_faults = text_in(json, "curve") == "new_faults",
          .from = point_in(member(json, "from")),
          .to = point_in(member(json, "to")),
          .events = texts_in(member(json, "events")),
          .events_left_out = count_in(json, "events_left_out")};
}

}  // namespace

std::string why_json(const Why& why) {
  Json json = {{"format", kWhyFormat},
               {"verdict", why.verdict},
               {"property", why.property},
               {"trace_hash", why.trace_hash},
               {"story", story_json(why.story)},
               {"planned_faults", curve_json(why.planned_faults)},
               {"new_faults", curve_json(why.new_faults)},
               {"steepest_rise", nullptr},
               {"faults", Json::array()}};
  if (why.rise) {
    json["steepest_rise"] = {{"curve", why.rise->with_new_faults ? "new_faults" : "planned_faults"},
                             {"from", point_json(why.rise->from)},
                             {"to", point_json(why.rise->to)},
                             {"events", why.rise->events},
                             {"events_left_out", why.rise->events_left_out}};
  }
  for (const Why::Fault& fault : why.faults) {
    json["faults"].push_back({{"id", fault.id},
                              {"kind", fault.kind},
                              {"at_us", fault.at_us},
                              {"run_fails_without", fault.run_fails_without},
                              {"with", share_json(fault.with)},
                              {"without", share_json(fault.without)}});
  }
  if (why.is_preliminary) json["preliminary"] = true;
  if (!why.plant_ran_at_us.empty()) json["plant_ran_at_us"] = why.plant_ran_at_us;
  if (!why.plant_ran_in.empty()) json["plant_ran_in"] = why.plant_ran_in;
  return dumped(json, 1) + "\n";
}

std::optional<Why> parse_why(const std::string& text) {
  const Json json = parsed(text);
  if (count_in(json, "format") != kWhyFormat) return std::nullopt;
  Why why{.verdict = text_in(json, "verdict"),
          .property = text_in(json, "property"),
          .trace_hash = text_in(json, "trace_hash"),
          .planned_faults = curve_in(member(json, "planned_faults")),
          .new_faults = curve_in(member(json, "new_faults"))};
  if (const Json& rise = member(json, "steepest_rise"); rise.is_object()) why.rise = rise_in(rise);
  for (const Json& fault : member(json, "faults")) {
    why.faults.push_back({.id = count_in(fault, "id"),
                          .kind = text_in(fault, "kind"),
                          .at_us = time_in(fault),
                          .run_fails_without = member(fault, "run_fails_without") == true,
                          .with = share_in(member(fault, "with")),
                          .without = share_in(member(fault, "without"))});
  }
  for (const Json& time : member(json, "plant_ran_at_us")) {
    if (time.is_number_integer()) why.plant_ran_at_us.push_back(time.get<std::int64_t>());
  }
  why.plant_ran_in = events_in(member(json, "plant_ran_in"));
  for (const Json& step : member(json, "story")) why.story.push_back(step_in(step));
  why.is_preliminary = member(json, "preliminary") == true;
  return why;
}

}  // namespace plumbline::reports
