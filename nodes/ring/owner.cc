#include "nodes/ring/owner.h"

#include <algorithm>
#include <set>
#include <utility>

#include "nodes/base/hash.h"
#include "nodes/base/marks.h"
#include "nodes/ring/codec.h"

namespace plumbline::ring {

void Owner::receive(NodeId from, Message request) {
  using Kind = Message::Kind;
  if (!local_.is_trusted()) return;  // the sender asks again
  if (request.kind == Kind::kWrite || request.kind == Kind::kWriteBack) {
    return store(from, std::move(request));
  }
  if (open_.used() >= options_.requests_max) return;  // the sender asks again
  world_.tasks.spawn(
      "ring.owner", [this, from, request = std::move(request), place = open_.take()](Yield& yield) {
        yield.set_cancellation(Cancellation::make());  // the sender is its client
        Message answer = request.kind == Kind::kCompare ? compare(from)
                         : request.kind == Kind::kPull  ? pull(yield, request)
                                                        : get(yield, request);
        marks::may_stall(yield, "ring.answer_read");
        // Under a later view, the node may have removed what it was asked for.
        if (request.stamp != local_.stamp()) answer = {.kind = answer.kind, .refused = true};
        answer.stamp = request.stamp;
        answer.call = request.call;
        remote_.send(from, std::move(answer));
      });
}

// A joining node without the members' fence could take a version that was deleted long ago.
bool Owner::takes_writes() const {
  const hash_ring::Record& record = local_.record();
  const bool joins = record.step == hash_ring::Step::kCopying &&
                     find_member(record.members, world_.self) == nullptr;
  return local_.state().whole && (!joins || local_.state().informed == record.epoch);
}

void Owner::store(NodeId from, Message request) {
  const auto answer = [this, from, stamp = request.stamp, call = request.call](bool stored) {
    remote_.send(
        from, {.kind = Message::Kind::kStored, .stamp = stamp, .call = call, .refused = !stored});
  };
  if (!takes_writes()) return answer(false);
  const bool is_new = request.kind == Message::Kind::kWrite;
  local_.add_or_update(request.stamp, is_new ? quorum::Origin::kWriter : quorum::Origin::kOwner,
                       std::move(request.entries), answer);
}

Message Owner::get(Yield& yield, const Message& request) {
  // An empty disk would answer "absent" for a key that the node has acknowledged on its lost disk.
  Message answer{.kind = Message::Kind::kCopy, .refused = !local_.state().whole};
  if (answer.refused) return answer;
  const Bytes& key = request.entries.front().key;
  const bool with_value = request.kind == Message::Kind::kGet;
  answer.entries.push_back(
      {.copy = with_value ? local_.get(yield, key) : local_.get_no_value(yield, key)});
  return answer;
}

Message Owner::compare(NodeId from) const {
  const Digests& digests = local_.digests();
  Message answer{.kind = Message::Kind::kPage, .refused = !digests.is_complete()};
  for (const std::size_t range : digests.shared(world_.self, from)) {
    answer.digests.push_back(digests.of_range(range));
  }
  return answer;
}

Message Owner::pull(Yield& yield, const Message& request) {
  const std::set<std::uint64_t> known(request.digests.begin(), request.digests.end());
  const Page page = local_.scan(yield, std::max<Bytes>(request.from, kCopiesBegin),
                                std::min<Bytes>(request.until, kCopiesEnd));
  Message answer{.kind = Message::Kind::kPage, .until = page.until};
  // Tombstones are sent like values. Otherwise an owner that has missed a delete keeps the value.
  for (const Row& row : page.rows) {
    if (known.contains(hash_bytes(*row.value))) continue;
    answer.entries.push_back(local_.decode(yield, *row.value));
  }
  return answer;
}

}  // namespace plumbline::ring
