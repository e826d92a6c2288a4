#include "nodes/partition/pipeline/renewal.h"

#include <algorithm>

#include "nodes/base/restored_revision.h"
#include "nodes/partition/pipeline/apply.h"
#include "nodes/partition/pipeline/lineage.h"
#include "nodes/partition/pipeline/timestamps.h"

namespace plumbline::pipeline {
namespace {

std::uint64_t number_above(std::uint64_t saved, std::uint64_t time) {
  const WallTime now{microseconds(static_cast<std::int64_t>(time)).ns};
  return restored_revision(std::min(Revision(saved), kSavedRevisionMax), now).value;
}

}  // namespace

void skip_binlog(mkv::GroupState& state, std::uint64_t time) {
  state.set_position(number_above(state.position(), time));
  renew_binlog(state, state.position());
}

// The end of a transaction raises the timestamp to its etag, also if it has no rows here.
mkv::Command make_renewal(std::uint64_t time, std::uint64_t timestamp) {
  mkv::Command command;
  command.set_version(kCommandVersion);
  command.set_kind(mkv::Command::FINISH);
  command.set_time(time);
  command.set_follows_clock(true);
  command.mutable_txn()->set_etag(timestamp);
  command.set_renews_binlog(true);
  return command;
}

std::uint64_t first_timestamp(std::uint64_t time) { return time + 2 * kClockTolerance; }

std::optional<std::uint64_t> timestamp_beyond(const mkv::GroupState& newest, std::uint64_t time) {
  if (!is_stalled(newest, time)) return std::nullopt;
  return number_above(newest.timestamp(), time);
}

}  // namespace plumbline::pipeline
