#include "nodes/raft/witness/past.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <cstddef>
#include <cstdint>
#include <vector>

#include "nodes/replica/member_file.h"

namespace plumbline::witness {
namespace {

// True is a start, and false is a synced record.
using Events = std::vector<bool>;

struct AgingDisk {
  Past past{.replica = ReplicaId(1), .starts = 1, .recent = {{}}};
  std::uint64_t synced = 0;

  AgingDisk after(const Events& events, std::uint32_t token) const {
    AgingDisk next = *this;
    for (const bool starts : events) {
      if (starts) next.past.add_start(token, next.synced);
      if (!starts) ++next.synced;
    }
    return next;
  }
  bool includes(const AgingDisk& other) const {
    return past.includes({other.past.replica, other.past.latest(), other.synced}, synced);
  }
};

RC_GTEST_PROP(Past, IncludesEachEarlierState, (const Events& before, const Events& since)) {
  const AgingDisk earlier = AgingDisk().after(before, 1);
  RC_ASSERT(earlier.after(since, 2).includes(earlier));
}

RC_GTEST_PROP(Past, CopyLacksLaterStatesAlsoAfterItHasRun,
              (const Events& before, const Events& lost, const Events& since)) {
  const AgingDisk copy = AgingDisk().after(before, 1);
  const AgingDisk put_back = copy.after({true}, 3).after(since, 3);
  RC_PRE(!lost.empty() && put_back.past.starts - copy.past.starts < Past::kStartsKept);
  RC_ASSERT(!put_back.includes(copy.after(lost, 2)));
}

TEST(Past, StartThatIsNoLongerKeptAccusesNobody) {
  const AgingDisk other = AgingDisk().after({true}, 1);
  EXPECT_FALSE(AgingDisk().after(Events(Past::kStartsKept, true), 2).includes(other));
  EXPECT_TRUE(AgingDisk().after(Events(Past::kStartsKept + 1, true), 2).includes(other));
}

RC_GTEST_PROP(Past, IsDecodedOnlyIfUnchanged, (const Events& events, std::uint32_t token)) {
  Past past = AgingDisk().after(events, token).past;
  past.stage = static_cast<Past::Stage>(*rc::gen::inRange(0, 3));
  past.is_inherited = *rc::gen::arbitrary<bool>();
  Bytes bytes = replica::encode_past(past);
  RC_ASSERT(replica::decode_past(bytes) == past);
  bytes[*rc::gen::inRange<std::size_t>(0, bytes.size())] ^= 1;
  RC_ASSERT(!replica::decode_past(bytes));
}

}  // namespace
}  // namespace plumbline::witness
