#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "checker/formats/jepsen_entry.h"
#include "checker/formats/jepsen_values.h"
#include "checker/formats/maelstrom.h"
#include "checker/formats/semantics.h"
#include "checker/history/operation.h"
#include "checker/history/reader.h"

namespace plumbline::checker {

// Pairs the entries of a Jepsen history, holding open operations only.
//
// The order of the entries is the order of the events, as Jepsen means it; :time only dates them.
// A time that contradicts that order is moved up to the event before it; where there are no
// times, the nth event happens at n nanoseconds. No time is later
// than kTimeMax, so that there is room to move up. Entries of the nemesis are skipped.
//
// With processes, a completion answers the open operation of its process. Without, every
// invocation is a process of its own, and a completion answers the oldest open operation with the
// same function and value (what a read saw aside).
//
// A history that begins with a completion, and an excerpt, are held whole (jepsen_partial.h). If
// there is no invocation at all, each completion is an operation whose times are 0.
class Jepsen {
 public:
  static constexpr std::int64_t kTimeMax = std::int64_t{1} << 62;

  // REQUIRES: `take` outlives this.
  Jepsen(const Params& params, const TakeOperation& take);

  // The next entry; what is wrong with it or one before, or nothing. The first entries are held
  // back until one shows whether values contain keys.
  std::optional<std::string> entry(const JepsenEntry& entry);

  // Hands over what is open as unknown.
  std::optional<std::string> end();

  // Known after end().
  bool completions_only() const { return completions_only_; }

  // Of the entry with the fault.
  std::uint64_t line() const { return line_; }

 private:
  static constexpr std::size_t kHeldMax = 10'000;

  struct Open {
    std::uint64_t index = 0;
    std::int64_t called_at = 0;  // As it was written.
    Value function;              // Likewise.
    Operation operation;
    bool has_own_form = false;  // See MaelstromEntries.
  };

  void prepare_partial();
  std::optional<std::string> take_held();
  std::optional<std::string> take(const JepsenEntry& entry);
  std::optional<std::string> call(const JepsenEntry& entry);
  std::optional<std::string> completion(const JepsenEntry& entry);
  std::optional<std::string> nameless_completion(const JepsenEntry& entry);
  std::optional<std::string> answer(const JepsenEntry& entry, Open& open);
  std::optional<std::string> read_call(const JepsenEntry& entry, Operation& op);
  std::optional<std::string> check_order(const JepsenEntry& entry);
  std::optional<std::string> set_client(const JepsenEntry& entry, Operation& op) const;
  std::optional<std::string> check_process(const JepsenEntry& entry);
  std::int64_t call_time(const JepsenEntry& entry) const;
  std::int64_t return_time(const JepsenEntry& entry) const;
  // For Operation::call_line and return_line: 0 once an entry has had a time other than 0.
  std::uint32_t line_for_time(const JepsenEntry& entry);

  JepsenValues values_;
  std::optional<MaelstromEntries> maelstrom_;
  const TakeOperation& take_;
  bool excerpt_;
  bool invoked_ = false;  // Some entry was an invocation.
  bool completions_only_ = false;
  std::vector<JepsenEntry> held_;
  std::uint64_t line_ = 0;
  std::uint64_t last_line_ = 0;
  bool timed_ = false;
  std::map<std::int64_t, Open> by_process_;
  std::set<std::int64_t> clients_;  // Of the open operations with a process.
  std::map<Value, std::deque<Open>> by_shape_;
  std::optional<bool> processes_;  // Whether entries name processes; the first one decides.
  std::uint64_t calls_ = 0;
  std::optional<std::int64_t> last_index_;
  std::int64_t now_ = 0;  // Of the last event.
  std::int64_t last_return_at_ = -1;
};

}  // namespace plumbline::checker
