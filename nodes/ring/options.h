#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "nodes/base/advice.h"
#include "nodes/base/result.h"
#include "nodes/machine/machine.h"
#include "nodes/ring/hash_ring/record.h"
#include "nodes/ring/quorum/merger.h"
#include "nodes/world/notice.h"

namespace plumbline::ring {

// Members call a silent node once a second, and then report twice a second.
inline constexpr Duration kListenFirst = milliseconds(1800);
inline constexpr std::size_t kKeyBytesMax = 4u << 10;
inline constexpr std::size_t kValueBytesMax = 1u << 20;

struct Options {
  hash_ring::Member self;
  hash_ring::Addresses addresses;  // that it publishes
  // The members of the ring if the discovery has none yet. Empty: this node alone.
  std::vector<hash_ring::Member> founders;
  // Addresses that count instead of those that their nodes publish.
  std::map<NodeId, hash_ring::Addresses> book;
  NodeId replaces;  // leaves in the change in which this node joins

  // Equal on all nodes.
  std::uint32_t copies = 3;
  quorum::Quorums quorums;
  std::uint32_t points = hash_ring::HashRing::kPointsPerWeight;
  hash_ring::HashFunc hash = hash_ring::position_of;
  std::shared_ptr<const quorum::Merger> merger = std::make_shared<quorum::LastTsMerger>();

  Duration timeout = seconds(10);  // of a request without a quorum
  Duration tombstone_ttl = seconds(24 * 3600);
  Duration interval = milliseconds(500);  // between two reports to each other node
  std::size_t page_bytes = 512u << 10;    // of one scan, and of one message of a repair
  // Open at a time, as coordinator and as owner each. Further ones fail.
  std::size_t requests_max = 4096;
  std::uint64_t hint_bytes_max = 64u << 20;  // further writes get no hint

  TakeNotice notice = [](const Notice&) {};
  // Called before the node halts because of its configuration.
  std::function<void(const Error&)> refused = [](const Error&) {};

  // The protocol that the node announces. The simulator lowers it to test upgrades.
  std::uint32_t protocol = hash_ring::kProtocol;
  // Of the copies that wait for the disk. Further ones are refused, and their senders ask again.
  std::size_t waiting_bytes_max = 64u << 20;
  // For the first start of each founder of a new ring. May be null.
  std::shared_ptr<machine::Snapshot> backup = nullptr;
  // With an empty disk and an empty discovery, the node listens this long for a ring that has it.
  Duration listen_first = {};
  // Called with the advice that a notice or a refusal ends with. May be absent.
  TakeAdvice advised = {};
  // With an empty disk, it creates no ring, but waits for one that create_ring() has begun.
  bool waits_for_ring = false;
  std::uint64_t expected_ring = 0;  // the identity of that ring; zero: not given
  // Addresses for clients. A ring that create_ring() has begun here waits for most of these nodes.
  std::vector<std::string> listed = {};
};

// A line for the operator when no node can have these options.
std::optional<std::string> problem_of(const Options& options);
hash_ring::Settings settings_of(const Options& options);
// The ring of the founders. Nodes with equal founders and settings get equal records.
hash_ring::Record founding_record(const Options& options);

}  // namespace plumbline::ring
