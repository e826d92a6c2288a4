// Moves that the safety of the data needs. Each adds a replica on a live node before it removes
// one, so none lowers the number of live copies.

#include <set>
#include <tuple>

#include "nodes/partition/placement/policy.h"
#include "nodes/partition/planner/board.h"

namespace plumbline::planner {
namespace {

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

// The emptiest zone counts first, then the least load. A busy node gives way only to one from which
// the replica would not have to move again.
Host* choose_taker(const Board& board, const Repair& repair) {
  const Piece& piece = *repair.piece;
  Host* best = nullptr;
  std::size_t fewest =
      repair.reason == Reason::kZone ? piece.count_in_zone(*repair.from, repair.from) : SIZE_MAX;
  for (Host* const host : board.takers) {
    if (piece.is_on(host) || !board.has_room(*host, piece)) continue;
    const std::size_t neighbours = piece.count_in_zone(*host, repair.from);
    const bool stands_in = best != nullptr && neighbours == fewest && best->is_busy() &&
                           !host->is_busy() &&
                           host->load <= std::max(board.mean_load, best->load + board.margin());
    if (neighbours >= fewest && !stands_in) continue;
    best = host;
    fewest = neighbours;
  }
  return best;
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
