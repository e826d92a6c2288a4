#include "nodes/partition/pipeline/lineage.h"

#include <algorithm>

#include "nodes/base/hash.h"
#include "nodes/partition/pipeline/stages.h"
#include "nodes/partition/placement/range.h"

namespace plumbline::pipeline {
namespace {

mkv::BinlogPlace last_place(const mkv::GroupState& state) {
  mkv::BinlogPlace place;
  place.set_partition(state.shape().id());
  place.set_start(state.shape().start());
  place.set_birth(state.birth() != 0 ? state.birth() : state.identity());
  place.set_position(state.position());
  return place;
}

mkv::Turn begin_turn(mkv::GroupState& state, const Bytes& former_end) {
  mkv::Turn turn;
  turn.set_previous(state.last_turn());
  turn.set_former_end(former_end);
  state.set_last_turn(state.position());
  return turn;
}

void drop_merged_if(mkv::GroupState& state, const auto& is_dropped) {
  auto& all = *state.mutable_merged();
  all.erase(std::remove_if(all.begin(), all.end(), is_dropped), all.end());
}

void keep_own_merged(mkv::GroupState& state) {
  drop_merged_if(state, [&](const mkv::MergedBinlog& one) {
    return !placement::range_of(state.shape()).contains(one.info().last().start());
  });
}

}  // namespace

mkv::BinlogInfo describe_binlog(const mkv::GroupState& state) {
  mkv::BinlogInfo info;
  *info.mutable_last() = last_place(state);
  info.set_end(state.shape().end());
  info.set_dropped(state.dropped());
  info.set_last_turn(state.last_turn());
  if (state.has_parent()) *info.mutable_parent() = state.parent();
  info.set_is_old(state.birth() == 0);
  return info;
}

void renew_binlog(mkv::GroupState& state, std::uint64_t step) {
  state.set_birth(combine(state.identity(), step));
  state.set_dropped(state.position());
  state.clear_parent();
  state.clear_last_turn();
}

mkv::Turn link_split(mkv::GroupState& state, std::vector<mkv::GroupState>& children) {
  mkv::Turn turn = begin_turn(state, children.back().shape().end());
  keep_own_merged(state);
  for (mkv::GroupState& child : children) {
    keep_own_merged(child);
    renew_binlog(child, child.shape().version());
    *child.mutable_parent() = last_place(state);
    (*turn.add_children() = last_place(child)).set_position(1);
  }
  return turn;
}

mkv::Turn link_merge(mkv::GroupState& state, const mkv::GroupState& source) {
  mkv::Turn turn = begin_turn(state, source.shape().start());
  *turn.mutable_source() = last_place(source);
  auto& all = *state.mutable_merged();
  all.MergeFrom(source.merged());
  mkv::MergedBinlog& added = *all.Add();
  added.set_group(source.shape().group());
  added.set_changes_left(binlog_length(state.shape()));
  *added.mutable_info() = describe_binlog(source);
  *added.mutable_info()->mutable_heir() = last_place(state);
  const auto ends_sooner = [](const mkv::MergedBinlog& one, const mkv::MergedBinlog& other) {
    return one.changes_left() < other.changes_left();
  };
  while (all.size() > kMergedBinlogsMax)
    all.erase(std::min_element(all.begin(), all.end(), ends_sooner));
  return turn;
}

void age_merged_binlogs(mkv::GroupState& state) {
  for (mkv::MergedBinlog& one : *state.mutable_merged())
    one.set_changes_left(one.changes_left() - 1);
  drop_merged_if(state, [](const mkv::MergedBinlog& one) { return one.changes_left() == 0; });
}

}  // namespace plumbline::pipeline
