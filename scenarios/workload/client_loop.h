#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "scenarios/workload/workload.h"

namespace plumbline::scenarios {

// When a client begins its next operation.
enum class Pace {
  // At a time that does not depend on the operations before it, unless they take longer. So a
  // shrunk run, which leaves operations out, does the others when they were done before.
  kSchedule,
  // Some time after the answer to the last one.
  kAfterAnswer,
};

// A client that does one operation after the other, with a pause before each. When all are done and
// the faults are over, it reads each of its keys once more. A workload says what an operation is.
class ClientLoop : public Node {
 public:
  explicit ClientLoop(ClientContext context, Pace pace = Pace::kSchedule);

 protected:
  virtual void before_first_operation(Yield& /*yield*/) {}
  // Does operation number `n`, counted from 0.
  virtual void operate(Yield& yield, std::uint64_t n) = 0;
  virtual void read_back(Yield& /*yield*/, const std::string& /*key*/) {}
  // Comes last.
  virtual void end(Yield& /*yield*/) {}

  // For a random decision about operation `n`.
  Key key_for(const char* purpose, std::uint64_t n) const;
  // The number of a key, counted from 0. In a rush, mostly the one that a client used last before.
  std::uint64_t draw_key(std::uint64_t n);
  std::string pick_key(std::uint64_t n) { return key_name(1 + draw_key(n)); }
  std::string key_name(std::uint64_t number) const;
  // Unique over the run: client and operation number.
  std::int64_t unique_value(std::uint64_t n) const;
  // Whether it may send what excuses the failures of others, such as a change of members: during
  // the faults, and if it has started after them.
  bool may_disturb() const { return !context_.faults_over || has_started_in_peace_; }

  ClientContext context_;

 private:
  void run(Yield& yield, Pace pace);
  void pause_until(Yield& yield, Instant& until, Duration own);
  void run_operation(Yield& yield, std::uint64_t n);
  void run_last_round(Yield& yield);

  bool has_started_in_peace_ = context_.faults_over;
  int rushed_ = 0;                                    // operations in the present rush
  std::map<std::uint64_t, std::uint64_t> originals_;  // of the operations that repeat choices
};

}  // namespace plumbline::scenarios
