#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "nodes/ring/node.h"
#include "scenarios/run/sim_cluster.h"
#include "scenarios/stores/ring/disk_mirror.h"

namespace plumbline::scenarios {

// Invariants about the disks and messages of all nodes of a simulated ring; README.md lists them.
//
// Hints, reads and repair each restore a missing copy within a second, so clients seldom see that
// one of them has failed, or that a quorum was too small. These checks object at once.
class RingAudit {
 public:
  using Fail = std::function<void(const char* property, std::string sentence)>;

  RingAudit(const SimCluster& cluster, Fail fail) : cluster_(cluster), fail_(std::move(fail)) {}

  // Makes a node whose storage, messages and operations are checked.
  std::unique_ptr<ring::Node> make_node(World& world, ring::Options options, ring::Parts parts);
  // The node's next start may find other data than it has written.
  void expect_loss(NodeId node) { disks_[node].expect_loss(); }

 private:
  using Version = quorum::Version;

  struct KeyFacts {
    hash_ring::Position position;
    std::set<Version> tombstones;              // that any node has stored
    std::map<TrueTime, Version> acknowledged;  // the greatest one, whenever that has grown

    // Version{} if there was none.
    Version acknowledged_before(TrueTime time) const;
  };
  struct EpochFacts {
    hash_ring::Record record;
    hash_ring::Layout layout;
    std::set<NodeId> stored_by;
    std::set<NodeId> copied_by;  // they were found to have the ranges that they gain
  };
  using Reports = std::map<NodeId, ring::Report>;  // by sender; the most that it has claimed
  struct ViewFacts {
    TrueTime first_stored;
    std::map<NodeId, Reports> reports;  // by receiver
  };
  // A request, and what its receiver had when it was first sent.
  struct Question {
    ring::Message request;
    std::uint64_t changes = 0;
    Version version;
  };
  struct Running {
    const ring::Node* node = nullptr;  // valid while the node's own code runs
    TrueTime started;
    std::uint64_t compared = 0;  // DiskMirror::changes() when the digests were last compared
    TrueTime knows_clocks = TrueTime::never();  // from when on it has those of all other nodes
  };

  // ring_audit.cc
  void object(const char* property, NodeId node, const std::string& what) const;
  static std::string name_copy(const Bytes& key, const Version& version);
  KeyFacts& facts_of(const Bytes& key);
  ViewFacts& facts_of(const ring::View& view);
  const quorum::Plan& plan_of(const Bytes& key, std::uint64_t epoch);
  // Whether the node has this version or a later one, or the key was deleted for good since.
  bool has(NodeId node, const Bytes& key, const Version& version);
  bool is_deleted_for_good(const Bytes& key, const Version& version);
  void begin_write(NodeId node, const std::vector<ring::Row>& rows);
  void check_message(NodeId from, NodeId to, BytesView payload);
  void compare_memory(NodeId node);

  // audit_copies.cc
  ring::Processor::Done begin_operation(NodeId node, const Bytes& key, bool writes);
  void check_quorums(const Bytes& key);
  void check_owners(const Bytes& key, const Version& version, std::uint64_t epoch,
                    const quorum::Owners& owners);
  void check_date(NodeId node, const ring::Entry& entry);
  void check_new_copy(NodeId node, const ring::Entry& entry);
  void check_removed_copy(NodeId node, const ring::Entry& entry);
  void check_removed_hint(NodeId node, const Bytes& row, const ring::Entry& entry);

  // audit_progress.cc
  void note_state(NodeId node, const ring::State& before);
  void check_next_record(NodeId node, const hash_ring::Record& next);
  void check_horizon(NodeId node, const ring::State& before);
  void check_report(NodeId from, NodeId to, const ring::Report& report);
  void check_transfer(NodeId node, const ring::View& view, bool is_refill);
  void check_synced(NodeId node, const ring::View& view, std::int64_t synced);
  void check_all_reported(NodeId node, const ring::View& view, std::int64_t ring::Report::* field,
                          std::int64_t time);

  // audit_answers.cc
  void note_question(NodeId from, NodeId to, const ring::Message& request);
  void check_answer(NodeId from, NodeId to, const ring::Message& answer);
  void check_vote(NodeId node);
  void check_page(NodeId node, const Question& question, const ring::Message& answer);
  Version durable_version(NodeId node, const Bytes& key);

  const SimCluster& cluster_;
  const Fail fail_;
  ring::Options options_;  // of any node, for those that are equal on all
  bool has_discovery_ = false;
  std::map<NodeId, DiskMirror> disks_;
  std::map<NodeId, Running> running_;
  std::map<Bytes, KeyFacts> keys_;
  std::map<Version, Bytes> versions_;  // all that were stored, with their keys
  std::map<std::uint64_t, EpochFacts> epochs_;
  std::map<std::uint64_t, ViewFacts> views_;  // by a hash of epoch and disks
  std::int64_t floor_ = 0;                    // the highest of any node
  std::map<NodeId, WallTime> clocks_;         // the latest time that each node has sent
  std::int64_t latest_version_time_ = 0;
  // By sender, receiver, stamp, call, and the kind of the answer.
  std::map<std::tuple<NodeId, NodeId, std::uint64_t, std::uint64_t, ring::Message::Kind>, Question>
      questions_;
  std::set<std::pair<NodeId, Version>> answered_writes_;  // with the owner that has answered
};

}  // namespace plumbline::scenarios
