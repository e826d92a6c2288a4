#include "nodes/map/backup.h"

#include "nodes/base/little_endian.h"
#include "nodes/base/marks.h"
#include "nodes/base/restored_revision.h"
#include "nodes/base/why.h"
#include "nodes/machine/memory_capture.h"
#include "nodes/replica/attempts.h"
#include "nodes/replica/first_log.h"
#include "nodes/service/backup/downloads.h"

namespace plumbline::map {
namespace {

constexpr const char* kStore = "map";
constexpr Duration kLeaderWait = seconds(2);
constexpr std::size_t kPageBytes = 64 << 10;

struct FrozenPages {
  Result<bool> operator()(Yield& /*yield*/, const backup::TakeRecord& add) {
    Status added = head.empty() ? Status() : add("", std::exchange(head, {}));
    bool has_more = true;
    const std::size_t most = marks::unusual("map.short_backup_page") ? 1 : kPageBytes;
    for (std::size_t bytes = 0; added && has_more && bytes < most;) {
      has_more = frozen->visit_next(state->map().values(), [&](BytesView key, BytesView value) {
        bytes += key.size() + value.size();
        added = add(key, value);
      });
    }
    if (!added) return added.error();
    return has_more;
  }

  std::shared_ptr<replica::MapMachine> state;
  std::shared_ptr<replica::MapMachine::Frozen> frozen;
  Bytes head = {};
};

Result<backup::Downloads::AddPage> begin_backup(Yield& yield, World& world, replica::Group& group) {
  // Without a leader, this member cannot know whether it has all acknowledged writes.
  if (!replica::catch_up(yield, world, group, world.clock.now() + kLeaderWait))
    return Error{Errc::kRefused,
                 because(why::kLate,
                         "this member has not caught up with a leader in time; ask another one")};
  const auto state = std::dynamic_pointer_cast<replica::MapMachine>(group.machine());
  if (!state) return Error{Errc::kUnsupported, "this program has a state machine without backups"};
  FrozenPages pages{state, state->freeze()};
  append_number(pages.head, group.applied().value);
  return backup::Downloads::AddPage(std::move(pages));
}

class RestoredState final : public machine::MemoryState {
 public:
  // The former store may have gone on after the backup. Its clients keep revisions, and sessions
  // that are named by an index, so both begin at restored_revision().
  explicit RestoredState(WallTime now) : now_(now) { revision_ = restored_revision({}, now); }

  Status take(BytesView key, BytesView value) {
    if (!key.empty()) {
      store(Bytes(key), Bytes(value));
      return {};
    }
    if (value.size() != sizeof(std::uint64_t) ||
        number_at<std::uint64_t>(value, 0) > kSavedRevisionMax.value)
      return backup::unknown_records();
    revision_ = restored_revision(Revision(number_at<std::uint64_t>(value, 0)), now_);
    return {};
  }

 private:
  WallTime now_;
};

}  // namespace

void add_backup_route(http1::Server& server, World& world, replica::Group& group) {
  const auto downloads = std::make_shared<backup::Downloads>(world, kStore, group.options().notice);
  server.add("GET", backup::kPath, [&, downloads](Yield& yield, const http1::Request& request) {
    return downloads->answer(yield, request, [&] { return begin_backup(yield, world, group); });
  });
}

Result<Revision> restore_store(World& world, const replica::ReplicaOptions& options,
                               machine::Snapshot& file) {
  RestoredState state(world.clock.wall());
  const auto read =
      backup::read(Yield::never(), file, kStore, std::bind_front(&RestoredState::take, &state));
  if (!read) return read.error();
  const auto captured = machine::capture_of(state);
  if (const Status is_new = replica::check_has_no_log(world.disk); !is_new) return is_new.error();
  if (const Status fits = replica::check_state_fits(world.disk, captured->bytes()); !fits)
    return fits.error();
  const Result<raft::GroupIdentity> identity = replica::begin_restore(world, options);
  if (!identity) return identity.error();
  const replica::FirstLog first{LogIndex(state.revision().value), *identity};
  const Status done = replica::end_restore(world, options, first, *captured);
  if (!done) return done.error();
  return state.revision();
}

}  // namespace plumbline::map
