// I10: whoever is told something can rely on it after a loss of power at that very instant. First
// against what the core itself takes for synced; then, for a sample, against what recovery makes of
// the durable image of the disk, which is the only witness that does not share the core's mistakes.

#include <algorithm>

#include "nodes/fiber/fiber.h"
#include "nodes/log/recovery.h"
#include "nodes/replica/recovery.h"
#include "scenarios/stores/invariants/kept_state.h"
#include "scenarios/stores/invariants/raft_invariants.h"

namespace plumbline::scenarios {
namespace {

constexpr const char* kProperty = raft::invariant::kDurability;
// Then the whole disk is read again, because a bug may also overwrite what was correct.
constexpr int kLooksAtTailMax = 16;

// Whether the new records only continue what is known, and with it contain all that the replica has
// synced. False is no violation yet: only a whole recovery can tell.
bool tail_confirms(Mirror& mirror, Disk& image) {
  Mirror::OnDisk& known = *mirror.on_disk;
  for (const log::Record& record : known.tail.read_on(image)) {
    if (record.group != mirror.group) continue;
    if (record.kind == log::RecordKind::kHardState) {
      known.hard_state = {.term = record.term, .voted_for = record.voted_for};
      continue;
    }
    // Each segment repeats the base.
    if (record.kind == log::RecordKind::kBase && record.keep_tail && record.index == mirror.base)
      continue;
    if (record.kind != log::RecordKind::kEntry || record.index != known.last.next()) return false;
    const auto kind = static_cast<raft::EntryKind>(record.entry_kind);
    if (!mirror.holds(record.index, logged({record.term, kind, record.payload}))) return false;
    known.last = record.index;
  }
  return known.last >= mirror.durable && known.hard_state.term == mirror.promised.term &&
         known.hard_state.voted_for == mirror.promised.voted_for;
}

}  // namespace

// What recovery makes of the durable image of a node's disk.
struct RaftInvariants::Image {
  std::string error;  // why it cannot be recovered; empty when it can
  raft::HardState hard_state;
  raft::SnapshotMeta base;  // entries up to it are in a snapshot that can be read
  bool base_is_committed = false;
  std::vector<raft::Entry> entries;
  std::optional<LogTail> tail;

  bool keeps(const Mirror& mirror, LogIndex up_to) const {
    if (!holds_base(mirror)) return false;
    for (LogIndex i = base.index.next(); i <= up_to; i = i.next()) {
      const std::uint64_t at = i.value - base.index.value - 1;
      if (at >= entries.size() || !mirror.holds(i, logged(entries[at]))) return false;
    }
    return true;
  }
  // A leader's snapshot that is whole, and that the core was not told of yet, may reach further
  // than the log does.
  bool holds_base(const Mirror& mirror) const {
    const std::uint64_t index = base.index.value;
    if (index > mirror.log.size()) return base_is_committed;
    return index == 0 || mirror.log[index - 1].term == base.term;
  }
};

RaftInvariants::Image RaftInvariants::recover_image(const Mirror& mirror) const {
  Image image;
  Yield& now = Yield::never();
  const std::unique_ptr<Disk> disk = simulation_.durable_image(mirror.node);
  replica::GroupLog log(mirror.group);
  const auto all =
      log::recover_all(now, *disk, replica::Replica::kLogDirectory, mirror.log_options);
  trace::NullSink silent;
  log::SnapshotStore store(*disk, silent, replica::Group::snapshot_directory(mirror.group),
                           mirror.log_options.identity);
  if (!all) {
    image.error = all.error().message();
    return image;
  }
  for (const log::Record& record : all->records) log.take(record);
  image.tail.emplace(*all);
  const std::vector<log::Damage>& damages = all->found.damages;
  const auto recovered = [&]() -> Result<replica::RecoveredGroup> {
    LogIndex kept = mirror.kept_state.value_or(LogIndex());
    if (log.base().index == mirror.unpacked) kept = std::max(kept, mirror.unpacked);
    if (mirror.kept_state && (!kept || kept < log.base().index)) {
      // A leader's snapshot is newer than the machine's own files. Its state is not loaded: that
      // would take a second engine in the running node.
      const auto list = store.list(now);
      const bool has_none = is_hosted_ && !list && list.error().code == Errc::kNotFound;
      if (has_none) return replica::recover_group(log, damages, {});
      if (!list) return list.error();
      return replica::recover_group(log, damages, list->readable);
    }
    std::shared_ptr<machine::Machine> own;
    if (mirror.kept_state) {
      own = std::make_shared<KeptState>(kept);
    } else {
      own = mirror.make_machine();
    }
    auto opened =
        replica::open_group(now, store, log, damages, std::move(own), mirror.make_machine);
    if (!opened) return opened.error();
    return std::move(opened->group);
  }();
  if (!recovered) {
    image.error = recovered.error().message();
    return image;
  }
  const replica::RecoveredGroup& group = *recovered;
  image.error = group.doubt;
  image.hard_state = group.core.hard_state;
  image.base = group.core.base;
  const std::uint64_t base = image.base.index.value;
  image.base_is_committed =
      base > 0 && base <= committed_.size() && committed_[base - 1].entry.term == image.base.term;
  image.entries = group.core.entries;
  return image;
}

// The core knows the latest term and vote to be synced or not; when they are not, an earlier
// promise may still stand, and the disk is asked.
void RaftInvariants::check_promise(const Mirror& mirror, const raft::Raft& core,
                                   const raft::Message& message) {
  const bool is_vote = message.kind == raft::MessageKind::kVoteReply;
  const bool term_kept = mirror.promised.term > message.term ||
                         (mirror.promised.term == message.term &&
                          (!is_vote || mirror.promised.voted_for == message.to));
  const bool entries_kept =
      is_vote || core.term() > message.term || message.index <= core.durable_index();
  const Harm harm = harm_to(mirror);
  if ((term_kept && entries_kept) || harm == Harm::kOften) return;
  const Image image = recover_image(mirror);
  const std::string who = name(mirror.node);
  const std::string term = std::to_string(message.term.value);
  if (harm == Harm::kOnce && !image.error.empty()) return;
  const bool has_term = image.hard_state.term > message.term ||
                        (image.hard_state.term == message.term &&
                         (!is_vote || image.hard_state.voted_for == message.to));
  if (!image.error.empty() || !has_term) {
    return fail(kProperty,
                who + (is_vote ? " sends a vote of term " : " sends an answer of term ") + term +
                    " before it has synced " + (is_vote ? "the vote" : "the term"));
  }
  const LogIndex kept_for_sure = harm == Harm::kNone ? message.index : mirror.durable_before;
  if (entries_kept || image.keeps(mirror, std::min(message.index, kept_for_sure))) return;
  fail(kProperty, who + " acknowledges entries up to " + std::to_string(message.index.value) +
                      " of term " + term + ", which would not survive a power loss now");
}

// What a replica has acknowledged and then given up for a snapshot that is not yet its log's base
// is on its disk, though its core no longer says so.
bool RaftInvariants::has_synced(const Mirror& mirror, LogIndex index,
                                const LoggedEntry& entry) const {
  if (mirror.holds_durably(index, entry)) return true;
  if (!mirror.incarnation || !mirror.holds(index, entry)) return false;
  // Its disk is gone, and cannot be asked.
  if (is_left_out_ && is_left_out_(mirror.node)) return true;
  const Image image = recover_image(mirror);
  return image.error.empty() && image.keeps(mirror, index);
}

void RaftInvariants::check_durable_tail(Mirror& mirror) {
  const bool is_confirmed = mirror.on_disk && ++mirror.on_disk->looks <= kLooksAtTailMax &&
                            tail_confirms(mirror, *simulation_.durable_image(mirror.node));
  if (!is_confirmed) check_durable_image(mirror);
}

void RaftInvariants::check_durable_image(Mirror& mirror) {
  mirror.on_disk.reset();
  const Harm harm = harm_to(mirror);
  if (harm == Harm::kOften) return;
  ++images_checked_;
  const Image image = recover_image(mirror);
  // It would refuse to start, or start in doubt.
  if (harm == Harm::kOnce && !image.error.empty()) return;
  const std::string who = "after a power loss now, " + name(mirror.node);
  if (!image.error.empty()) return fail(kProperty, who + " could not recover: " + image.error);
  const raft::HardState& kept = image.hard_state;
  // A vote that nobody was told of yet may be there already.
  const bool vote_lost = mirror.promised.voted_for && kept.voted_for != mirror.promised.voted_for;
  if (kept.term < mirror.promised.term || (kept.term == mirror.promised.term && vote_lost)) {
    const char* const lost =
        kept.term < mirror.promised.term ? " would lack term " : " would lack its vote of term ";
    return fail(kProperty,
                who + lost + std::to_string(mirror.promised.term.value) + ", which it has synced");
  }
  const LogIndex kept_for_sure = harm == Harm::kNone ? mirror.durable : mirror.durable_before;
  if (!image.keeps(mirror, kept_for_sure)) {
    fail(kProperty, who + " would lack entries, although it has synced all up to " +
                        std::to_string(kept_for_sure.value));
  }
  if (harm != Harm::kNone) return;
  check_further_entries(mirror, image);
  if (mirror.removal) return;  // the disk may still have entries that the mirror lacks
  mirror.on_disk = {*image.tail, kept, image.base.index.plus(image.entries.size())};
}

// A disk may hold entries that the log in memory lacks, but only until their removal is synced.
void RaftInvariants::check_further_entries(const Mirror& mirror, const Image& image) {
  LogIndex index = image.base.index;
  for (const raft::Entry& entry : image.entries) {
    index = index.next();
    if (index <= mirror.durable || mirror.holds(index, logged(entry))) continue;
    if (mirror.removal && known_.contains({index, entry.term})) continue;
    return fail(raft::invariant::kLogMatching, "after a power loss now, " + name(mirror.node) +
                                                   " would have an entry " + at(index) +
                                                   " of term " + std::to_string(entry.term.value) +
                                                   ", which is not in its log");
  }
}

}  // namespace plumbline::scenarios
