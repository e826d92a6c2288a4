#include "nodes/replica/snapshot_pipe.h"

#include <algorithm>

#include "nodes/base/assert.h"

namespace plumbline::replica {
namespace {

// A sender that has given up begins again before this, and continues where it was.
constexpr Duration kNextPieceWithin = seconds(15);

}  // namespace

Result<Bytes> SnapshotPipe::read(Yield& yield, std::uint64_t offset, std::size_t most) {
  PLUMB_ASSERT(offset == taken_, "a machine that unpacks must read its snapshot in order");
  const Instant deadline = world_.clock.now() + kNextPieceWithin;
  while (piece_.empty() && !is_abandoned_) {
    for_loader_.clear();
    if (!for_loader_.wait_until(yield, world_.tasks, deadline)) is_abandoned_ = true;
  }
  if (is_abandoned_) return Errc::kNotFound;
  Bytes bytes = piece_.substr(0, most);
  piece_.erase(0, bytes.size());
  taken_ += bytes.size();
  if (piece_.empty()) for_receiver_.set();
  return bytes;
}

void SnapshotPipe::end(const Status& loaded) {
  // The machine's own text for an error of this pipe does not matter.
  result_ = is_abandoned_ ? Status(Errc::kNotFound) : loaded;
  if (*result_ && taken_ != bytes_) result_ = Error{Errc::kInvalid, "the snapshot is too long"};
  for_receiver_.set();
}

Status SnapshotPipe::write(Yield& yield, BytesView piece) {
  piece_ = piece;
  for_loader_.set();
  while (!piece_.empty() && !result_) {
    for_receiver_.clear();
    for_receiver_.wait(yield);
  }
  return result_.value_or(Status());
}

Status SnapshotPipe::finish(Yield& yield) {
  while (!result_) {
    for_receiver_.clear();
    for_receiver_.wait(yield);
  }
  return *result_;
}

void SnapshotPipe::abandon() {
  is_abandoned_ = true;
  for_loader_.set();
}

}  // namespace plumbline::replica
