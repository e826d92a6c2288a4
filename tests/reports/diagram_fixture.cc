#include "tests/reports/diagram_fixture.h"

#include <functional>

namespace plumbline::reports::testing {

ScriptedRun::ScriptedRun() {
  run.trace.nodes = {{1, "n1"}, {2, "n2"}, {3, "n3"}, {kClient, "c1"}};
  for (const auto& [node, name] : run.trace.nodes) at(0, node).record("node.start", "starts");
}

std::uint64_t ScriptedRun::id_of(const std::string& word) {
  const std::uint64_t id = std::hash<std::string>()(word);
  run.trace.names[id] = word;
  return id;
}

ScriptedRun& ScriptedRun::at(std::int64_t us, std::uint32_t node, std::uint64_t scheduled_by) {
  run.trace.events.push_back({run.trace.events.size(), scheduled_by, us * 1'000, node});
  return *this;
}

ScriptedRun& ScriptedRun::record(const std::string& kind, const std::string& text) {
  const TraceEvent& now = run.trace.events.back();
  const std::uint64_t id = id_of(kind + text);
  run.trace.kinds[id] = {kind, text};
  run.trace.records.push_back({now.time_ns, now.event, id, now.node, 1});
  return *this;
}

ScriptedRun::Sent ScriptedRun::write(std::uint32_t to) const {
  return {run.trace.events.back(), run.trace.records.size(), to};
}

ScriptedRun::Sent ScriptedRun::send(std::uint32_t to, const std::string& label) {
  record("net.send", "sends {b:name} to n{a}");
  run.trace.records.back().numbers = {to, id_of(label), 1, 7};
  Sent sent = write(to);
  sent.label = id_of(label);
  return sent;
}

ScriptedRun& ScriptedRun::receive(std::int64_t us, const Sent& sent) {
  at(us, sent.to, sent.event.event);
  run.trace.arrivals.push_back({run.trace.records.size(), sent.event.node, sent.after});
  if (sent.label == 0) {
    record("stream.chunk", "{c} bytes arrive");
  } else {
    record("net.deliver", "receives {b:name} from n{a}");
  }
  run.trace.records.back().numbers = {sent.event.node, sent.label, 18, 18};
  return *this;
}

ScriptedRun& ScriptedRun::lose(std::uint32_t to, const std::string& label, std::uint32_t fault) {
  send(to, label);
  const auto numbers = run.trace.records.back().numbers;
  record("net.lost", "{b:name} to n{a} is lost");
  run.trace.records.back().numbers = numbers;
  return mishap(TraceMishap::Type::kLost, fault);
}

ScriptedRun& ScriptedRun::text(TraceText::Type type, const std::string& text) {
  const TraceEvent& now = run.trace.events.back();
  run.trace.texts.push_back(
      {type, run.trace.records.size(), now.time_ns, now.event, now.node, text});
  return *this;
}

ScriptedRun& ScriptedRun::mishap(TraceMishap::Type type, std::uint32_t fault) {
  run.trace.mishaps.push_back({type, run.trace.records.size() - 1, fault});
  return *this;
}

ScriptedRun& ScriptedRun::step(const std::string& text) {
  const TraceEvent& now = run.trace.events.back();
  if (!run.why) run.why = Why();
  run.why->story.push_back({now.time_ns, now.event, now.node, text});
  return *this;
}

RunFiles late_message_run(const std::string& word, int rounds) {
  using enum TraceText::Type;
  ScriptedRun script;
  script.at(1'000, 1).text(kStatus, "leader, term 1");
  script.at(2'000, 2).text(kStatus, "follower, term 1");
  script.at(3'000, 3).text(kStatus, "follower, term 1").text(kState, "snapshot at entry 8");
  script.at(100'000, 2).record("node.kill", "is killed");
  script.at(150'000, 1).lose(2, "probe", 1);
  script.at(200'000, 2).record("node.start", "starts");
  script.receive(540'000, script.at(539'000, ScriptedRun::kClient).write(1));
  const auto late = script.step("n1 sends " + word).send(3, word);
  script.receive(541'000, script.send(2, word));
  script.at(541'400, 2).record("disk.sync", "syncs log");
  script.receive(542'000, script.send(1, "done"));
  script.receive(543'000, script.write(ScriptedRun::kClient));
  for (int round = 0; round < rounds; ++round) {
    const std::int64_t us = 1'000'000 + 900'000 / rounds * round;
    const auto to_n2 = script.at(us, 1).send(2, "tick");
    const auto to_n3 = script.send(3, "tick");
    const auto from_n2 = script.receive(us + 10, to_n2).send(1, "tock");
    const auto from_n3 = script.receive(us + 12, to_n3).send(1, "tock");
    script.receive(us + 20, from_n2).receive(us + 22, from_n3);
  }
  script.receive(1'940'000, late).mishap(TraceMishap::Type::kDelayed, 4).step("n3 receives it");
  script.text(kLog, "truncating for " + word).text(kState, "log ends with " + word);
  script.at(2'000'000, 2).text(kStatus, "awaits " + word);
  script.at(2'620'000, 3).record("own.applied", "applies entry 10").step("n3 applies entry 10");

  RunFiles& run = script.run;
  run.verdict = SeedVerdict::kViolation;
  run.property = "same entries";
  run.sentence = "n3 applies another entry 10 than n1";
  run.at_ns = 2'620'000'000;
  run.at_event = run.trace.events.back().event;
  run.faults = {{"1", "kill", "process", "n2", "", 100'000'000, 200'000'000},
                {"4", "delay", "network", "n3", "", 400'000'000, 800'000'000}};
  checker::Operation& put = run.history.operations.emplace_back();
  put.process = 1;
  put.function = checker::Function::kPut;
  put.key = word;
  put.arguments = {7};
  put.outcome = checker::Outcome::kOk;
  put.invoked_at = 539'000'000;
  put.returned_at = 543'000'000;
  return run;
}

}  // namespace plumbline::reports::testing
