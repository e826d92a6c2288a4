// One quorum round, at the node that the client has asked. quorum::Operation decides; this file
// sends and waits.
//
// 1. Ask the owners of the key for their copies, until R have answered.
// 2. Send the new copy of a write, or the joined copy of a read, until W owners have it on disk.
// 3. After a write, prepare a hint for each owner that has not confirmed it.
//
// Each message has the stamp of its sender's view of the ring. Quorums of different views need not
// overlap, so a quorum consists of answers with one stamp.

#include "nodes/ring/processor.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "nodes/fiber/read_in_room.h"
#include "nodes/ring/hints.h"

namespace plumbline::ring {
namespace {

using quorum::Operation;

const trace::Probe kSentOn{"ring.read_sends_copy_on", trace::Probe::Need::kOptional};
const trace::Probe kRequestDropped{"ring.request_dropped", trace::Probe::Need::kOptional};
const trace::Probe kRedirected{"ring.operation_meets_new_ring", trace::Probe::Need::kOptional};

// The copies of the owners, and the joined one.
constexpr std::size_t kReadBytesMax = 4 * kValueBytesMax;
constexpr Duration kReadTurn = milliseconds(250);

// The count of starts begins again on an empty disk, so versions name a start by a random number.
Incarnation draw_incarnation(World& world) {
  return Incarnation(static_cast<std::uint32_t>(world.random.bits(Key("ring.incarnation"))));
}

// The more operations are open, the longer their requests wait in the owners' queues. Repeating
// them all at the usual rate would multiply that load.
Duration wait_for_answers(std::size_t open) {
  constexpr std::size_t kOpenPerStep = 24;
  constexpr std::size_t kStepsMax = 10;
  return kAskAgainAfter * static_cast<std::int64_t>(std::min(1 + open / kOpenPerStep, kStepsMax));
}

}  // namespace

Processor::Processor(World& world, const Options& options, LocalKVRepo& local, RemoteKVRepo& remote,
                     Hints& hints)
    : world_(world),
      options_(options),
      local_(local),
      remote_(remote),
      hints_(hints),
      clock_(world.self, draw_incarnation(world)) {
  local.on_view([this] {
    for (auto& [call, changed] : open_) changed.set();
  });
}

Answer Processor::get(Yield& yield, const Bytes& key) {
  // A read that waits for silent owners gives up its turn, so that other keys stay available.
  const auto turn = std::make_shared<Room>(wait_to_read(yield, world_, kReadBytesMax));
  const TimerId timer =
      world_.tasks.call_at(world_.clock.now() + kReadTurn, [turn] { turn->reset(); });
  Answer answer = run(yield, key, Operation(key, *options_.merger));
  world_.tasks.cancel_timer(timer);
  turn->reset();
  return answer;
}

Answer Processor::add_or_update(Yield& yield, const Bytes& key, Bytes value) {
  const std::size_t bytes = value.size();
  return run(yield, key, Operation(std::move(value)), bytes);
}

Answer Processor::remove(Yield& yield, const Bytes& key) {
  return run(yield, key, Operation(std::nullopt));
}

Answer Processor::run(Yield& yield, const Bytes& key, Operation operation, std::size_t bytes) {
  ++counts_.requests;
  const Instant begin = world_.clock.now();
  const Done done = listener_ ? listener_(key, operation.writes()) : Done();
  bool has_space = true;
  const Instant end = begin + options_.timeout;
  const WriteWindow::Pass pass = operation.writes() ? window_.enter(yield, bytes, end) : nullptr;
  const bool is_overloaded = open_.size() >= options_.requests_max;
  const bool is_shed = operation.writes() && !pass;
  if (!is_overloaded && !is_shed) has_space = coordinate(yield, key, operation, end);
  // An operation that is still open fails here, or its outcome is unknown if it may be stored.
  operation.give_up();
  const std::optional<Bytes>& value = operation.copy().value;
  if (operation.outcome() != quorum::Outcome::kDone) {
    ++counts_.errors;
  } else {
    ++(operation.writes() ? counts_.writes : value ? counts_.hits : counts_.misses);
    counts_.bytes += value ? value->size() : 0;
    if (done) done(operation.copy());
  }
  counts_.time = counts_.time + (world_.clock.now() - begin);
  return {operation.outcome(), operation.copy(), !has_space, is_overloaded, is_shed};
}

bool Processor::coordinate(Yield& yield, const Bytes& key, Operation& operation, Instant end) {
  std::uint64_t stamp = 0;
  RemoteKVRepo::Call call(remote_, [&](NodeId from, Message answer) {
    // A refusal is no vote: the owner stays silent() and is asked again. An answer under another
    // view may come from a disk that has been lost since, or from a former owner.
    if (answer.refused || answer.stamp != stamp) return;
    const Operation::Phase phase = operation.phase();
    if (answer.kind == Message::Kind::kStored) {
      operation.receive_stored(from);
    } else if (answer.kind == Message::Kind::kCopy) {
      operation.receive_copy(from, answer.entries.front().copy, clock_, remote_.time_for_version());
    }
    if (operation.phase() != phase) open_.at(answer.call).set();
  });
  fiber::Event& changed = open_[call.number()];
  bool has_space = true;
  while (operation.outcome() == quorum::Outcome::kOpen && world_.clock.now() < end) {
    // In step 2, giving up would only leave the work to hints and repairs.
    if (operation.phase() == Operation::Phase::kAsk && yield.cancellation().is_cancelled()) {
      world_.trace.reached(kRequestDropped);
      break;
    }
    // Under a new view, the operation counts its quorum again, among the owners of that view.
    if (stamp != local_.stamp()) {
      if (stamp != 0) world_.trace.reached(kRedirected);
      stamp = local_.stamp();
      operation.follow(local_.plan_of(key));
    }
    // If full disks are known before step 2, the write fails without leaving a copy. Deletes go on,
    // because they free space.
    has_space = !operation.writes_value() || !remote_.lacks_space(operation.plan());
    if (!has_space) break;
    // Messages may be lost, and owners join copies, so a request is simply repeated. No other node
    // stands in for a silent owner (a sloppy quorum), because a read quorum could miss that node.
    changed.clear();
    ask_silent(call, key, operation);
    changed.wait_until(yield, world_.tasks,
                       std::min(end, world_.clock.now() + wait_for_answers(open_.size())));
  }
  open_.erase(call.number());
  // A write that ends in step 1 is reported as failed, so no hint may make it take effect later.
  if (operation.writes() && operation.phase() != Operation::Phase::kAsk) {
    hints_.expect(call.number(), operation.silent(), {key, operation.copy()});
  }
  return has_space;
}

void Processor::ask_silent(RemoteKVRepo::Call& call, const Bytes& key, const Operation& operation) {
  const bool stores = operation.phase() == Operation::Phase::kStore;
  if (stores && !operation.writes()) world_.trace.reached(kSentOn);
  for (const NodeId owner : operation.silent()) {
    if (stores) {
      // The fence applies only to writers. A read must be able to send on a copy of any age.
      const auto origin = operation.writes() ? quorum::Origin::kWriter : quorum::Origin::kOwner;
      remote_.add_or_update(call, owner, {key, operation.copy()}, origin);
    } else if (operation.writes()) {
      remote_.get_no_value(call, owner, key);
    } else {
      remote_.get(call, owner, key);
    }
  }
}

}  // namespace plumbline::ring
