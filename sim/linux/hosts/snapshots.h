#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sim/linux/protocol/keeper_calls.h"

namespace plumbline::hosts {

// One request to the supervisor with its answer, as frames. The key is a hash of all requests of
// the run up to this one.
struct Exchange {
  std::uint64_t key = 0;
  std::string request = {};  // empty if the simulator has looked at the files itself
  std::string answer = {};
};

// The parked worlds of this process and of all its forks, with the keeper that they come from.
//
// A *snapshot* has the exchanges that lead to it from an earlier one, or from the start of a run.
// So the snapshots form a tree, which lies in shared memory. No lock protects it, since any process
// may be killed.
//
// Invariants
//  1. An entry is complete before it can be found. Afterwards only its keeper ends.
//  2. At most kWorldsMax worlds are parked. The one that no run has used for longest ends first.
//  3. All keepers and their programs end with the process that has made this object.
class Snapshots {
 public:
  using Id = std::size_t;
  static constexpr std::size_t kWorldsMax = 24;

  // Starts the first keeper, unless this process has it already. With `anew`, that one has gone.
  static Snapshots& shared(bool anew = false);
  Snapshots(const Snapshots&) = delete;
  ~Snapshots();

  // Each returns the connection to a new supervisor, or one that is not open.
  Descriptor start_run() const;
  Descriptor fork(Id snapshot) const;

  // Those whose exchanges follow that with this key. The start of a run has the key 0.
  std::vector<Id> after(std::uint64_t key) const;
  // Takes the next exchange of a snapshot, whose bytes stay valid.
  struct Reader {
    Id snapshot;
    std::string_view rest;
    // Its answer if it has this key.
    std::optional<std::string_view> take(std::uint64_t key);
  };
  Reader read(Id snapshot);
  // Of a command. It has no process if that command has no copy.
  supervisor::KeeperAddress keeper_of(Id snapshot) const;

  bool has_room() const;
  std::size_t parked_worlds() const;
  // The keeper of a command lasts. Nothing if there is no room.
  std::optional<Id> add(std::uint64_t after_key, std::span<const Exchange> exchanges,
                        const supervisor::KeeperAddress& keeper, bool is_world);
  void end(Id snapshot) const;

  // Whether another process has called it with this key. It may forget one, or rarely mistake one.
  bool meet(std::uint64_t key) const;

 private:
  struct Entry;
  struct Table;

  Snapshots();
  std::span<Entry> entries() const;

  pid_t owner_;
  pid_t reaper_ = -1;
  Descriptor first_keeper_;
  Descriptor lifeline_;
  Descriptor file_;  // with the exchanges
  Table* table_ = nullptr;
  std::vector<std::string_view> mapped_;  // by Id
};

}  // namespace plumbline::hosts
