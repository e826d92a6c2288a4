#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "nodes/base/bytes.h"
#include "nodes/base/ids.h"
#include "nodes/base/result.h"
#include "nodes/base/unique_function.h"
#include "nodes/machine/answer.h"

namespace plumbline {
class Cancellation;
class Yield;
}  // namespace plumbline

namespace plumbline::machine {

class Scale;

// The state after one entry of the log, as bytes.
class Snapshot {
 public:
  virtual ~Snapshot() = default;
  virtual std::uint64_t bytes() const = 0;
  // Returns at least one and at most `most` bytes, from `offset` on. REQUIRES: offset < bytes(),
  // most > 0.
  virtual Result<Bytes> read(Yield& yield, std::uint64_t offset, std::size_t most) = 0;
  // For a backup whose copies differ in their bytes: a SHA-256 of their content. Otherwise empty.
  virtual Bytes content_hash() const { return {}; }
  // About the disk space that the state takes when a machine has loaded it.
  virtual std::uint64_t loaded_bytes() const { return bytes(); }
};

// A snapshot that a machine makes of itself while it goes on applying commands.
class Capture : public Snapshot {
 public:
  // False: the capture is read once, from the beginning to the end, and written to a file. Equal
  // states must have equal bytes, because a follower may receive the first part from one leader and
  // the rest from another.
  //
  // True: the machine's own files already hold this state durably, so no other file is written. The
  // capture is read only when a follower needs it, in any order and by several readers at a time.
  // Its bytes may differ from those of other replicas.
  virtual bool is_checkpoint() const { return false; }
};

// A state machine executes the commands that one Raft group has committed. Every replica of the
// group has one, and all must reach the same state: the effect of a command may depend only on the
// commands before it, never on clocks, randomness, addresses or other properties of the node.
//
// Life cycle: the constructor makes an empty machine. Then the group calls open() or load() once,
// and after that the other functions. A replica that lags too far receives a snapshot: a new
// machine loads it while the old one still answers reads, and then replaces the old one. A machine
// outlives its captures.
//
// A machine keeps its state in memory or in its own files. In memory, it begins empty at each
// start, loads the newest snapshot and receives all entries after that. With files, it has a
// durable() index, and two rules hold:
//   1. It receives an entry only when that is durable in this node's log. So after a loss of power,
//      the machine never holds more than the log.
//   2. Commands take effect together in end_batch(), and are answered after that.
//
// Damaged files: any function reports them by kCorrupt, and names the file. When another member has
// the state, the group calls discard() and starts the node again, which then receives a snapshot.
// Otherwise the node halts.
//
// Functions that take a Yield may suspend. While one of them is suspended, the group calls only
// read(), refusal() and const functions.
class Machine {
 public:
  using Answered = UniqueFunction<void(Result<Answer>)>;

  virtual ~Machine() = default;

  // Continues with the files of an earlier start. After kNoSpace, the group repeats the call. Other
  // errors halt the node.
  virtual Status open(Yield& /*yield*/) { return {}; }
  // Replaces the files by those of an empty machine, durably. After that, only the destructor may
  // be called.
  virtual Status discard(Yield& /*yield*/) { return {}; }
  // Loads the state after entry `index`. Meanwhile the machine that this one replaces may still
  // apply commands, so its files must not change. Errors: those of `from`, unchanged; kInvalid when
  // this machine does not understand the bytes.
  virtual Status load(Yield& yield, LogIndex index, Snapshot& from) = 0;
  // True for a machine with files whose load() reads from the beginning to the end, and which has
  // the next two functions. It loads a leader's snapshot while that arrives, so the snapshot needs
  // its space only once. Otherwise the snapshot is first stored in a file.
  virtual bool unpacks() const { return false; }
  // After load(): lets the loaded state survive a crash, beside the former one. The log then begins
  // after `index`, and there is no other copy of that state on this node.
  virtual Status keep_loaded(Yield& /*yield*/, LogIndex /*index*/) { return {}; }
  // Before open(): the log begins after `index`. If a state was kept for that entry, a crash came
  // before it had replaced the former one, and open() must find it. Errors: as of open().
  virtual Status resume_loaded(Yield& /*yield*/, LogIndex /*index*/) { return {}; }
  // This machine has the group's state from now on: at a start, and when it replaces another one.
  virtual void begin() {}
  // After begin() of a loaded machine, and before the former one ends: makes the loaded files
  // those that the next start finds, so that the former machine can remove its own.
  virtual Status supersede_former(Yield& /*yield*/) { return {}; }
  // The last entry whose effect survives a loss of power. None: the state is in memory.
  virtual std::optional<LogIndex> durable() const { return std::nullopt; }

  // The reason why no replica can ever execute this command, as a text for people. Such a command
  // is refused before it enters the log (R-raft-23). None: the command may be proposed.
  virtual std::optional<std::string> refusal(BytesView command) const = 0;
  // The next batch of a machine with files, to work ahead; empty for an entry that is no command.
  virtual void expect(Yield& /*yield*/, const std::vector<Blob>& /*commands*/) {}
  // Executes the next committed command. An error halts the node. A command that this machine does
  // not understand is an error: another kind of machine or a later version has proposed it, and
  // without it this replica would differ from others.
  virtual Result<Answer> apply(Yield& yield, LogIndex index, BytesView command) = 0;
  // The commands of this batch hold much memory, so the batch ends before the next entry.
  virtual bool is_batch_full() const { return false; }
  // Ends a batch of commands. The log is now applied up to `applied`, which may be an entry without
  // a command. A machine with files writes the effects of the batch and this index, all or nothing;
  // it need not sync them. After kNoSpace, the group repeats the call. Other errors halt the node.
  virtual Status end_batch(Yield& /*yield*/, LogIndex /*applied*/) { return {}; }
  // Answers from the current state, before this function returns or later. An error halts the node.
  virtual void read(BytesView request, Answered done) = 0;
  // The same for a client that may leave. The answer may then be the error abandoned().
  virtual void read_for_client(BytesView request, const Cancellation& /*cancellation*/,
                               Answered done) {
    read(request, std::move(done));
  }

  // The number of changes of the state.
  virtual Revision revision() const = 0;
  // A hash of all commands that were applied and of their answers. At the same index it is equal on
  // all replicas (invariant I11).
  virtual std::uint64_t digest() const = 0;

  // Captures the current state. REQUIRES: no other capture exists, except for checkpoints.
  virtual Result<std::shared_ptr<Capture>> capture(Yield& yield) = 0;
  // The same, but commands may be applied again as soon as it has called `go_on`.
  virtual Result<std::shared_ptr<Capture>> capture_beside(Yield& yield,
                                                          UniqueFunction<void()> /*go_on*/) {
    return capture(yield);
  }
  // The disk space that a capture would need now. The node reserves it for the time when the disk
  // is full.
  virtual std::uint64_t capture_bytes() const = 0;
  // The size of the state, for people.
  virtual std::uint64_t bytes() const { return capture_bytes(); }
  // The disk space that it needs now in order to free space. The node reserves that too.
  virtual std::uint64_t compaction_bytes() const { return 0; }
  // nullptr: no command needs much more disk space than its own length.
  virtual const Scale* scale() const { return nullptr; }
};

// For small states: a capture that holds a copy of the whole state.
std::shared_ptr<Capture> copied(Bytes state);
// For small states: all bytes of a snapshot.
Result<Bytes> read_all(Yield& yield, Snapshot& from);

}  // namespace plumbline::machine
