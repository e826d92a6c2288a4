#include "nodes/ring/local_repo.h"

#include <memory>
#include <utility>

#include "nodes/base/hash.h"
#include "nodes/base/marks.h"
#include "nodes/base/parse_number.h"
#include "nodes/ring/backup.h"
#include "nodes/ring/codec.h"

namespace plumbline::ring {
namespace {

constexpr trace::Kind kNewState{"ring.state", "has epoch {a}, {b} disks, fence {c} and floor {d}"};
const trace::Probe kFenced{"ring.late_write_refused", trace::Probe::Need::kOptional};
const trace::Probe kTombstoneRemoved{"ring.tombstone_removed", trace::Probe::Need::kOptional};
const trace::Probe kCopyHandedOver{"ring.copy_handed_over", trace::Probe::Need::kOptional};
const trace::Probe kAbandoned{"ring.disk_abandoned", trace::Probe::Need::kAfterDamage};
const trace::Probe kFenceRaised{"ring.fence_raised", trace::Probe::Need::kOptional};
const trace::Probe kSwitchStored{"ring.switch_stored", trace::Probe::Need::kOptional};
const trace::Probe kEmptyDisk{"ring.refill_begins", trace::Probe::Need::kOptional};
const trace::Probe kDiskFull{"ring.disk_full", trace::Probe::Need::kOptional};

// Three owners may each have accepted other writes up to the limit, and repair must join them. A
// row must still fit into one record of the log.
constexpr std::size_t kJoinedBytesMax = 3 * kValueBytesMax + kValueBytesMax / 4;
constexpr std::size_t kBytesWhileFullMax = 2 * kValueBytesMax;
constexpr Duration kBetweenPages = microseconds(100);

std::uint64_t stamp_of(const View& view) {
  std::uint64_t stamp = combine(mix(view.record.ring), view.record.epoch);
  for (const auto& [disk, node] : view.disks) stamp = combine(stamp, disk);
  if (view.record.identity != 0) stamp = combine(stamp, view.record.identity);
  return stamp | 1;
}

std::size_t bytes_of(const std::vector<Entry>& entries) {
  std::size_t bytes = 0;
  for (const Entry& entry : entries) {
    bytes += sizeof entry + entry.key.size() + (entry.copy.value ? entry.copy.value->size() : 0);
  }
  return bytes;
}

}  // namespace

LocalKVRepo::LocalKVRepo(World& world, const Options& options, Storage& storage)
    : world_(world),
      options_(options),
      storage_(storage),
      token_(world.random.bits(Key("ring.start")) | 1) {}

Status LocalKVRepo::open(Yield& yield) {
  Status opened = storage_.open(yield);
  for (bool has_warned = false; !opened && opened.error().code == Errc::kNoSpace;) {
    if (!std::exchange(has_warned, true)) {
      options_.notice(
          {.text = "waits for disk space to open its data: " + opened.error().message()});
    }
    world_.tasks.sleep_until(yield, world_.clock.now() + options_.interval);
    opened = storage_.open(yield);
  }
  if (!opened) {
    if (opened.error().code == Errc::kInvalid) return opened;
    fail(yield, opened.error());
  }
  if (options_.backup) {
    if (Status restored = restore_rows(yield, storage_, options_); !restored) return restored;
  }
  const std::optional<Bytes> begun = read(yield, kRestoredRow);
  is_created_ = begun && begun->ends_with(kWithoutBackup);
  is_restored_ = begun && !is_created_;
  writes_ = parse_number<std::uint64_t>(read(yield, kWritesRow).value_or("")).value_or(0);
  if (const std::optional<Bytes> stored = read(yield, kStateRow)) {
    std::optional<State> state = decode_state(*stored);
    if (!state) {
      return Error{Errc::kInvalid,
                   "the data was written by a newer version of the program; use that"};
    }
    const hash_ring::Settings& settings = state->view.record.settings;
    if (settings != settings_of(options_)) {
      return Error{Errc::kInvalid, "the data belongs to a ring with " + describe(settings) +
                                       ", but this node has " + describe(settings_of(options_)) +
                                       "; start it with the same settings"};
    }
    install(std::move(*state));
  } else {
    const Result<std::uint64_t> ring =
        restored_ring_in(read(yield, kRestoredRow), options_.advised);
    if (!ring) return ring.error();
    restored_ring_ = *ring;
  }
  world_.tasks.spawn("ring.write", [this](Yield& own) { run(own); });
  world_.tasks.spawn("ring.count", [this](Yield& own) { count_rows(own); });
  world_.tasks.spawn("ring.space", [this](Yield& own) { watch_space(own); });
  return {};
}

// ---- reads ----

quorum::Copy LocalKVRepo::get(Yield& yield, const Bytes& key) {
  ++counts_.requests;
  const Instant begin = world_.clock.now();
  const Bytes row = row_of(options_.hash(key), key);
  quorum::Copy copy;
  std::optional<Bytes> stored;
  // A missing row has its meaning only under the floor of the same moment.
  do {
    copy = state_.horizon.absent();
    stored = read(yield, row);
  } while (copy != state_.horizon.absent());
  if (stored) {
    copy = decode(yield, *stored).copy;
    counts_.bytes += stored->size();
  }
  ++(copy.value ? counts_.hits : counts_.misses);
  counts_.time = counts_.time + (world_.clock.now() - begin);
  return copy;
}

quorum::Copy LocalKVRepo::get_no_value(Yield& yield, const Bytes& key) {
  quorum::Copy copy = get(yield, key);
  if (copy.value) copy.value->clear();
  return copy;
}

std::optional<quorum::Version> LocalKVRepo::check_tombstone(Yield& yield, const Bytes& key) {
  const quorum::Copy copy = get(yield, key);
  return copy.is_tombstone() ? std::optional(copy.version) : std::nullopt;
}

void LocalKVRepo::get_all_no_value(Yield& yield,
                                   const std::function<bool(const Entry&, std::uint64_t)>& take) {
  for (Bytes from = kCopiesBegin; from != kCopiesEnd;) {
    const Page page = scan(yield, from, kCopiesEnd);
    for (const Row& row : page.rows) {
      Entry entry = decode(yield, *row.value);
      if (entry.copy.value) entry.copy.value->clear();
      if (!take(entry, hash_bytes(*row.value))) return;
    }
    from = page.until;
  }
}

// ---- writes ----

void LocalKVRepo::add_or_update(std::uint64_t stamp, quorum::Origin origin,
                                std::vector<Entry> entries, Done done) {
  ++counts_.requests;
  if (has_long_queue()) {
    ++counts_.errors;
    return done(false);
  }
  Budget::Share bytes = waiting_bytes_.take(bytes_of(entries));
  jobs_.push({stamp,
              origin,
              std::move(entries),
              std::move(done),
              world_.clock.now(),
              {},
              std::move(bytes)});
}

void LocalKVRepo::run_alone(Yield& yield, const std::function<void(Yield&)>& call) {
  const auto done = std::make_shared<fiber::Event>();
  jobs_.push({.alone = [&call, done](Yield& own) {
    call(own);
    done->set();
  }});
  done->wait(yield);
}

void LocalKVRepo::run(Yield& yield) {
  while (std::optional<Job> job = jobs_.pop(yield)) {
    std::vector<Job> batch;
    for (; job && !job->alone; job = jobs_.try_pop()) batch.push_back(std::move(*job));
    store(yield, std::move(batch));
    if (job) job->alone(yield);
  }
}

void LocalKVRepo::store(Yield& yield, std::vector<Job> jobs) {
  std::map<Bytes, Edit> edits;
  std::vector<bool> stored;
  std::size_t bytes = 0;  // of the values since the last commit
  for (const Job& job : jobs) {
    bool all = true;
    for (const Entry& entry : job.entries) {
      if (bytes >= part_bytes()) {
        commit(yield, edits);
        edits.clear();
        bytes = 0;
      }
      if (entry.copy.value) bytes += entry.copy.value->size();
      // The view may have changed while the job waited. A new owner may have copied the range
      // since, and would lack a write that is acknowledged under the former view.
      all = job.stamp == stamp_ && admit(yield, entry, job.origin, edits) && all;
    }
    stored.push_back(all);
  }
  if (!edits.empty()) marks::may_stall(yield, "ring.copies_admitted");
  commit(yield, edits);
  for (std::size_t i = 0; i < jobs.size(); ++i) {
    jobs[i].bytes.reset();
    ++(stored[i] ? counts_.writes : counts_.errors);
    counts_.time = counts_.time + (world_.clock.now() - jobs[i].called);
    jobs[i].done(static_cast<bool>(stored[i]));
  }
}

// Returns whether the node will have this copy, or what has replaced it.
bool LocalKVRepo::admit(Yield& yield, const Entry& entry, quorum::Origin origin,
                        std::map<Bytes, Edit>& edits) {
  const hash_ring::Position position = options_.hash(entry.key);
  const std::size_t range = layout_.index_of(position);
  const quorum::Plan& plan = layout_.ranges()[range].plan;
  if (!plan.has(world_.self) || entry.key.size() > kKeyBytesMax) return false;
  const auto [place, is_first] = edits.try_emplace(row_of(position, entry.key));
  Edit& edit = place->second;
  if (is_first) {
    edit.range = range;
    edit.stored = read(yield, place->first);
    if (edit.stored) edit.before = decode(yield, *edit.stored).copy;
    edit.after = {entry.key, edit.before};
  }
  quorum::Copy& own = edit.after.copy;
  // Copies arrive in any order, so they are joined: a late one must not replace a newer one.
  quorum::Copy joined = join(entry.key, own, entry.copy, *options_.merger);
  if (joined == own) return true;
  // The tombstone that outweighs a write from before the fence may be gone already.
  if (state_.horizon.refuses(entry.copy, origin)) {
    world_.trace.reached(kFenced);
    return false;
  }
  // The floor says nothing about the values of a range that this node is only gaining.
  const bool is_gained = entry.copy.value && !plan.readers.has(world_.self);
  const bool is_held = entry.copy.version == own.version;
  if (state_.horizon.is_obsolete(entry.copy) && !is_gained && !is_held) return true;
  const std::size_t limit = origin == quorum::Origin::kWriter ? kValueBytesMax : kJoinedBytesMax;
  if (joined.value && joined.value->size() > limit) return false;
  if (!has_space_for(joined, origin)) return false;
  own = std::move(joined);
  return true;
}

// A read cannot end before a write quorum has its value. So a full node still takes a few values
// from other owners: those of the writes that were open when the disks became full.
bool LocalKVRepo::has_space_for(const quorum::Copy& copy, quorum::Origin origin) {
  if (!is_full()) bytes_while_full_ = 0;
  if (!is_full() || !copy.value) return true;
  const std::size_t most = std::min(kBytesWhileFullMax, storage_.spare_bytes());
  if (origin == quorum::Origin::kWriter) return false;
  // The others have accepted a little more than fits beside a reserve.
  if (!state_.whole && storage_.has_space_for_copies()) return true;
  if (bytes_while_full_ >= most) return false;
  bytes_while_full_ += kKeyBytesMax + copy.value->size();
  return true;
}

// It does not wait for make_space(), because a write before that may wait for space.
void LocalKVRepo::watch_space(Yield& yield) {
  const auto is_queued = std::make_shared<bool>(false);
  for (bool was_full = false;;) {
    if (is_full() && !was_full) {
      world_.trace.reached(kDiskFull);
      options_.notice({.text = "refuses writes: its disk is full; delete keys, or free space "
                               "outside of its data directory"});
    }
    if (was_full && !is_full())
      options_.notice({Notice::Level::kInfo, "accepts writes again: its disk has space"});
    was_full = is_full();
    if (was_full && !std::exchange(*is_queued, true)) {
      jobs_.push({.alone = [this, is_queued](Yield& own) {
        if (const Status made = storage_.make_space(own); !made) fail(own, made.error());
        *is_queued = false;
      }});
    }
    if (!was_full && storage_.has_much_garbage() && !std::exchange(is_freeing_garbage_, true))
      world_.tasks.spawn("ring.garbage", [this](Yield& own) { free_garbage(own); });
    world_.tasks.sleep_until(yield, world_.clock.now() + options_.interval);
  }
}

void LocalKVRepo::free_garbage(Yield& yield) {
  Status done;
  run_alone(yield, [&](Yield& own) { done = storage_.prepare_rewrite(own); });
  if (done) done = storage_.rewrite(yield);
  if (!done) run_alone(yield, [&](Yield& own) { fail(own, done.error()); });
  is_freeing_garbage_ = false;
}

void LocalKVRepo::commit(Yield& yield, const std::map<Bytes, Edit>& edits) {
  std::vector<Row> rows;
  for (const auto& [name, edit] : edits) {
    if (edit.after.copy != edit.before) rows.push_back({name, encode(edit.after)});
  }
  if (rows.empty()) return;
  // Under an earlier token, an old copy would repeat moments that other nodes have seen.
  if (moment().start != token_) update_now(yield, state_);
  write_counted(yield, rows);
  for (const Row& row : rows) {
    counts_.bytes += row.value->size();
    const Edit& edit = edits.at(row.name);
    if (edit.before.value && !edit.after.copy.value)
      storage_.note_deleted(edit.before.value->size());
    if (row.name >= digests_.counted_until()) continue;
    if (edit.stored) digests_.subtract(edit.range, edit.before, *edit.stored);
    digests_.add(edit.range, edit.after.copy, *row.value);
  }
}

// ---- the state ----

void LocalKVRepo::update(Yield& yield, Change change) {
  run_alone(yield, [&](Yield& own) {
    State next = state_;
    change(next);
    update_now(own, std::move(next));
  });
}

void LocalKVRepo::update_now(Yield& yield, State next) {
  if (next.view.record.epoch == 0) return;
  next.past.add_start({token_, writes_});
  // What the witness has seen does not count. Otherwise idle nodes would keep each other writing.
  const bool counts = next != state_;
  if (witness_ != nullptr) next.seen = witness_->seen();
  if (!counts && next.seen == state_.seen) return;
  std::vector<Row> rows = {{kStateRow, encode(next)}};
  if (counts) {
    write_counted(yield, rows);
    install(std::move(next));
  } else {
    write_now(yield, rows);
    state_.seen = std::move(next.seen);
  }
}

void LocalKVRepo::set_trusted(bool is_trusted) {
  if (!std::exchange(is_trusted_, is_trusted) && is_trusted) counted_();
}

void LocalKVRepo::install(State state) {
  const State before = std::exchange(state_, std::move(state));
  const hash_ring::Record& old = before.view.record;
  world_.trace.emit(kNewState, record().epoch, state_.view.disks.size(), state_.horizon.fence,
                    state_.horizon.floor);
  if (before.horizon.fence < state_.horizon.fence) world_.trace.reached(kFenceRaised);
  if (old.step != record().step && record().step == hash_ring::Step::kSwitched) {
    world_.trace.reached(kSwitchStored);
  }
  if (old.epoch == 0 && !state_.whole) world_.trace.reached(kEmptyDisk);
  const bool has_new_ranges = old.members != record().members || old.next != record().next;
  if (has_new_ranges || old.step != record().step) layout_ = {record(), options_.hash};
  if (has_new_ranges || before.horizon.floor != state_.horizon.floor) {
    digests_ = {layout_, world_.self};
    must_count_.set();
  } else if (old.step != record().step) {
    digests_.follow(layout_, world_.self);
  }
  if (before.view == state_.view) return;
  stamp_ = stamp_of(state_.view);
  for (const auto& listener : view_listeners_) listener();
}

void LocalKVRepo::count_rows(Yield& yield) {
  for (;;) {
    must_count_.wait(yield);
    run_alone(yield, [this](Yield& own) { count_page(own); });
    world_.tasks.sleep_until(yield, world_.clock.now() + kBetweenPages);
  }
}

// The same pass removes old tombstones, and the copies that now belong to others (R-ring-20).
void LocalKVRepo::count_page(Yield& yield) {
  const Page page = scan(yield, digests_.counted_until(), kCopiesEnd);
  std::vector<Row> removed;
  for (const Row& row : page.rows) {
    const quorum::Copy copy = decode(yield, *row.value).copy;
    const std::size_t range = layout_.index_of(position_in(row.name));
    // The plan names old and new owners, so an old owner keeps its copies until the change ends.
    const bool is_owned = layout_.ranges()[range].plan.has(world_.self);
    if (is_owned && (copy.value || !state_.horizon.is_obsolete(copy))) {
      digests_.add(range, copy, *row.value);
    } else {
      world_.trace.reached(is_owned ? kTombstoneRemoved : kCopyHandedOver);
      removed.push_back({row.name});
      storage_.note_deleted(row.name.size() + row.value->size());
    }
  }
  write_now(yield, removed);
  digests_.count_until(page.until);
  if (!digests_.is_complete()) return;
  must_count_.clear();
  counted_();
}

// ---- the storage ----

std::optional<Bytes> LocalKVRepo::read(Yield& yield, const Bytes& row) {
  Result<std::optional<Bytes>> found = storage_.read(yield, row);
  if (!found) fail(yield, found.error());
  return std::move(*found);
}

Page LocalKVRepo::scan(Yield& yield, const Bytes& from, const Bytes& until) {
  const std::size_t bytes = marks::unusual("ring.short_page") ? 1 : options_.page_bytes;
  Result<Page> page = storage_.scan(yield, from, until, bytes);
  if (!page) fail(yield, page.error());
  return std::move(*page);
}

void LocalKVRepo::write(Yield& yield, const std::vector<Row>& rows) {
  if (!rows.empty()) run_alone(yield, [&](Yield& own) { write_now(own, rows); });
}

void LocalKVRepo::write_now(Yield& yield, const std::vector<Row>& rows) {
  if (rows.empty()) return;
  if (const Status written = storage_.write(yield, rows); !written) fail(yield, written.error());
}

void LocalKVRepo::write_counted(Yield& yield, std::vector<Row>& rows) {
  rows.push_back({kWritesRow, std::to_string(writes_ + 1)});
  write_now(yield, rows);
  rows.pop_back();
  ++writes_;
}

Entry LocalKVRepo::decode(Yield& yield, BytesView stored) {
  std::optional<Entry> entry = decode_entry(stored);
  if (!entry) fail(yield, {Errc::kCorrupt, "a row of the storage"});
  return std::move(*entry);
}

void LocalKVRepo::fail(Yield& yield, const Error& error) {
  const std::string lost = "has lost synced data (" + error.message() + ")";
  if (error.code != Errc::kCorrupt) {
    world_.tasks.halt("cannot use its disk: " + error.message());
  } else if (halts_on_damage_) {
    world_.tasks.halt("it " + lost +
                      ", and is the only node; put the file back, or start it with"
                      " an empty directory to go on without the data");
  } else {
    abandon(yield, lost);
  }
  for (;;) yield.suspend();  // which does not return
}

void LocalKVRepo::abandon(Yield& yield, const std::string& reason) {
  world_.trace.reached(kAbandoned);
  if (const Status done = storage_.abandon(yield); done) {
    world_.tasks.restart("it " + reason + ", and will be refilled by the other nodes");
  } else {
    world_.tasks.halt("it " + reason + ", and cannot begin anew: " + done.error().message());
  }
  for (;;) yield.suspend();
}

}  // namespace plumbline::ring
