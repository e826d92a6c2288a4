#pragma once

#include <cstdint>
#include <optional>
#include <set>

#include "scenarios/workload/workload.h"

// A client of a server begins an operation after the answer to the last one, so one that is left
// out would move all later ones. A shrunk run therefore lists the operations that are left, with
// their times. The list consists of overrides.
namespace plumbline::scenarios {

// The override 0 leaves out each operation that has no time. Each start of a client draws it.
inline constexpr Key kUnlistedOperations = Key("op.unlisted").counted();
// Keys with a client and the number of its operation. The time at which the pause before the
// operation begins, in nanoseconds after Stages::faults_began.
inline constexpr Key kOperationTime("op.at_ns");
// If the clients share one sequence of calls: the position of its call there, from 0.
inline constexpr Key kOperationCall("op.call");

// The workload of test commands. Its number of operations is a budget, and so decides their times.
inline constexpr const char* kCommandsWorkload = "commands";

// What the overrides of one of those two keys say about the operations of one client.
class Timetable {
 public:
  // Empty unless the run lists its operations.
  static std::optional<Timetable> find(const ClientContext& context, const Key& purpose);

  // The first listed operation from `number` on that has not been taken.
  std::optional<std::uint64_t> find_next(std::uint64_t number) const;
  // The value for that operation, at most once.
  std::optional<std::uint64_t> take(std::uint64_t number);

 private:
  Timetable(KeyedRandom& random, const Key& key);

  KeyedRandom* random_;
  Key key_;
  std::set<std::uint64_t> numbers_;
};

// Returns at the time that kOperationTime has, or at once if that is over.
void await_listed_time(Yield& yield, const ClientContext& context, std::uint64_t ns);

}  // namespace plumbline::scenarios
