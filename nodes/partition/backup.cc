// A backup of one instant, by a double collect (Afek et al., "Atomic Snapshots of Shared Memory",
// JACM 1993).
//
// 1. The leader of each group pins a linearizable read of its state, at a moment without locks.
// 2. All of them do so again. If no state differs, each group had that state between both rounds.
// 3. Writes go on, and the rows are read from the pins.
//
// Leaders pause writes during the rounds, because a busy store would never pass step 2. The backup
// does not rely on that pause: if a leader or a clock fails, a state differs.

#include "nodes/partition/backup.h"

#include <algorithm>

#include "nodes/base/hex.h"
#include "nodes/base/marks.h"
#include "nodes/base/why.h"
#include "nodes/partition/pins.h"
#include "nodes/service/backup/downloads.h"

namespace plumbline::partition {
namespace {

const trace::Probe kPinnedAgain{"partition.backup_round_repeated", trace::Probe::Need::kOptional};

constexpr int kPinRoundsMax = 6;
// So that a full node does not take the backup for stalled (backup::SlowReaders).
constexpr Duration kKeepPinsEvery = seconds(1);

bool has_same_state(const mkv::Reply& one, const mkv::Reply& other) {
  return one.state().SerializeAsString() == other.state().SerializeAsString();
}

// During a split or a merge, this node may not know all groups.
bool has_all_keys(const std::vector<mkv::Reply>& pins) {
  Bytes next;
  for (const mkv::Reply& pin : pins) {
    if (pin.shape().start() != next || pin.shape().end().empty() != (&pin == &pins.back()))
      return false;
    next = pin.shape().end();
  }
  return !pins.empty();
}

class WholeBackup {
 public:
  WholeBackup(Context& context, Directory& directory, Router& router, std::string name)
      : context_(context), directory_(directory), router_(router), name_(std::move(name)) {}

  Status begin(Yield& yield) {
    // A store from an earlier backup would have no partition.
    for (const Instant end = context_.after(kDataTimeMax); !context_.registry().is_created();) {
      if (context_.pause(yield, milliseconds(20), end)) continue;
      return Error{Errc::kRefused,
                   because(why::kNoPartition, "the store is being created; repeat the request")};
    }
    // If a group has no leader, the backup fails before it holds up the writes to the others.
    if (const auto pinged = ask_groups(yield, mkv::Call::PING); !pinged) return pinged.error();
    Status pinned = pin_one_instant(yield);
    send_to_nodes(pinned ? mkv::Call::KEEP_PINS : mkv::Call::DROP_PINS);
    return pinned;
  }

  Result<bool> add_page(Yield& yield, const backup::TakeRecord& add) {
    if (context_.world.clock.now() >
        kept_at_ + marks::limit("partition.keep_pins_early", kKeepPinsEvery, Duration()))
      send_to_nodes(mkv::Call::KEEP_PINS);
    const Status added = add_rows(yield, pins_[range_], add);
    if (added && range_ < pins_.size()) return true;
    send_to_nodes(mkv::Call::DROP_PINS);
    if (!added) return added.error();
    return false;
  }

 private:
  Status pin_one_instant(Yield& yield) {
    for (int round = 0; round < kPinRoundsMax; ++round) {
      if (round > 1) context_.world.trace.reached(kPinnedAgain);
      Result<std::vector<mkv::Reply>> pins = ask_groups(yield, mkv::Call::PIN);
      if (!pins) return pins.error();
      const bool is_one_instant = std::ranges::equal(*pins, pins_, has_same_state);
      pins_ = std::move(*pins);
      if (is_one_instant && has_all_keys(pins_)) return {};
      marks::may_stall(yield, "partition.backup_round");
    }
    return Error{Errc::kRefused, because(why::kPartitionsChanging,
                                         "the partitions are changing; repeat the request")};
  }

  // Empty if a merge has ended one of them meanwhile.
  Result<std::vector<mkv::Reply>> ask_groups(Yield& yield, mkv::Call::Kind kind) {
    const std::vector<mkv::Partition> ranges = directory_.describe_all();
    std::vector<mkv::Call> calls;
    for (const mkv::Partition& range : ranges) calls.push_back(call_of(kind, range.group()));
    std::vector<mkv::Reply> replies = router_.send_all(yield, calls);
    for (std::size_t i = 0; i < replies.size(); ++i) {
      if (replies[i].fate() == mkv::Reply::DONE) continue;
      if (directory_.group_of(ranges[i].start()).value != ranges[i].group())
        return std::vector<mkv::Reply>();
      const std::string& why = replies[i].detail();
      return Error{
          Errc::kRefused,
          because(why::kHindered, "cannot read " + placement::describe(range_of(ranges[i]))) +
              ": " + (why.empty() ? "no leader has answered in time; see `plumbctl status`" : why)};
    }
    return replies;
  }

  Status add_rows(Yield& yield, const mkv::Reply& pin, const backup::TakeRecord& add) {
    mkv::Call call = call_of(mkv::Call::READ_PIN, pin.shape().group());
    call.set_node(pin.position().node());
    call.set_key(from_);
    const mkv::Reply page = router_.send(yield, call, context_.after(kDataTimeMax));
    // A late PIN of an earlier round may have replaced the pin.
    if (page.fate() != mkv::Reply::DONE || !has_same_state(page, pin))
      return Error{Errc::kRefused,
                   "node " + std::to_string(call.node()) +
                       " has failed meanwhile, or has needed the space of the old rows"};
    Status added = from_.empty() ? add("", encode_range(pin.state())) : Status();
    const auto& rows = page.response().rows();
    for (int i = 0; added && i < rows.size(); ++i) {
      if (!pipeline::has_expired(rows[i], pin.state().timestamp()))
        added = add(rows[i].key(), encode_row(rows[i]));
    }
    from_ = rows.empty() ? Bytes() : placement::key_after(rows.rbegin()->key());
    if (rows.empty()) ++range_;
    return added;
  }

  Bytes encode_range(mkv::GroupState state) const {
    const placement::Registry& registry = context_.registry();
    state.set_keeps_range(registry.state().planner() == mkv::OFF ||
                          registry.find(state.shape().start())->pin() != mkv::FREE);
    return state.SerializeAsString();
  }

  // It does not wait, because a node that is down has no pins.
  void send_to_nodes(mkv::Call::Kind kind) {
    kept_at_ = context_.world.clock.now();
    std::vector<mkv::Call> calls;
    for (const NodeId node : directory_.nodes_of(kRegistryGroup))
      calls.emplace_back(call_of(kind, kRegistryGroup.value)).set_node(node.value);
    context_.world.tasks.spawn(
        "pins", [&router = router_, calls](Yield& yield) { router.send_all(yield, calls); });
  }

  mkv::Call call_of(mkv::Call::Kind kind, std::uint32_t group) const {
    mkv::Call call;
    call.set_kind(kind);
    call.set_group(group);
    call.set_path(name_);
    return call;
  }

  Context& context_;
  Directory& directory_;
  Router& router_;
  const std::string name_;
  std::vector<mkv::Reply> pins_;  // in the order of their keys
  std::size_t range_ = 0;         // the next page is of this pin, from this key on
  Bytes from_;
  Instant kept_at_;
};

}  // namespace

void add_backup_route(http1::Server& server, Context& context, Directory& directory,
                      Router& router) {
  using backup::Downloads;
  const auto downloads =
      std::make_shared<Downloads>(context.world, "partition", context.node.options().notice);
  auto answer = [&, downloads, count = std::uint64_t{0}](
                    Yield& yield, const http1::Request& request) mutable -> http1::Response {
    if (!router.has_token(request.headers))
      return {.status = 401, .body = "a backup needs the secret of --admin-token-file\n"};
    return downloads->answer(yield, request, [&]() -> Result<Downloads::AddPage> {
      const std::uint64_t name = context.world.random.bits(Key("partition.backup").with(++count));
      const auto whole = std::make_shared<WholeBackup>(context, directory, router, hex16(name));
      if (const Status begun = whole->begin(yield); !begun) return begun.error();
      return Downloads::AddPage(std::bind_front(&WholeBackup::add_page, whole));
    });
  };
  server.add("GET", backup::kPath, std::move(answer));
}

}  // namespace plumbline::partition
