#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "scenarios/campaign/run_outcome.h"
#include "scenarios/explain/course.h"
#include "scenarios/spec/run_file.h"
#include "scenarios/system/systems.h"

namespace plumbline::scenarios {

// What may be taken away from a run, one by one: a fault, or one operation of one client. Taken
// away means an override of the decision that it happens at all, so everything else is decided as
// before.
struct ShrinkSize {
  std::size_t faults = 0;
  std::size_t clients = 0;
  std::size_t operations = 0;

  std::size_t decisions() const { return faults + operations; }
};

// For each client that has operations left: the keys of the decisions that these happen at all.
std::vector<std::vector<std::string>> operation_keys(const RunFile& run);

// The clients of a server work until its faults end, so their limit is far too high. Lowers it to
// one that no client has reached in `outcome`, so the run stays the same.
void drop_unused_operations(RunFile& run, const RunOutcome& outcome);

struct ShrinkOptions {
  unsigned jobs = 1;
  std::uint64_t trials_max = 3'000;
  std::uint64_t seconds_max = 300;
  std::function<bool()> interrupted = [] { return false; };  // ends it like the budget
  bool only_ends_preemptions = false;  // the run then stays the same up to the deciding one
};

struct ShrinkEnd {
  bool failed_at_all = false;  // false: the run given does not fail, there is nothing to shrink
  RunFile smallest;            // has the same identity, and holds the whole run
  ShrinkSize before;
  ShrinkSize after;
  std::uint64_t trials = 0;
  std::uint64_t seconds = 0;
};

// Takes away faults, then whole clients, operations, and single messages that faults hold back, as
// long as the failure keeps its identity (delta debugging, Zeller and Hildebrandt 2002). Then it
// tries the steps of simpler_runs.h, and begins again, until nothing changes. No run is tried
// twice. Within the budget, the result does not depend on how many run at once.
//
// The runs of a program are expensive. So the cuts of course_cuts.h come first there, and a
// candidate stops when it has not failed in time. Such candidates run to their end only when
// nothing else is left to try.
class Shrinker {
 public:
  using Tick = std::function<void(std::uint64_t trials, const ShrinkSize& now)>;

  // REQUIRES: `systems`, which outlive this, have completed the run's scenario.
  Shrinker(const Systems& systems, RunFile run, ShrinkOptions options)
      : systems_(systems), run_(std::move(run)), options_(options) {}
  ShrinkEnd shrink(const Tick& tick);

 private:
  // Overrides that take one thing away together: a fault, an operation, or all operations of a
  // client.
  using Piece = std::vector<std::string>;

  struct Trial {
    RunOutcome outcome;
    Course course;  // only of a program
  };

  // The first of the candidates that fails in the wanted way becomes the run; returns its index.
  std::optional<std::size_t> adopt_first(const std::vector<RunFile>& candidates);
  std::vector<Trial> try_all(const std::vector<RunFile>& candidates);
  bool out_of_budget() const;
  // Takes away as many of `pieces` as possible; true when any went.
  // The candidates run under the seed that lies `seed_step` after that of the run.
  bool reduce(std::vector<Piece> pieces, const Tick& tick, std::uint64_t seed_step = 0);
  // Takes each step that keeps the failure; true when any did.
  bool simplify(const Tick& tick);
  RunFile without(const std::vector<Piece>& pieces) const;
  // Returns the size of the given run, as far as it was replayed.
  ShrinkSize replay_and_cut(const Tick& tick);
  // These return whether the run has changed.
  bool reduce_once(const Tick& tick);
  bool reduce_server_run(const Tick& tick);
  bool cut_end(const Tick& tick);
  bool reduce_preemptions(const Tick& tick);
  bool end_preemptions_early(const Tick& tick);
  bool keep_only_witness(const Tick& tick);
  bool adopt_one_by_one(const std::vector<RunFile>& candidates, const Tick& tick);
  bool must_fail_early() const { return stops_candidates_ && course_.has_failed_early; }
  // Whether the course has the operations, and they can keep their times.
  bool knows_operations() const {
    return run_.scenario.subject().has_hosts && course_.faults_began;
  }
  std::vector<Piece> client_pieces() const;
  std::vector<Piece> fault_pieces() const;
  std::vector<Piece> operation_pieces(bool with_witness = true) const;
  std::vector<Piece> picked_pieces(bool of_preemptions) const;
  ShrinkSize size() const;

  const Systems& systems_;
  RunFile run_;  // the smallest so far
  ShrinkOptions options_;
  RunOutcome outcome_;  // of run_
  Course course_;       // likewise
  bool stops_candidates_ = true;
  std::map<std::uint64_t, Trial> known_;  // by the hash of scenario, overrides and futures
  std::uint64_t trials_ = 0;
  std::uint64_t started_s_ = 0;
};

}  // namespace plumbline::scenarios
