#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "nodes/ring/message.h"
#include "nodes/ring/storage.h"

namespace plumbline::scenarios {

// The rows that a node of a ring has written to its storage, kept outside of the node. They include
// the write that is under way.
class DiskMirror {
 public:
  struct Held {
    quorum::Copy copy;
    Bytes row;
    std::uint64_t digest = 0;
    std::uint64_t change = 0;  // changes() when it was written
  };
  using Rows = std::map<Bytes, Bytes>;

  const Rows& rows() const { return rows_; }
  const std::map<Bytes, Held>& copies() const { return copies_; }  // by key
  const ring::State& state() const { return state_; }
  // Without the write that is under way.
  std::optional<Bytes> durable(const Bytes& name) const;
  bool is_writing() const { return !replaced_.empty(); }
  std::uint64_t changes() const { return changes_; }
  // The data lacks earlier writes, and the node has not noticed that yet.
  bool is_old_copy() const {
    return state_.view.record.epoch != 0 && old_disk_ == state_.past.disk;
  }
  bool counts_in_quorums() const { return state_.whole && !is_old_copy(); }

  void begin_write(const std::vector<ring::Row>& rows);
  void end_write() { replaced_.clear(); }
  // The next load may find other rows.
  void expect_loss() { expects_loss_ = true; }
  // Takes the rows that a start has found. Returns the name of one that differs without a reason.
  std::optional<Bytes> load(const Rows& found);

 private:
  void set_row(const ring::Row& row);

  Rows rows_;
  std::map<Bytes, std::optional<Bytes>> replaced_;  // by the write that is under way
  std::map<Bytes, Held> copies_;
  ring::State state_;
  std::uint64_t changes_ = 0;
  bool expects_loss_ = false;
  std::optional<std::uint64_t> old_disk_;
};

struct MirrorHooks {
  std::function<bool()> is_damaged;
  // It must pass the rows to DiskMirror::begin_write().
  std::function<void(const std::vector<ring::Row>&)> begin_write;
  // The storage has returned what the mirror does not have. The text follows the node's name.
  std::function<void(const std::string&)> differs;
};

// Passes all calls on to `storage`, and compares their results with the mirror. It reads all rows
// when it is opened.
std::unique_ptr<ring::Storage> with_mirror(std::unique_ptr<ring::Storage> storage,
                                           DiskMirror& mirror, MirrorHooks hooks);

}  // namespace plumbline::scenarios
