#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "checker/formats/jepsen_entry.h"
#include "checker/history/history.h"
#include "checker/history/workloads.h"

namespace plumbline::checker {

// Reads what Maelstrom writes into the operations that a simulated run of the same workload
// records. Methods return what is wrong with the entry, or nothing.
//
//   :echo "text" -> {:echo "text"}                      the user's operation echo
//   :broadcast 3                                        add
//   :send [[:send k v]] -> [[:send k [offset v]]]       send
//   :poll [[:poll]] -> [[:poll {k [[offset v] ...]}]]   the user's operation poll (split_polls.h)
//   :assign, :crash                                     no operation
//
// An entry does not show the offsets that a poll asked for. They follow from the earlier polls of
// its process, and from an assignment that seeks to the beginning.
class MaelstromEntries {
 public:
  explicit MaelstromEntries(const MaelstromWorkload& workload) : workload_(&workload) {}

  // Whether the entry only tells a consumer where to go on. It is then taken, and no operation.
  bool take_assignment(const JepsenEntry& entry);
  // Whether the function of the entry is one that read_call() and read_answer() are for.
  bool has_own_form(const JepsenEntry& entry) const;
  std::optional<std::string> read_call(const JepsenEntry& entry, Operation& op);
  std::optional<std::string> read_answer(const JepsenEntry& entry, Operation& op);
  // For every operation, after its completion has been read: its note, and the order of a set.
  void complete(const JepsenEntry& entry, Operation& op) const;

 private:
  std::optional<std::string> read_records(const Value& polled, Operation& op);

  const MaelstromWorkload* workload_;
  std::map<std::int64_t, std::map<std::string, std::int64_t>> offsets_;  // By process and key.
};

// Only some of Maelstrom's files mark the final reads of a set or a counter. In the others, they
// are the reads that end the history: one for each process, and all called at about one time.
// This also gives the set or counter its key.
void mark_final_reads(History& history, const MaelstromWorkload& workload);

// For the error about an entry that cannot be read: the option that would read it, or nothing.
std::string advise_workload(const JepsenEntry& entry);

}  // namespace plumbline::checker
