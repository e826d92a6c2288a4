// The sentence, the name and the figure of a finding agree, on random invalid histories.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdio>
#include <map>
#include <string>
#include <vector>

#include "checker/history/store_text.h"
#include "checker/history/text.h"
#include "checker/txn/txn.h"
#include "checker/verdict/verdict_json.h"
#include "tests/checker/support/cases.h"
#include "tests/checker/support/random_cases.h"
#include "tests/checker/support/random_txns.h"
#include "tests/checker/txn/entangled_pairs.h"
#include "tests/checker/txn/notation.h"
#include "tests/reports/figures/drawn.h"

namespace plumbline::reports {
namespace {

using checker::CitedStep;
using checker::CycleEdge;
using checker::History;
using checker::Lemma;
using checker::Operation;
using checker::Report;
using checker::Value;
using testing::Drawn;
using testing::without_blanks;

using Tally = std::map<std::string, int>;

// A sentence names an operation as "#12", or as "write(x, 2) by c1".
void expect_named_operations(const History& history, const Report& finding, const Drawn& drawn,
                             Tally& tally) {
  const std::string& sentence = finding.sentence;
  for (std::size_t at = 0; (at = sentence.find('#', at)) != std::string::npos; ++tally["named"])
    EXPECT_THAT(drawn.operations, ::testing::Contains(std::stoull(sentence.substr(++at))));
  for (const Operation& op : history.operations) {
    const std::string name = checker::client_text(op);
    const std::size_t at = sentence.find(name);
    if (at == std::string::npos || std::isdigit(sentence[at + name.size()]) != 0) continue;
    ++tally["named"];
    EXPECT_TRUE(std::ranges::any_of(drawn.operations, [&](std::uint64_t i) {
      return checker::client_text(history.operations[i]) == name;
    })) << name;
  }
}

struct StepView {
  bool reads = false;
  Value key;
  Value value;

  StepView(const History& history, std::uint64_t operation, std::uint64_t step) {
    const Operation& op = history.operations[operation];
    const Value::List& parts = (op.results.empty() ? op.arguments : op.results)[step].list();
    reads = parts[0].text() == "r";
    key = parts[1];
    value = parts[2];
  }
  bool shows(const Value& written) const {
    return reads &&
           (value.is_list() ? std::ranges::contains(value.list(), written) : value == written);
  }
};

// By the history alone: an edge is what its kind says, and the order of versions has a reason.
void expect_true_edge(const History& history, const Value& initial, const Report& finding,
                      const Lemma& part, const CycleEdge& edge) {
  SCOPED_TRACE(edge.why);
  const Operation& first = history.operations[edge.from];
  const Operation& second = history.operations[edge.to];
  if (edge.kind == "real time" || edge.kind == "session") {
    EXPECT_LE(first.returned_at, second.invoked_at);
    EXPECT_TRUE(edge.kind == "real time" || first.process == second.process);
    return;
  }
  ASSERT_TRUE(edge.from_step && edge.to_step);
  const StepView from(history, edge.from, edge.from_step.value_or(0));
  const StepView to(history, edge.to, edge.to_step.value_or(0));
  EXPECT_EQ(from.key, to.key);
  EXPECT_EQ(std::string() + (from.reads ? 'r' : 'w') + (to.reads ? 'r' : 'w'), edge.kind);
  if (to.reads) {
    EXPECT_TRUE(to.shows(from.value));
    return;
  }
  EXPECT_FALSE(from.shows(to.value));
  if (from.reads && (from.value.is_list() || from.value == initial)) return;
  const bool is_read = std::ranges::any_of(part.cited, [&](const CitedStep& step) {
    const StepView read(history, step.operation, step.step);
    return read.key == from.key && read.shows(from.value) &&
           (read.value.is_list() || step.operation == edge.to);
  });
  const std::string claim = "key " + checker::unquoted_text(from.key) + " had " +
                            to_text(from.value) + " before " + to_text(to.value);
  const bool is_inferred = std::ranges::any_of(
      finding.lemmas, [&](const Lemma& lemma) { return lemma.claim.contains(claim); });
  EXPECT_TRUE(is_read || is_inferred || first.revision || second.revision) << claim;
}

// Adya's definitions. Time counts wherever the proof uses it.
std::string name_by_edges(const std::vector<Lemma>& parts) {
  std::string kinds;
  for (const CycleEdge& edge : parts[0].edges) kinds += edge.kind == "rw" ? 'a' : '-';
  const auto anti = std::ranges::count(kinds, 'a');
  const bool reads = std::ranges::contains(parts[0].edges, "wr", &CycleEdge::kind);
  std::string name = reads ? "G1c" : "G0";
  if (anti > 0) name = anti == 1 ? "G-single" : "G-nonadjacent";
  if (anti > 1 && (kinds + kinds).contains("aa")) name = "G2-item";
  const auto has = [&](std::string_view kind) {
    return std::ranges::any_of(parts, [&](const Lemma& part) {
      return std::ranges::contains(part.edges, kind, &CycleEdge::kind);
    });
  };
  return name + (has("real time") ? "-realtime" : has("session") ? "-process" : "");
}

void expect_fitting_name(const Report& finding, const std::vector<Lemma>& parts) {
  const std::vector<CycleEdge>& cycle = parts[0].edges;
  for (std::size_t i = 0; i < cycle.size(); ++i)
    EXPECT_EQ(cycle[i].to, cycle[(i + 1) % cycle.size()].from);
  if (finding.topic != "fractured-read" && finding.topic != "G-monotonic") {
    EXPECT_EQ(finding.topic, name_by_edges(parts));
    return;
  }
  ASSERT_EQ(cycle.size(), 2U);
  EXPECT_EQ(cycle[0].kind + cycle[1].kind, "wrrw");
  EXPECT_TRUE(finding.topic == "fractured-read" || cycle[0].to_step < cycle[1].from_step);
}

void expect_drawn_proof(const checker::RandomCase& one, const Report& finding, const Drawn& drawn,
                        Tally& tally) {
  std::vector<Lemma> parts = finding.lemmas;
  if (!finding.cited.empty()) parts.insert(parts.begin(), {"", finding.cycle, finding.cited});
  ASSERT_FALSE(parts.empty());
  ++tally[finding.topic];
  if (!finding.lemmas.empty()) ++tally[finding.cited.empty() ? "by cases" : "with inferred orders"];
  if (!parts[0].edges.empty()) expect_fitting_name(finding, parts);
  const bool is_whole = !drawn.page.contains("The text below has") && !drawn.words.contains("…");
  for (const Lemma& part : parts) {
    for (const CycleEdge& edge : part.edges) {
      expect_true_edge(one.history, one.options.params.initial.value_or(Value()), finding, part,
                       edge);
      EXPECT_TRUE(!is_whole || drawn.words.contains(without_blanks(edge.kind + edge.why)))
          << edge.why;
    }
    for (const CitedStep& step : part.cited) {
      const std::string text = "#" + std::to_string(step.operation) + " " + step.text;
      const auto begins = [&](const std::string& line) { return text.starts_with(line); };
      EXPECT_TRUE(!is_whole || std::ranges::any_of(drawn.marked, begins)) << text;
    }
  }
}

void expect_agreement(const checker::RandomCase& one, Tally& tally) {
  constexpr int kFindingsMax = 4;
  const checker::CheckResult result = checker::check_history(one.history, one.options);
  if (result.verdict != checker::Verdict::kInvalid) return;
  ++tally["invalid"];
  EXPECT_TRUE(checker::check_result_from_json(to_json(result), "").value() == result);
  int findings = 0;
  for (const Report& finding : result.reports) {
    if (finding.verdict != checker::Verdict::kInvalid || finding.witness.empty()) continue;
    if (++findings > kFindingsMax) break;
    SCOPED_TRACE(finding.topic + ": " + finding.sentence);
    const Drawn drawn(one.history, finding);
    expect_named_operations(one.history, finding, drawn, tally);
    if (std::ranges::contains(checker::checked_txn_levels(), finding.property))
      expect_drawn_proof(one, finding, drawn, tally);
  }
}

void print(const Tally& tally) {
  for (const auto& [name, count] : tally) std::printf("%d %s; ", count, name.c_str());
  std::printf("\n");
}

TEST(Figures, HaveEachOperationThatTheSentenceNames) {
  Tally tally;
  for (const auto& [name, make] : checker::case_makers()) {
    const int before = tally["invalid"];
    for (int seed = 0; seed < checker::scaled(checker::cases(30)) && !HasFailure(); ++seed) {
      SCOPED_TRACE(name + ", seed " + std::to_string(seed));
      checker::Dice dice(seed);
      expect_agreement(make(dice, true), tally);
    }
    EXPECT_TRUE(checker::kFewCases || HasFailure() || tally["invalid"] > before) << name;
  }
  print(tally);
}

// Each read returns any write of another transaction, so that the steps themselves show little.
History reads_of_any_version(checker::Dice& dice) {
  const std::int64_t count = 3 + dice.below(6);
  const std::int64_t keys = 2 + dice.below(4);
  const std::int64_t overlap = dice.percent(50) ? 100 : dice.below(6);
  std::vector<std::string> uses(count);
  for (std::string& use : uses) {
    for (std::int64_t key = 0; key < keys; ++key) use += "rw--"[dice.below(4)];
  }
  std::vector<std::string> rows;
  for (std::int64_t i = 0; i < count; ++i) {
    std::string row = "c" + std::to_string(i % (overlap / 2 + 1)) + " " + std::to_string(2 * i) +
                      "-" + std::to_string(2 * i + overlap);
    for (std::int64_t key = 0; key < keys; ++key) {
      const std::string name(1, static_cast<char>('s' + key));
      std::string seen = "nil";
      for (std::int64_t j = 0, writers = 0; j < count; ++j) {
        if (uses[j][key] == 'w' && (j < i || overlap == 100) && dice.below(++writers) == 0)
          seen = std::to_string(j + 1);
      }
      if (uses[i][key] == 'r') row += " r" + name + "=" + seen;
      if (uses[i][key] == 'w') row += " w" + name + std::to_string(i + 1);
    }
    rows.push_back(row + " rz=nil");
  }
  return checker::txns(rows);
}

History short_lies(checker::Dice& dice) {
  const bool registers = dice.percent(60);
  const History history = random_txns({.registers = registers,
                                       .blind = registers && dice.percent(70),
                                       .revisions = registers && dice.percent(15),
                                       .transactions = 3 + static_cast<int>(dice.below(8)),
                                       .keys = 2 + static_cast<int>(dice.below(3)),
                                       .lie_percent = 30},
                                      dice);
  return dice.percent(30) ? with_other_read(history, dice) : history;
}

TEST(Figures, HaveTrueEdgesThatFitTheNameAtEachLevel) {
  Tally tally;
  for (const std::string_view level : checker::checked_txn_levels()) {
    for (int seed = 0; seed < checker::scaled(checker::cases(150)) && !HasFailure(); ++seed) {
      checker::Dice dice(seed);
      const auto make = seed % 2 == 0 ? short_lies : reads_of_any_version;
      const History history = seed % 15 == 0 ? entangled_pairs(dice) : make(dice);
      SCOPED_TRACE(std::string(level) + ", seed " + std::to_string(seed) + "\n" + shown(history));
      expect_agreement({history, {.level = std::string(level)}}, tally);
    }
  }
  print(tally);
  for (const char* kind :
       {"with inferred orders", "by cases", "G-single", "G-single-realtime", "G2-item",
        "G-nonadjacent", "fractured-read", "G-monotonic", "G1c", "G1a"}) {
    EXPECT_TRUE(checker::kFewCases || tally[kind] > 0) << kind;
  }
}

}  // namespace
}  // namespace plumbline::reports
