#include "scenarios/stores/partition/row_history.h"

#include <algorithm>
#include <iterator>

namespace plumbline::scenarios::reference {
namespace {

const mkv::Row* find_version(const std::map<Tick, mkv::Row>& versions, Tick tick) {
  const auto later = versions.upper_bound(tick);
  if (later == versions.begin() || std::prev(later)->second.absent()) return nullptr;
  return &std::prev(later)->second;
}

}  // namespace

void RowHistory::show(Tick tick, const mkv::Row& row) {
  visible_[row.key()][tick] = row;
  expiring_.erase(row.key());
  if (row.expires() != 0) expiring_[row.key()] = row.expires();
}

void RowHistory::store(const mkv::GroupState& state, const mkv::Row& row) {
  stored_[row.key()][{state.shape().version(), state.timestamp()}] = row;
}

void RowHistory::expire(Tick tick, const mkv::GroupState& state) {
  for (auto next = expiring_.lower_bound(state.shape().start());
       next != expiring_.end() && lies_in(next->first, state.shape());) {
    const auto one = next++;
    if (one->second <= state.timestamp()) show(tick, absent_row(one->first));
  }
}

void RowHistory::purge(Tick tick, const mkv::GroupState& state) {
  for (const auto& [key, versions] : visible_) {
    if (!lies_in(key, state.shape())) continue;
    show(tick, absent_row(key));
    store(state, absent_row(key));
  }
}

mkv::Row RowHistory::visible(const Bytes& key, Tick tick) const {
  const auto found = visible_.find(key);
  const mkv::Row* const row = found == visible_.end() ? nullptr : find_version(found->second, tick);
  return row == nullptr ? absent_row(key) : *row;
}

std::vector<const mkv::Row*> RowHistory::visible(const Bytes& start, const Bytes& end,
                                                 Tick tick) const {
  std::vector<const mkv::Row*> rows;
  for (auto one = visible_.lower_bound(start);
       one != visible_.end() && (end.empty() || one->first < end); ++one) {
    if (const mkv::Row* const row = find_version(one->second, tick)) rows.push_back(row);
  }
  return rows;
}

std::vector<const mkv::Row*> RowHistory::stored(const mkv::Shape& shape,
                                                std::uint64_t timestamp) const {
  std::vector<const mkv::Row*> rows;
  for (auto one = stored_.lower_bound(shape.start());
       one != stored_.end() && lies_in(one->first, shape); ++one) {
    const auto last = std::find_if(one->second.rbegin(), one->second.rend(), [&](const auto& at) {
      return at.first.first <= shape.version() && at.first.second <= timestamp;
    });
    if (last != one->second.rend() && is_alive(last->second, timestamp))
      rows.push_back(&last->second);
  }
  return rows;
}

std::uint64_t RowHistory::stored_at(const mkv::Row& row) const {
  if (!stored_.contains(row.key())) return 0;
  for (const auto& [age, own] : stored_.at(row.key())) {
    if (own.etag() == row.etag()) return age.second;
  }
  return 0;
}

std::uint64_t RowHistory::most_bytes(const mkv::Shape& shape) const {
  std::uint64_t bytes = 0;
  for (auto one = stored_.lower_bound(shape.start());
       one != stored_.end() && lies_in(one->first, shape); ++one) {
    std::uint64_t most = 0;
    for (const auto& [age, row] : one->second) {
      if (!row.absent()) most = std::max(most, row.key().size() + row.value().size());
    }
    bytes += most;
  }
  return bytes;
}

}  // namespace plumbline::scenarios::reference
