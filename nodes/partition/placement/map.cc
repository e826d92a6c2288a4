#include "nodes/partition/placement/map.h"

#include <iterator>
#include <utility>

#include "nodes/base/assert.h"
#include "nodes/partition/placement/range.h"

namespace plumbline::placement {
namespace {

// The leader that is known in a later term may have failed, and then any other is worth a try.
bool replaces(const mkv::Partition& news, const mkv::Partition& known) {
  if (news.version() != known.version()) return news.version() > known.version();
  return known.leader() == 0 || news.term() > known.term() ||
         (news.term() == known.term() && news.leader() != 0);
}

}  // namespace

const Map::Known& Map::at(BytesView key) const {
  PLUMB_ASSERT(pieces_.begin()->first.empty(), "the pieces cover all keys");
  return std::prev(pieces_.upper_bound(key))->second;
}

const mkv::Partition* Map::find(BytesView key) const { return at(key).get(); }

void Map::take(mkv::Partition partition) {
  const Known news = std::make_shared<mkv::Partition>(std::move(partition));
  const Range range = range_of(*news);
  if (range.empty()) return;
  const auto end =
      range.end.empty() ? pieces_.end() : pieces_.emplace(range.end, at(range.end)).first;
  // Answers arrive in any order, so each piece of the range keeps the newer of both. After a merge,
  // the range covers several pieces, and one that was skipped would point to an ended group.
  bool continues = false;
  for (auto piece = pieces_.emplace(range.start, at(range.start)).first; piece != end;) {
    const bool is_older = piece->second == nullptr || replaces(*news, *piece->second);
    if (is_older) piece->second = news;
    piece = is_older && continues ? pieces_.erase(piece) : std::next(piece);
    continues = is_older;
  }
  PLUMB_ASSERT(at(range.start) != nullptr);
}

void Map::forget_leader(BytesView key) {
  if (const Known& known = at(key)) known->set_leader(0);
}

Bytes address_of_leader(const mkv::Partition& partition) {
  for (const mkv::Node& node : partition.nodes()) {
    if (node.number() == partition.leader()) return node.address();
  }
  return {};
}

}  // namespace plumbline::placement
