// The engine holds the state of a hosted group, so its log is cut without a snapshot. One is made
// when a follower needs it. A follower whose machine cannot unpack it keeps it as a file until the
// engine has flushed it.

#include <algorithm>
#include <memory>
#include <utility>

#include "nodes/base/marks.h"
#include "nodes/raft/membership.h"
#include "nodes/replica/hosting.h"

namespace plumbline::replica {
namespace {

// Groups of a node that send snapshots at a time.
constexpr std::size_t kSendingMax = 8;

void wait_for_flush(Yield& yield, Hosting& node) {
  const auto saved = std::make_shared<fiber::Event>();
  node.saver.save([saved] { saved->set(); });
  saved->wait(yield);
}

}  // namespace

void HostedGroup::note_saved(LogIndex index) {
  saved_ = index;
  ++changes_;
}

void HostedGroup::cut_log(bool keep_for_followers) {
  // The state may be ahead of a damaged log.
  LogIndex end = std::min({saved_, core()->commit(), core()->durable_index()});
  if (keep_for_followers) end = needed_by_followers(end);
  if (end <= core()->base().index) return;
  drive(raft::SnapshotTaken{.meta = core()->meta_at(end), .keep_trailing = false});
}

// They need the entries after the result. A follower that answers may lag by any number of them:
// otherwise a large state under steady writes would be sent again and again.
LogIndex HostedGroup::needed_by_followers(LogIndex saved) const {
  if (core()->leading() == nullptr) return saved;
  const std::uint64_t lag_max =
      std::max(options().raft.trailing_entries, options().raft.catch_up_entries);
  LogIndex end = saved;
  for (const raft::Progress& peer : core()->leading()->peers) {
    const LogIndex has = std::max(peer.match, core()->base().index);
    const bool answers =
        !peer.silent && node_.neighbours.is_alive(node_of(peer.id).value_or(NodeId()));
    if (!peer.departing && (answers || has.plus(lag_max) >= saved)) end = std::min(end, has);
  }
  return end;
}

void HostedGroup::send_snapshot(const raft::Message& message) {
  if (node_.sending.size() >= marks::limit("hosted.one_transfer", kSendingMax, 1) &&
      !node_.sending.contains(options().group)) {
    return unsent_snapshots_.push_back(message.to);
  }
  if (!snapshots().outbox()) {
    SnapshotOutbox::Ports ports = snapshots().outbox_ports();
    ports.open = [this](Yield& yield, raft::Message& sent) { return capture(yield, sent); };
    ports.leads = [this](Term term) { return !has_stopped() && leading_term() == term; };
    ports.unreadable = [this](const Error& why) {
      if (why.code == Errc::kCorrupt) give_up_machine("cannot send the state: ", why, {});
    };
    ports.too_large = {};  // each transfer has a new capture
    ports.idle = [this] { node_.sending.erase(options().group); };
    snapshots().open_outbox(std::move(ports));
  }
  node_.sending.insert(options().group);
  snapshots().send(message);
}

// The core has asked for the state at the base of the log, and accepts a later one.
Result<SnapshotSource> HostedGroup::capture(Yield& yield, raft::Message& message) {
  {
    const fiber::Lock between_batches(applying(), yield);
  }
  const bool is_in_log = applied() >= core()->base().index && applied() <= core()->commit();
  if (has_stopped() || leading_term() != message.term || !is_in_log || in_engine_ != applied())
    return Errc::kNotFound;
  const raft::SnapshotMeta meta = core()->meta_at(applied());
  // A new member applies no entry from before it was added: such an entry may need other groups
  // that only the nodes of the earlier members have.
  if (!raft::is_member(meta.configuration, message.to)) return Errc::kNotFound;
  repairs().note_state(message.to, meta.index);
  message.index = meta.index;
  message.log_term = meta.term;
  message.commit = core()->commit();
  message.hint = meta.configuration_index;
  message.entries = {{meta.term, raft::EntryKind::kConfiguration, encode(meta.configuration)}};
  const Key edition =
      Key("replica.capture").with(options().group).with(options().self).with(++captures_);
  const auto taken = std::make_shared<Checkpoint>(Checkpoint{
      .content = {.index = meta.index,
                  .term = meta.term,
                  .digest = machine()->digest(),
                  .edition = static_cast<std::uint32_t>(node_.world.random.bits(edition)) | 1},
      .machine = machine()});
  auto state = taken->machine->capture(yield);
  if (!state) return state.error();
  taken->state = std::move(*state);
  taken->content.bytes = taken->state->bytes();
  return SnapshotSource{taken->content, {taken, taken->state.get()}};
}

// Each capture has bytes of its own, so no transfer continues an earlier one.
void HostedGroup::open_inbox(const SnapshotChunk& chunk) {
  const std::pair transfer(chunk.term, chunk.transfer);
  if (files_ == Files::kBeingRemoved) return;
  SnapshotInbox* const open = snapshots().inbox();
  if (open != nullptr && transfer <= transfer_) return;
  transfer_ = transfer;
  if (open != nullptr && open->is_running()) return open->partial_removed();
  files_ = Files::kSome;
  node_.saver.include(options().group);
  SnapshotInbox::Ports ports = snapshots().inbox_ports();
  const std::uint64_t copies = ports.unpack ? 1 : 2;
  ports.admit = [this, copies, admit = std::move(ports.admit)](Yield& yield, std::uint64_t bytes,
                                                               std::uint64_t& room) mutable {
    return admit(yield, copies * bytes + node_.bytes_beside_snapshot(), room);
  };
  if (ports.unpack) {
    ports.unpack = [this, unpack = std::move(ports.unpack)](
                       Yield& yield, const SnapshotContent& content, auto& from) mutable {
      Status done = unpack(yield, content, from);
      if (done) wait_for_flush(yield, node_);
      return done;
    };
  } else {
    ports.prepare = [this](Yield& yield) {
      const Status ready = snapshots().store().open(yield);
      return ready ? snapshots().store().remove_partial(yield) : ready;
    };
  }
  snapshots().open_inbox(std::move(ports));
}

Status HostedGroup::remove_needless_files(Yield& yield) {
  if (!has_files() || saved_ < core()->snapshot().index) return {};
  const SnapshotInbox* const inbox = snapshots().inbox();
  if (inbox && (inbox->is_running() || inbox->index() > saved_)) return {};
  snapshots().close_inbox();
  files_ = Files::kBeingRemoved;
  ++users_;
  Status removed = node_.remove_files(yield, options().group);
  --users_;
  files_ = removed ? Files::kNone : Files::kSome;
  return removed;
}

}  // namespace plumbline::replica
