// Evens out bytes and leaders. A step takes less from one node to another than they differ by. So
// each step lowers the sum of the squares of the loads, and the steps end.

#include <set>

#include "nodes/partition/planner/board.h"

namespace plumbline::planner {
namespace {

// The loads count as known if at most one group in this many has no size.
constexpr std::size_t kUnknownShare = 20;
// A difference in leaders of one part in this many is left alone.
constexpr std::uint32_t kLeaderShare = 20;

struct Donor {
  Host* host = nullptr;
  std::vector<Piece*> pieces = {};  // that may move
  std::uint64_t lightest = UINT64_MAX;
};

struct Offer {
  Piece* best = nullptr;
  bool zone_fits = false;  // any of the donor's pieces
};

// The piece that leaves the least difference between the two nodes, which may still change by
// `gap`.
Offer find_offer(Board& board, const Donor& donor, const Host& to, std::uint64_t gap) {
  const std::uint64_t ideal = (donor.host->load - to.load) / 2;
  const auto error_of = [ideal](const Piece* one) {
    return std::max(one->weight, ideal) - std::min(one->weight, ideal);
  };
  Offer offer;
  for (Piece* const piece : donor.pieces) {
    if (piece->count_in_zone(to, donor.host) > piece->count_in_zone(*donor.host, donor.host))
      continue;
    offer.zone_fits = true;
    if (piece->weight >= gap || piece->is_taken || piece->is_on(&to) || piece->has_just_left(to) ||
        !board.has_room(to, *piece) || !board.may_copy(*piece->leader))
      continue;
    if (offer.best == nullptr || error_of(piece) < error_of(offer.best)) offer.best = piece;
    if (to.is_busy()) break;
  }
  return offer;
}

bool give_one(Board& board, const Donor& donor) {
  std::set<std::size_t> closed_zones;
  bool has_better_taker = false;
  for (Host* const to : board.takers) {
    const std::uint64_t level = to->load + board.margin();
    if (donor.host->load <= level + donor.lightest) break;
    // A node near the mean would only pass the bytes on to the busy one later.
    if (has_better_taker && level >= board.mean_load) break;
    if (closed_zones.contains(to->zone_number)) continue;
    const Offer offer = find_offer(board, donor, *to, donor.host->load - level);
    if (!offer.zone_fits) closed_zones.insert(to->zone_number);
    if (offer.best == nullptr) continue;
    has_better_taker = true;
    if (!board.may_copy(*to)) continue;
    board.move(Reason::kBalance, *offer.best, donor.host, *to);
    return true;
  }
  return false;
}

std::vector<Donor> find_donors(Board& board) {
  std::vector<Donor> donors(board.hosts.size());
  for (Piece& piece : board.pieces) {
    if (!piece.is_ready() || !piece.is_whole() || piece.pin != mkv::FREE || !piece.report->bytes)
      continue;
    for (Host* const host : piece.hosts()) {
      Donor& donor = donors[host->index];
      donor.host = host;
      donor.pieces.push_back(&piece);
      donor.lightest = std::min(donor.lightest, piece.weight);
    }
  }
  std::erase_if(donors, [](const Donor& one) { return one.pieces.empty(); });
  return donors;
}

}  // namespace

void balance_bytes(Board& board) {
  if (board.unknown_sizes * kUnknownShare > board.pieces.size()) return;
  std::vector<Donor> donors = find_donors(board);
  while (!donors.empty() && board.may_add_job()) {
    const auto fullest =
        std::ranges::max_element(donors, {}, [](const Donor& one) { return one.host->load; });
    if (!give_one(board, *fullest)) donors.erase(fullest);
  }
}

void balance_leaders(Board& board) {
  std::size_t transfers = 0;
  for (Piece& piece : board.pieces) {
    if (!piece.is_ready()) continue;
    Host& from = *piece.leader;
    Host* to = &from;
    for (Host* const host : piece.hosts()) {
      if (host->leaders < to->leaders && host->health == Health::kUp && !host->is_draining &&
          host->free_bytes >= board.survey.limits.reserve_bytes())
        to = host;
    }
    if (from.leaders - to->leaders <= 1 + to->leaders / kLeaderShare || piece.is_healing ||
        !piece.report->may_transfer)
      continue;
    Step& step = board.add_step(Reason::kLead, piece);
    step.from = from.node;
    step.to = to->node;
    --from.leaders;
    ++to->leaders;
    if (++transfers == kTransfersMax) return;
  }
}

}  // namespace plumbline::planner
