#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>

#include "nodes/partition/state_store/state_store.h"
#include "scenarios/stores/partition/log_model.h"

namespace plumbline::scenarios {

// What the simulator knows about the state store of a node. It outlives the node's processes.
struct StoreMirror {
  // Checks the content: each replica has the rows and the binlog of the model, and each row belongs
  // either to a replica or to the garbage.
  void check() const;
  bool has_garbage() const;
  // By the timestamps of their replicas.
  bool has_expired_rows() const;

  reference::Fail fail;
  const reference::LogModel* model = nullptr;  // null if the partitions have no log
  std::map<Bytes, Bytes> content = {};
  // For each group, the latest version of its shape that a flush has covered.
  std::map<std::uint32_t, std::uint64_t> saved_versions = {};
};

// Copies all commits to the mirror, and checks that after each start and from time to time. Scans
// return at most `page_rows` records, so that a small state has many pages.
std::unique_ptr<state_store::StateStore> watch_store(std::unique_ptr<state_store::StateStore> store,
                                                     std::shared_ptr<StoreMirror> mirror,
                                                     std::size_t page_rows);

}  // namespace plumbline::scenarios
