#include "nodes/partition/pins.h"

#include "nodes/base/marks.h"
#include "nodes/base/why.h"
#include "nodes/partition/host/reader.h"
#include "nodes/replica/hosted_groups.h"

namespace plumbline::partition {
namespace {

constexpr std::size_t kPinnedBackupsMax = 16;

mkv::Reply reply_with_state(const mkv::GroupState& state) {
  mkv::Reply reply = make_reply(mkv::Reply::DONE);
  mkv::GroupState& saved = *reply.mutable_state();
  *saved.mutable_shape() = *reply.mutable_shape() = state.shape();
  saved.set_timestamp(state.timestamp());
  saved.set_position(state.position());
  saved.set_has_expiry(state.has_expiry());
  saved.set_ahead(state.ahead());
  return reply;
}

}  // namespace

Pins::Pins(Context& context, Writer& writer, Reads& reads)
    : context_(context),
      writer_(writer),
      reads_(reads),
      readers_(context.world, {.is_full = [&context] { return context.node.is_full(); },
                               .drops = [this] { return count_changes(); },
                               .notice = context.node.options().notice}) {}

// All partitions of a node share its engine, so a pin of one keeps the old rows of all.
std::uint64_t Pins::count_changes() const {
  std::uint64_t changes = 0;
  for (const GroupId group : context_.node.hosted()->running()) {
    if (const std::shared_ptr<Part> part = context_.parts->find(group))
      changes += part->state().position();
  }
  return changes;
}

mkv::Reply Pins::answer(Yield& yield, GroupId group, const mkv::Call& call, Instant deadline) {
  const std::string& name = call.path();
  if (call.kind() == mkv::Call::PIN) return pin(yield, group, name, deadline);
  writer_.pause(name, context_.world.clock.now());
  const auto found = backups_.find(name);
  if (found == backups_.end()) return make_reply(mkv::Reply::INVALID);
  if (call.kind() == mkv::Call::DROP_PINS) {
    drop(name);
    return make_reply(mkv::Reply::INVALID);
  }
  found->second.reader->begin_wait();
  found->second.end = context_.after(kKeptFor);
  if (call.kind() == mkv::Call::KEEP_PINS) return make_reply(mkv::Reply::DONE);
  if (!found->second.groups.contains(group)) return make_reply(mkv::Reply::INVALID);
  const Reading at = found->second.groups.at(group);  // the backup may end during the read
  return read(yield, at, call.key());
}

mkv::Reply Pins::pin(Yield& yield, GroupId group, const std::string& name, Instant deadline) {
  if (!context_.parts->leads(group)) return make_reply(mkv::Reply::ELSEWHERE);
  if (!backups_.contains(name) &&
      backups_.size() >= marks::limit("partition.one_backup", kPinnedBackupsMax, 1))
    return make_reply(mkv::Reply::EXHAUSTED,
                      because(why::kHindered, "too many backups are open; try again later"));
  // The pause ends by itself if the node that makes the backup fails.
  writer_.pause(name, context_.after(context_.options.patience));
  // A prepared transaction may be visible in another group already.
  const auto has_locks = [](const mkv::Ledger& ledger) { return !ledger.prepared().empty(); };
  std::optional<Reading> at = reads_.settle(yield, group, deadline, has_locks, true);
  if (!at) return make_reply(mkv::Reply::ELSEWHERE);
  mkv::Reply reply = reply_with_state(at->record->state());
  reply.mutable_position()->set_node(context_.world.self.value);
  const auto [backup, is_new] = backups_.try_emplace(name);
  backup->second.groups[group] = std::move(*at);
  backup->second.end = context_.after(kKeptFor);
  if (is_new) {
    backup->second.reader = readers_.add([this, name] { drop(name); });
    drop_when_due(name);
  }
  backup->second.reader->begin_wait();
  return reply;
}

mkv::Reply Pins::read(Yield& yield, const Reading& at, const Bytes& from) {
  auto rows = scan_rows(yield, *at.view, *at.record, {from, {}}, SIZE_MAX);
  if (!rows) {
    context_.parts->storage().halt(rows.error());
    return make_reply(mkv::Reply::UNKNOWN);
  }
  mkv::Reply reply = reply_with_state(at.record->state());
  for (mkv::Row& row : *rows) *reply.mutable_response()->add_rows() = std::move(row);
  return reply;
}

void Pins::drop(const std::string& name) {
  const auto found = backups_.find(name);
  context_.world.tasks.cancel_timer(found->second.timer);
  backups_.erase(found);
}

void Pins::drop_when_due(const std::string& name) {
  const auto found = backups_.find(name);
  if (found == backups_.end()) return;
  if (found->second.end <= context_.world.clock.now()) {
    backups_.erase(found);
  } else {
    found->second.timer =
        context_.world.tasks.call_at(found->second.end, [this, name] { drop_when_due(name); });
  }
}

}  // namespace plumbline::partition
