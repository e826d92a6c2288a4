#pragma once

#include <algorithm>
#include <array>
#include <span>

#include "nodes/partition/planner/planner.h"

namespace plumbline::planner {

// A node, as if the open jobs and the chosen steps were done.
struct Host : NodeReport {
  bool is_busy() const { return copies >= kCopiesMax || credit_bytes <= 0; }

  std::size_t index = 0;  // in the survey
  std::size_t zone_number = 0;
  bool is_draining = false;
  std::uint64_t load = 0;  // the weight of its replicas
  std::uint64_t bytes = 0;
  std::uint32_t replicas = 0;
  std::uint32_t leaders = 0;
  int copies = 0;
};

// A group with its nodes.
struct Piece {
  const mkv::Shape& shape() const { return placement->shape(); }
  std::span<Host* const> hosts() const { return {seats.data(), count}; }
  bool is_on(const Host* host) const { return std::ranges::count(hosts(), host) != 0; }
  bool is_whole() const { return live == count; }
  bool has_majority() const { return 2 * live > count; }
  // A move there would undo a recent one. Only a repair may do that.
  bool has_just_left(const Host& host) const {
    const auto& left = placement->left_nodes();
    return !report->is_settled && std::count(left.begin(), left.end(), host.node) != 0;
  }
  // It can take a step now.
  bool is_ready() const { return !is_taken && has_log && leader != nullptr; }
  // The replicas in the zone of `host`, without the one on `except`.
  std::size_t count_in_zone(const Host& host, const Host* except) const {
    return std::ranges::count_if(hosts(), [&](const Host* one) {
      return one != except && one->zone_number == host.zone_number;
    });
  }

  const mkv::Placement* placement = nullptr;
  const GroupReport* report = nullptr;
  std::array<Host*, placement::kReplicasMax> seats = {};
  Host* leader = nullptr;    // null also without a live majority
  std::uint64_t weight = 0;  // its bytes, and a little more, so that empty groups spread too
  std::uint8_t count = 0;
  std::uint8_t live = 0;
  mkv::Pin pin = mkv::FREE;
  bool has_log = false;
  bool is_vacant = false;
  bool is_healing = false;  // a node has lost its replica, and the healer rebuilds it there
  bool is_taken = false;    // by a job, or in this round
};

// The state of one round of planning. The rules choose steps, and the board keeps the limits.
class Board {
 public:
  Board(const placement::Registry& registry, const Survey& facts);

  // After `plumbd recover`, the registry may lack a split, and would give its numbers again.
  bool has_unlisted_group() const { return survey.last_group > registry_.state().last_group(); }
  bool has_room(const Host& host, const Piece& piece) const;
  std::uint64_t bytes_to_copy(const Piece& piece) const;
  // Differences of load up to this one are not worth a move.
  std::uint64_t margin() const { return mean_load / 20; }
  // If a limit is reached, both note that in the plan, and return false.
  bool may_add_job();
  bool may_copy(const Host& host);

  // A move adds the new replica before it removes the one on `from`, which may be null.
  void move(Reason reason, Piece& piece, Host* from, Host& to);
  Step& add_step(Reason reason, Piece& piece);
  mkv::Job& add_job(Reason reason, Piece& piece, mkv::Job::Kind kind);
  void note(Obstacle obstacle, const Piece& piece);

  const Survey& survey;
  std::map<std::uint32_t, Host> hosts;  // by node
  std::vector<Host*> takers;            // up, not draining, not full; from the least load on
  std::vector<Piece> pieces;            // in the order of their keys
  std::uint64_t mean_load = 0;          // of the takers
  std::uint64_t bytes = 0;              // of one copy of all pieces
  std::size_t unknown_sizes = 0;
  Plan plan;

 private:
  void add_hosts();
  void add_piece(const mkv::Placement& placement, const GroupReport& report);
  void add_open_job(const mkv::Job& job);
  void describe_hosts();
  Host& host_of(const mkv::Replica& replica);
  void shift(const Piece& piece, Host* from, Host& to);
  void sort_takers();

  const placement::Registry& registry_;
  std::vector<Host*> by_member_;
  std::size_t jobs_ = 0;
};

// The rules, in the order of their priority.
void plan_repairs(Board& board);
void plan_splits(Board& board);
void plan_merges(Board& board);
void balance_bytes(Board& board);
void balance_leaders(Board& board);

}  // namespace plumbline::planner
