#pragma once

#include <functional>
#include <span>
#include <string>
#include <vector>

#include "checker/history/contrast.h"
#include "checker/txn/findings.h"
#include "checker/txn/grounds.h"
#include "checker/txn/versions.h"
#include "checker/verdict/verdict.h"

namespace plumbline::checker::txn {

struct Refutation;

// Puts findings in words, and cites the steps that the words are about. All transactions of a
// sentence are named by their index in the history (#12); in an argument, by T1, T2 ..., each said
// first.
class Explainer {
 public:
  // `orders`: the inferred orders of versions on which cycles may rely.
  Explainer(const History& history, const Compiled& compiled, const Versions& versions,
            std::span<const Versions::Order> orders = {})
      : history_(history),
        compiled_(compiled),
        versions_(versions),
        grounds_(compiled, versions, orders) {}

  // Fills everything but the property and the levels.
  Report report(const Finding& finding) const;
  // The same for a proof with several cases. REQUIRES: this object has its orders.
  Report report_cases(const Refutation& proof) const;
  // One sentence, as for a report.
  std::string sentence(const Finding& finding) const;

 private:
  using Name = std::function<std::string(std::uint32_t)>;
  using Places = std::vector<Ground::Place>;

  // In explain.cc: the words.
  std::string cycle_sentence(const Cycle& cycle) const;
  Contrast contrast_of(const Finding& finding) const;
  std::string direct_sentence(const Finding& finding, const Name& name) const;
  std::string internal_sentence(const Finding& finding, const std::string& who) const;
  std::string order_claim(const Versions::Order& order) const;
  std::string order_text(const Versions::Order& order, const Name& name) const;
  std::vector<std::string> argument(const Finding& finding, const Cycle& cycle,
                                    const std::vector<std::uint32_t>& involved) const;
  std::string let_line(std::uint32_t transaction, const std::string& name, bool first) const;
  std::string why(const Hop& hop, const Name& name) const;
  std::string why_replaced(const Ground& ground, const Name& name) const;
  std::string why_missed(const Ground& ground, const Name& name) const;
  std::string why_realtime(const Hop& hop, const Name& name) const;
  std::string key_text(std::uint32_t key) const;
  std::string wrote(std::uint32_t key) const;  // "appended" or "wrote".
  std::string index_name(std::uint32_t transaction) const {
    return "#" + std::to_string(compiled_.transactions[transaction].index);
  }

  // In explain_steps.cc: the same as data.
  // Adds the transactions of the hops, and of the reads that show them, if they are new.
  void involve(std::span<const Hop> hops, std::vector<std::uint32_t>& involved) const;
  void set_witness(Report& report, const std::vector<std::uint32_t>& involved) const;
  std::vector<CycleEdge> edges_of(std::span<const Hop> hops) const;
  Places places_of(std::span<const Hop> hops) const;
  Places places_of(const Finding& finding) const;
  Lemma lemma_of(const Versions::Order& order) const;
  // `also`: further values that a long one must be told from.
  std::vector<CitedStep> cite(Places places, const Contrast& also = {}) const;
  std::uint64_t position_of(Ground::Place place) const;

  const History& history_;
  const Compiled& compiled_;
  const Versions& versions_;
  Grounds grounds_;
};

}  // namespace plumbline::checker::txn
