#include "scenarios/stores/partition/binlog_judge.h"

#include <algorithm>

#include "nodes/partition/placement/range.h"

namespace plumbline::scenarios::reference {
namespace {

constexpr const char* kFollowed = "the binlog has no gap";
// The last step of a new store. No client can list the partitions before its end.
constexpr std::uint64_t kFoundingSplit = 3;

}  // namespace

void BinlogJudge::apply(const mkv::GroupState& state, const mkv::Command& command,
                        const pipeline::Effects& effects) {
  if (effects.reshaped && command.kind() == mkv::Command::CLOSE) keeps_all_ = false;
  if (!effects.change) return;
  const bool is_unlinked = effects.change->has_end() && !command.links_binlogs() &&
                           (command.step().number() > kFoundingSplit || !changes_.empty());
  if (is_unlinked || ++count_ > binlog_length(state.shape())) keeps_all_ = false;
  for (const mkv::Row& row : effects.change->rows())
    changes_[row.key()].emplace_back(effects.change->timestamp(), row);
}

BinlogJudge::Counts BinlogJudge::counts() const {
  Counts all;
  for (const auto& [key, changes] : changes_) all[key] = changes.size();
  return all;
}

void BinlogJudge::begin(Reader& reader) const {
  if (!keeps_all_) reader.optional = counts();
}

void BinlogJudge::receive(Reader& reader, const mkv::Change& change) const {
  for (const mkv::Row& row : change.rows()) {
    const std::string text = "a reader receives a change of " + placement::quote(row.key());
    if (!changes_.contains(row.key()) ||
        !placement::Range{reader.start, reader.end}.contains(row.key()))
      return fail_(kFollowed, text + ", which is outside its range, or was never written");
    const auto& all = changes_.at(row.key());
    const auto is_it = [&](const auto& one) {
      return one.first == change.timestamp() && are_equal(one.second, row);
    };
    const auto place = static_cast<std::size_t>(std::ranges::find_if(all, is_it) - all.begin());
    const std::size_t passed = std::exchange(reader.passed[row.key()], place + 1);
    if (place == all.size()) return fail_(kFollowed, text + " that no partition has made");
    if (place < passed) return fail_(kFollowed, text + " again, or after a later one");
    if (place > (passed == 0 ? reader.optional[row.key()] : passed))
      return fail_(kFollowed, text + " without the one before it");
  }
}

void BinlogJudge::check_complete(Reader& reader, const Counts& earlier) const {
  for (const auto& [key, count] : earlier) {
    const std::size_t passed = reader.passed[key] == 0 ? reader.optional[key] : reader.passed[key];
    if (passed < count && placement::Range{reader.start, reader.end}.contains(key))
      fail_(kFollowed, "a reader has caught up, but lacks a change of " + placement::quote(key));
  }
}

void BinlogJudge::check_gap(const std::string& why) const {
  if (keeps_all_) fail_(kFollowed, "all changes are kept, but a reader stops: " + why);
}

}  // namespace plumbline::scenarios::reference
