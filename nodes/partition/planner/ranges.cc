// Splits and merges.

#include <functional>

#include "nodes/partition/placement/policy.h"
#include "nodes/partition/placement/shape.h"
#include "nodes/partition/planner/board.h"

namespace plumbline::planner {
namespace {

bool may_merge(const Board& board, const Piece& piece) {
  const auto stays = [&](const Host* one) {
    return !one->is_draining && one->free_bytes >= board.survey.limits.reserve_bytes();
  };
  return piece.report->is_idle && piece.report->is_fresh && piece.pin == mkv::FREE &&
         piece.has_log && !piece.is_vacant && piece.is_whole() &&
         std::ranges::all_of(piece.hosts(), stays);
}

std::size_t crowding_of(const Piece& piece) {
  std::size_t pairs = 0;
  for (const Host* const host : piece.hosts()) pairs += piece.count_in_zone(*host, host);
  return pairs;
}

// The keys of the source must not end up with fewer copies, or in fewer zones.
bool belong_together(const Board& board, const Piece& target, const Piece& source) {
  return may_merge(board, target) && may_merge(board, source) &&
         *target.report->bytes + *source.report->bytes <= board.survey.limits.merge_bytes() &&
         target.count == source.count && crowding_of(target) <= crowding_of(source) &&
         placement::are_alike(target.shape(), source.shape());
}

// The registry would move the source too, but it knows neither zones nor limits.
void gather(Board& board, const Piece& target, Piece& source) {
  for (Host* const to : target.hosts()) {
    if (source.is_on(to) || source.has_just_left(*to) || !board.has_room(*to, source)) continue;
    for (Host* const from : source.hosts()) {
      if (target.is_on(from) || source.count_in_zone(*to, from) > source.count_in_zone(*from, from))
        continue;
      if (board.may_copy(*to) && board.may_copy(*source.leader))
        return board.move(Reason::kGather, source, from, *to);
    }
  }
}

}  // namespace

void plan_splits(Board& board) {
  std::vector<Piece*> large;
  for (Piece& piece : board.pieces) {
    if (piece.report->bytes <= board.survey.limits.split_bytes() || piece.is_vacant) continue;
    // Under another policy, a transaction on keys of both halves would be refused from then on.
    if (!placement::guarantee_of(piece.shape().policy()).votes || piece.report->middle.empty()) {
      board.note(Obstacle::kIndivisible, piece);
    } else if (board.has_unlisted_group()) {
      board.note(Obstacle::kUnlistedGroup, piece);
    } else if (piece.is_ready() && !piece.is_healing && piece.leader->free_bytes > 0) {
      large.push_back(&piece);
    }
  }
  std::ranges::stable_sort(large, std::greater(), &Piece::weight);
  for (Piece* const piece : large) {
    if (!board.may_add_job()) return;
    board.add_job(Reason::kSplit, *piece, mkv::Job::SPLIT).add_keys(piece->report->middle);
  }
}

void plan_merges(Board& board) {
  for (std::size_t i = 1; i < board.pieces.size(); ++i) {
    Piece& target = board.pieces[i - 1];
    Piece& source = board.pieces[i];
    if (!belong_together(board, target, source)) continue;
    if (target.is_ready() && source.is_ready() && board.may_add_job()) {
      if (std::ranges::is_permutation(target.hosts(), source.hosts())) {
        board.add_job(Reason::kMerge, target, mkv::Job::MERGE);
      } else {
        gather(board, target, source);
      }
    }
    // Also while the pair waits, so that no other step pulls it apart.
    target.is_taken = source.is_taken = true;
    ++i;
  }
}

}  // namespace plumbline::planner
