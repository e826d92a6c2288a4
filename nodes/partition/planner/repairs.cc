// Moves that the safety of the data needs. Each adds a replica on a live node before it removes
// one, so none lowers the number of live copies.
//
// For example, node 3 is dead and node 4 is being drained. Partition P is on nodes 1, 2 and 3, and
// Q is on 1, 2 and 4. P comes first, because it has only two live copies: its replica on node 3 is
// rebuilt on node 5. Q moves from node 4 to node 5 when the limits on jobs and copying allow it.

#include <set>
#include <tuple>

#include "nodes/partition/placement/members.h"
#include "nodes/partition/placement/policy.h"
#include "nodes/partition/planner/board.h"

namespace plumbline::planner {
namespace {

constexpr std::uint64_t kSmallReserveBytes = 16 << 20;

// Bounds the time of a round in which all nodes are busy.
constexpr std::size_t kWaitingRepairsMax = 1000;

struct Repair {
  Reason reason;
  Piece* piece;
  Host* from;
};

// The replica that should leave its zone; null if the group is spread as far as `zones` allow.
Host* find_crowded(const Piece& piece, std::size_t zones) {
  Host* worst = nullptr;
  std::size_t most = 0;
  std::size_t least = SIZE_MAX;
  for (Host* const host : piece.hosts()) {
    const std::size_t others = piece.count_in_zone(*host, host);
    least = std::min(least, others);
    if (others == 0 || others < most || (others == most && host->load <= worst->load)) continue;
    worst = host;
    most = others;
  }
  if (worst == nullptr) return nullptr;
  std::set<std::size_t> used;
  for (const Host* const host : piece.hosts()) used.insert(host->zone_number);
  return used.size() < zones || most > least + 1 ? worst : nullptr;
}

std::optional<Repair> find_repair(const Board& board, Piece& piece, std::size_t zones) {
  Host* draining = nullptr;
  for (Host* const host : piece.hosts()) {
    // A group gets one repair at a time, and a dead replica comes before all other reasons.
    if (host->health == Health::kDead) return Repair{Reason::kRebuild, &piece, host};
    if (host->is_draining) draining = host;
  }
  if (piece.is_healing) return std::nullopt;
  const bool is_placed = piece.pin == mkv::PLACED;
  if (draining != nullptr) return Repair{Reason::kDrain, &piece, draining};
  if (piece.count < board.survey.replicas && !is_placed &&
      placement::guarantee_of(piece.shape().policy()).replicated)
    return Repair{Reason::kGrow, &piece, nullptr};
  Host* const crowded = is_placed || !piece.is_whole() ? nullptr : find_crowded(piece, zones);
  return crowded == nullptr ? std::nullopt : std::optional(Repair{Reason::kZone, &piece, crowded});
}

// A missing copy is worse than a tight disk. So where no node has the usual reserve, it is enough
// that the node could hold the whole store several times. A partition that has never had all its
// copies, as after a restore, takes whatever space there is.
bool can_take(const Board& board, const Repair& repair, const Host& host, bool is_last_resort) {
  if (host.health != Health::kUp || host.is_draining || repair.piece->is_on(&host)) return false;
  if (!is_last_resort) return board.has_room(host, *repair.piece);
  if (repair.reason == Reason::kGrow && host.room >= board.bytes_to_copy(*repair.piece))
    return true;
  return repair.reason <= Reason::kGrow && host.free_bytes >= kSmallReserveBytes + 4 * board.bytes;
}

// A busy node gives way only to one from which the replica would not have to move again.
Host* choose_taker(const Board& board, const Repair& repair, const std::vector<Host*>& hosts,
                   bool is_last_resort) {
  const Piece& piece = *repair.piece;
  const auto neighbours = [&](const Host& host) { return piece.count_in_zone(host, repair.from); };
  const auto rank = [&](const Host& host) {
    return placement::Load::Rank(host.health != Health::kUp, host.is_draining, neighbours(host),
                                 host.load);
  };
  Host* best = nullptr;
  for (Host* const host : hosts) {
    if (!can_take(board, repair, *host, is_last_resort)) continue;
    if (repair.reason == Reason::kZone && neighbours(*host) >= neighbours(*repair.from)) continue;
    const bool stands_in = best != nullptr && neighbours(*host) == neighbours(*best) &&
                           best->is_busy() && !host->is_busy() &&
                           host->load <= std::max(board.mean_load, best->load + board.margin());
    if (best == nullptr || rank(*host) < rank(*best) || stands_in) best = host;
  }
  return best;
}

Host* choose_taker(Board& board, const Repair& repair) {
  if (Host* const best = choose_taker(board, repair, board.takers, /*is_last_resort=*/false))
    return best;
  std::vector<Host*> all;
  for (auto& [node, host] : board.hosts) all.push_back(&host);
  return choose_taker(board, repair, all, /*is_last_resort=*/true);
}

// Groups that lack copies come first, and among them those with the fewest.
auto urgency_of(const Repair& repair) {
  return std::tuple(std::max(repair.reason, Reason::kGrow), repair.piece->live, repair.piece);
}

}  // namespace

void plan_repairs(Board& board) {
  std::set<std::size_t> zones;
  for (const auto& [node, host] : board.hosts) {
    if (host.health == Health::kUp && !host.is_draining) zones.insert(host.zone_number);
  }
  std::vector<Repair> repairs;
  for (Piece& piece : board.pieces) {
    if (piece.is_taken) continue;
    const std::optional<Repair> repair = find_repair(board, piece, zones.size());
    // A move changes the group's members, which needs a log and a leader.
    if (repair && piece.is_ready()) {
      repairs.push_back(*repair);
    } else if (repair && !(piece.has_log && piece.has_majority())) {
      board.note(piece.has_log ? Obstacle::kNoMajority : Obstacle::kNoLog, piece);
    }
  }
  std::ranges::sort(repairs, {}, urgency_of);

  std::size_t waiting = 0;
  for (const Repair& repair : repairs) {
    Host* const to = choose_taker(board, repair);
    if (to == nullptr) {
      if (repair.reason != Reason::kZone) board.note(Obstacle::kNoNode, *repair.piece);
    } else if (!board.may_add_job() || waiting == kWaitingRepairsMax) {
      return;
    } else if (board.may_copy(*to) && board.may_copy(*repair.piece->leader)) {
      board.move(repair.reason, *repair.piece, repair.from, *to);
    } else {
      ++waiting;
    }
  }
}

}  // namespace plumbline::planner
