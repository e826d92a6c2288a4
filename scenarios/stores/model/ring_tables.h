#pragma once

#include <array>
#include <cstdint>
#include <vector>

#include "nodes/ring/quorum/operation.h"

namespace plumbline::model {

// What the ring's cores decide about one key, for every input of the model: each entry is the
// result of a call of quorum::Operation or hash_ring::Layout. Nodes and epochs count from 0, a set
// of nodes has a bit for each, and versions are numbered in their order from 0, which stands for no
// copy.
struct RingTables {
  static constexpr int kNodes = 4;
  static constexpr int kJoiner = 3;
  static constexpr int kEpochs = 4;  // stable, copying, switched, stable
  static constexpr int kCopying = 1;
  static constexpr int kWriters = 2;
  static constexpr int kVersions = 1 + kWriters * kWriters;
  static constexpr int kSets = 1 << kNodes;
  using Id = std::uint16_t;

  // A state of an operation, and those that follow it.
  struct OperationState {
    quorum::Operation::Phase phase;
    std::uint8_t epoch = 0;
    std::uint8_t version = 0;
    std::uint8_t silent = 0;
    std::uint8_t holders = 0;
    std::array<Id, kEpochs> after_epoch = {};
    std::array<Id, kNodes> after_stored = {};
    std::array<std::array<Id, kVersions>, kNodes> after_copy = {};
  };

  RingTables();

  // The first three have not begun: the two writes, and a read.
  std::vector<OperationState> operations;
  std::array<std::uint8_t, kEpochs> owners = {};
  std::array<bool, kSets> has_copied = {};  // the joiner, by its sources
  // By epoch, by whether the joiner has copied, and by the nodes that have the epoch.
  std::array<std::array<std::array<bool, kSets>, 2>, kEpochs> is_step_done = {};
};

}  // namespace plumbline::model
