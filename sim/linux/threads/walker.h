#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "sim/linux/debug/memory_map.h"
#include "sim/linux/supervisor/tracee.h"
#include "sim/linux/threads/site_plan.h"

namespace plumbline::supervisor {

class Program;
struct Thread;

// The code that a process has made itself, as a JIT compiler does. The process also reads, moves
// and patches that code, so it cannot have Breakpoints.
class GeneratedCode {
 public:
  void take_from(const std::vector<Mapping>& all);
  bool is_empty() const { return mappings_.empty(); }
  bool contains(Word address) const;

  // The site that most walks have met, or 0. In an interpreter, each thread soon comes there.
  Word busiest() const { return busiest_.second; }
  void count_walk_at(Word site) { busiest_ = std::max(busiest_, {++walks_[site], site}); }

 private:
  std::vector<Mapping> mappings_;
  std::map<Word, std::int64_t> walks_;
  std::pair<std::int64_t, Word> busiest_;
};

// A walk moves a thread through generated code by single steps. Each instruction that uses other
// memory than the stack is a site. Over all other code the thread *leaps*, to a breakpoint of the
// processor. A walk goes on after system calls and preemptions, until it has made its steps.
struct Walk {
  std::uint64_t key = 0;
  std::int64_t steps = 0;  // that are left
  Word target = 0;         // of the present leap
  std::int64_t laps = 0;   // how often that leap passes its target
  int calls = 0;           // how many system calls it may have
  std::map<Word, std::int64_t> visits = {};
};

struct WalkEnd {
  std::optional<int> stop = {};  // as of run_to_next_stop()
  std::optional<SitePlan::Switch> change = {};
};

// For a thread that returns from a system call, at this visit of that site. It may begin a walk.
void plan_walk(Thread& thread, SitePlan& plan, std::uint64_t site, std::int64_t visit);

// Like run_to_next_stop(), but it also ends where the plan switches threads. The program cannot
// tell that from a free run. REQUIRES: the thread will go on where its registers say, and is not in
// a spin.
WalkEnd take_walk(Program& program, Thread& thread, SitePlan& plan);

}  // namespace plumbline::supervisor
