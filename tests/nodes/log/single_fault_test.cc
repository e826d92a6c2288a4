// Random lives of a log whose disk lies at most once, held against the dumb twin of helpers.h. Each
// start finds what was acknowledged, or says whose records are lost, or refuses; all but the first
// only where FORMAT.md says so. PLUMBLINE_CASES=10 runs more lives.
#include <gtest/gtest.h>

#include <set>
#include <sstream>

#include "nodes/base/assert.h"
#include "nodes/base/hash.h"
#include "tests/checker/support/cases.h"
#include "tests/nodes/log/helpers.h"

namespace plumbline::log::test {
namespace {

// About two seconds.
#ifdef PLUMBLINE_SANITIZED
constexpr std::uint64_t kLives = 1400;
#else
constexpr std::uint64_t kLives = 14000;
#endif

// The draws of one step: a step that is left out shifts nothing in the others.
class Dice {
 public:
  Dice(std::uint64_t seed, std::uint64_t step) : state_(combine(mix(seed + 1), step)) {}
  std::uint64_t between(std::uint64_t least, std::uint64_t most) {
    state_ += 0x9e3779b97f4a7c15ULL;
    return least + mix(state_) % (most - least + 1);
  }
  bool chance(std::uint64_t percent) { return between(1, 100) <= percent; }

 private:
  std::uint64_t state_;
};

// In a file.
struct Place {
  std::uint64_t begin;
  std::uint64_t end;
};

// Where a write did not arrive, or where something else is read than what belongs there.
struct Hit {
  std::string file;
  Place place;
  bool foreign;
};

enum class Lie { kNone, kLostWrite, kStrayWrite, kStaleRead, kRot };

class LyingDisk : public MemoryDisk {
 public:
  LyingDisk(std::uint64_t seed, Lie lie) : lie_(lie), dice_(seed, UINT64_MAX) {}

  // The write or read that comes so many calls from now is the one.
  void lie_in(std::uint64_t calls) { countdown_ = calls; }
  void rot();
  // What a stale read will give.
  void remember() {
    for (const std::string& path : paths()) old_[path] = bytes(path);
  }
  const std::vector<Hit>& hits() const { return hits_; }

  Result<std::unique_ptr<File>> open(Yield& yield, std::string_view path, OpenMode mode) override;
  Status rename(Yield& yield, std::string_view from, std::string_view to) override {
    old_.erase(std::string(to));
    return MemoryDisk::rename(yield, from, to);
  }

 private:
  friend class LyingFile;

  bool is_time_for(Lie lie) { return lie == lie_ && countdown_ > 0 && --countdown_ == 0; }
  std::string any_path() {
    const std::vector<std::string> all = paths();
    return all[dice_.between(0, all.size() - 1)];
  }
  // Some sectors, in half of the cases all.
  Place part_of(std::uint64_t bytes) {
    if (bytes == 0 || dice_.chance(50)) return {0, bytes};
    const std::uint64_t first = dice_.between(0, (bytes - 1) / kSectorBytes);
    const std::uint64_t last = dice_.between(first, (bytes - 1) / kSectorBytes);
    return {first * kSectorBytes, std::min(bytes, (last + 1) * kSectorBytes)};
  }

  Lie lie_;
  Dice dice_;
  std::uint64_t countdown_ = 0;
  std::map<std::string, Bytes> old_;
  std::vector<Hit> hits_;
};

class LyingFile : public File {
 public:
  LyingFile(LyingDisk& disk, std::string_view path, std::unique_ptr<File> file)
      : disk_(disk), path_(path), file_(std::move(file)) {}

  Result<std::size_t> read(Yield& yield, std::uint64_t offset, std::span<char> into) override {
    Result<std::size_t> got = file_->read(yield, offset, into);
    if (got && disk_.is_time_for(Lie::kStaleRead)) go_back(offset, into.first(*got));
    return got;
  }
  Status write(Yield& yield, std::uint64_t offset, BytesView bytes) override {
    if (disk_.is_time_for(Lie::kLostWrite)) return lose(offset, bytes);
    if (disk_.is_time_for(Lie::kStrayWrite)) return stray(offset, bytes);
    return file_->write(yield, offset, bytes);
  }
  Status sync(Yield& yield) override { return file_->sync(yield); }
  Status allocate(Yield& yield, std::uint64_t n) override { return file_->allocate(yield, n); }
  Status truncate(Yield& yield, std::uint64_t n) override { return file_->truncate(yield, n); }
  Result<std::uint64_t> size(Yield& yield) override { return file_->size(yield); }

 private:
  Status lose(std::uint64_t offset, BytesView bytes) {
    const Place lost = disk_.part_of(bytes.size());
    disk_.hits_.push_back({path_, {offset + lost.begin, offset + lost.end}, false});
    const Status status = file_->write(now(), offset, bytes.substr(0, lost.begin));
    return status ? file_->write(now(), offset + lost.end, bytes.substr(lost.end)) : status;
  }
  // Beside its place, or anywhere in this or another file. It arrives whole or not at all.
  Status stray(std::uint64_t offset, BytesView bytes) {
    Dice& dice = disk_.dice_;
    disk_.hits_.push_back({path_, {offset, offset + bytes.size()}, false});
    const std::string path = disk_.any_path();
    const auto other = disk_.MemoryDisk::open(now(), path, OpenMode::kWrite);
    const bool leaves = other && dice.chance(30);
    File& file = leaves ? **other : *file_;
    const Result<std::uint64_t> size = file.size(now());
    if (!size || *size < bytes.size()) return {};
    const std::uint64_t last = (*size - bytes.size()) / kSectorBytes;
    const std::uint64_t beside = offset / kSectorBytes + dice.between(1, 4);
    const std::uint64_t anywhere = dice.between(0, last);
    const std::uint64_t to = kSectorBytes * (dice.chance(40) ? std::min(beside, last) : anywhere);
    disk_.hits_.push_back({leaves ? path : path_, {to, to + bytes.size()}, true});
    return file.write(now(), to, bytes);
  }
  void go_back(std::uint64_t offset, std::span<char> into) {
    const BytesView old = disk_.old_[path_];
    if (old.size() < offset + into.size()) return;
    const Place stale = disk_.part_of(into.size());
    const std::span<char> part = into.subspan(stale.begin, stale.end - stale.begin);
    const BytesView was = old.substr(offset + stale.begin, part.size());
    if (std::equal(part.begin(), part.end(), was.begin())) return;
    disk_.hits_.push_back({path_, {offset + stale.begin, offset + stale.end}, true});
    std::copy(was.begin(), was.end(), part.begin());
  }

  LyingDisk& disk_;
  std::string path_;
  std::unique_ptr<File> file_;
};

Result<std::unique_ptr<File>> LyingDisk::open(Yield& yield, std::string_view path, OpenMode mode) {
  Result<std::unique_ptr<File>> file = MemoryDisk::open(yield, path, mode);
  if (!file) return file;
  return std::unique_ptr<File>(new LyingFile(*this, path, std::move(*file)));
}

// One byte, or up to four sectors; often among the records, and now and then both headers. Never a
// claim and its batch: then a vote would be in no place.
void LyingDisk::rot() {
  const std::string path = any_path();
  Bytes rotten = bytes(path);
  if (rotten.size() <= kDataAt) return;
  const std::uint64_t least = dice_.chance(50) ? kDataAt : 0;
  const std::uint64_t begin = dice_.chance(10) ? 0 : dice_.between(least, rotten.size() - 1);
  const std::uint64_t most = dice_.chance(50) ? 1 : dice_.between(1, 4) * kSectorBytes;
  const std::uint64_t end = std::min(begin + most, begin < kDataAt ? kDataAt : rotten.size());
  const bool zeros = dice_.chance(50);
  for (std::uint64_t i = begin; i < end; ++i)
    rotten[i] = static_cast<char>(zeros ? 0 : dice_.between(0, 255));
  if (rotten == bytes(path)) return;
  hits_.push_back({path, {begin, end}, true});
  set_bytes(path, rotten);
}

// Draws a group's records as Raft would append them: what is committed stays, and no two entries
// have the same index and term.
class Group {
 public:
  explicit Group(GroupId id) { state_.group = id; }

  Record next(Dice& dice) {
    if (dice.chance(30)) commit_ = LogIndex(dice.between(commit_.value, end().value));
    const std::uint64_t what = dice.between(1, 100);
    if (what <= 20) return hard_state(dice);
    if (what <= 40 && commit_ > base_) return base(dice);
    return what <= 44 ? snapshot(dice) : entry(dice);
  }
  Record doubt(const Damage& damage) {
    state_.doubt_until = damage.until;
    state_.doubt_term = damage.term;
    return state_;
  }
  // What a start has found. Entries that it has not found were of earlier terms.
  void take_up(const Records& found) {
    state_ = {.group = state_.group, .kind = RecordKind::kHardState};
    term_ = term_.next();
    base_ = LogIndex();
    terms_ = {Term()};
    for (const Record& record : found) {
      if (record.kind == RecordKind::kHardState) state_ = record;
      if (record.kind == RecordKind::kEntry) terms_.push_back(record.term);
      if (record.kind != RecordKind::kBase) continue;
      base_ = record.index;
      terms_ = {record.term};
    }
    commit_ = std::max(base_, state_.commit);
  }

 private:
  LogIndex end() const { return base_.plus(terms_.size() - 1); }

  Record hard_state(Dice& dice) {
    if (dice.chance(40)) term_ = term_.next();
    if (state_.term != term_) state_.voted_for = ReplicaId();
    const ReplicaId vote(static_cast<std::uint32_t>(dice.between(0, 3)));
    if (!state_.voted_for) state_.voted_for = vote;
    state_.term = term_;
    state_.commit = commit_;
    if (kManyGroups) state_.replica = vote.next();
    return state_;
  }
  Record base(Dice& dice) {
    const std::uint64_t gone = dice.between(1, commit_.value - base_.value);
    terms_.erase(terms_.begin(), terms_.begin() + static_cast<std::ptrdiff_t>(gone));
    base_ = base_.plus(gone);
    return make(RecordKind::kBase, base_, "base");
  }
  // Of a leader: it takes the place of the whole log.
  Record snapshot(Dice& dice) {
    term_ = term_.next();
    base_ = commit_ = LogIndex(dice.between(commit_.value + 1, end().value + 4));
    terms_ = {term_};
    Record snapshot = make(RecordKind::kBase, base_, "snapshot");
    snapshot.keep_tail = false;
    return snapshot;
  }
  // Now and then it replaces others. It names the term of the one before it.
  Record entry(Dice& dice) {
    if (commit_ < end() && dice.chance(12)) {
      term_ = term_.next();
      terms_.resize(dice.between(commit_.value, end().value - 1) - base_.value + 1);
    }
    const std::uint64_t size = dice.between(1, 100);
    const std::uint64_t most = size <= 70 ? 60 : size <= 88 ? 500 : size <= 97 ? 1500 : 6000;
    const std::string before = std::to_string(terms_.back().value) + "<";
    terms_.push_back(term_);
    return make(RecordKind::kEntry, end(), before + Bytes(dice.between(0, most), 'e'));
  }
  Record make(RecordKind kind, LogIndex index, Bytes payload) const {
    const Term term = terms_[index.value - base_.value];
    return {.group = state_.group,
            .kind = kind,
            .term = term,
            .index = index,
            .keep_tail = kind == RecordKind::kBase,
            .payload = Blob(std::move(payload))};
  }

  Record state_{.kind = RecordKind::kHardState};
  Term term_{1};
  LogIndex commit_;
  LogIndex base_;
  std::vector<Term> terms_{Term()};  // from the base on
};

constexpr Place kHeader{0, kHeaderBytes};
constexpr Place kHeaderCopy{kHeaderAt[1], kHeaderAt[1] + kHeaderBytes};
constexpr Place kClaims{kClaimsAt, kDataAt};
constexpr Place kFirstClaim{kClaimsAt, kClaimsAt + kClaimBytesMin};
constexpr Place kSecondClaim{kFirstClaim.end, kDataAt};
constexpr Place kBatches{kDataAt, UINT64_MAX};

// What the log was given, and what may have become of it.
struct Twin {
  Records appended;  // on top of what a start has found
  Records ever;
  std::size_t acknowledged = 0;
  std::size_t before_last = 0;  // without the last flush
  bool torn = false;            // a crash has perhaps left half a claim
  bool settled = true;
  bool exposed = false;  // power was lost before that flush was settled
  std::vector<Hit> hits;

  void acknowledge() {
    before_last = acknowledged;
    acknowledged = appended.size();
    settled = false;
  }
  // What a start has found. More or less than was acknowledged has been written anew.
  void go_on_with(const Records& found) {
    appended.resize(acknowledged);
    if (found == outcome(appended)) return;
    appended = found;
    acknowledged = before_last = found.size();
    settled = true;
    exposed = false;
  }

  bool is_hit(Place place, bool foreign = false) const {
    return std::any_of(hits.begin(), hits.end(), [&](const Hit& hit) {
      return hit.place.begin < place.end && place.begin < hit.place.end &&
             (hit.foreign || !foreign);
    });
  }
  // A write that is only lost takes one place.
  bool are_hit(Place one, Place other) const {
    return is_hit(one) && is_hit(other) && (is_hit(one, true) || is_hit(other, true));
  }
  // FORMAT.md, "Refused".
  bool may_refuse(const std::string& why) const {
    const auto says = [&why](const char* what) { return why.find(what) != std::string::npos; };
    if (says("segment header")) return are_hit(kHeader, kHeaderCopy);
    if (says("no claim covers") || says("is missing")) return are_hit(kClaims, kBatches);
    const bool other_is_torn = torn && is_hit(kClaims);
    return says("neither claim") && (other_is_torn || are_hit(kFirstClaim, kSecondClaim));
  }
  // FORMAT.md, "What cannot be told": the last flush was too long for its claim.
  bool may_be_cut() const {
    std::uint64_t claim = kClaimHeadBytes + 3 * (kManyGroups ? kLongRowBytes : kRowBytes);
    for (std::size_t i = before_last; i < acknowledged; ++i) {
      const bool state = appended[i].kind == RecordKind::kHardState;
      claim += frame_bytes(state ? kStateBytes : appended[i].payload.size());
    }
    return exposed && is_hit(kBatches) && claim > kClaimBytesMin;
  }

  // What a group may have come to. No hard state that was acknowledged is ever missing.
  std::vector<Records> outcomes_of(GroupId id, bool cut) const {
    std::vector<Records> result;
    const std::size_t least = cut ? before_last : acknowledged;
    for (std::size_t others = least; others <= appended.size(); ++others) {
      for (std::size_t n = std::max(others, acknowledged); n <= appended.size(); ++n)
        result.push_back(of_group(outcome(appended, others, n), id));
    }
    return result;
  }
  // Each entry was appended, behind the one before it.
  bool has_grown(const Records& left) const {
    Record last;
    for (const Record& record : left) {
      if (record.kind == RecordKind::kHardState) continue;
      const std::string before = std::to_string(last.term.value) + "<";
      const bool follows = record.index == last.index.next() &&
                           record.payload.view().starts_with(before) &&
                           std::find(ever.begin(), ever.end(), record) != ever.end();
      if (record.kind == RecordKind::kEntry && !follows) return false;
      last = record;
    }
    return true;
  }
  // The hard state is right, what is left is good, and the log had not come to more than is said.
  bool is_told(const Damage& damage, const Records& left, const Records& right) const {
    Record state = left.front();
    state.commit = right.front().commit;
    const Record& end = right.back();
    const bool reaches = std::pair(end.index, end.term) <= std::pair(damage.until, damage.term);
    return state == right.front() && (right.size() == 1 || reaches);
  }
  // Nothing needs to be said of a base that is lost while its entries are there.
  bool is_right(GroupId id, const Records& left, const Damage* damage) const {
    const std::vector<Records> outcomes = outcomes_of(id, may_be_cut());
    return std::any_of(outcomes.begin(), outcomes.end(), [&](const Records& right) {
      if (left == right && damage == nullptr) return true;
      if (hits.empty() || left.empty() || right.empty() || !has_grown(left)) return false;
      if (damage != nullptr) return is_told(*damage, left, right);
      return left.front() == right.front() && left.back().index == right.back().index &&
             left.back().term == right.back().term;
    });
  }
};

std::ostream& operator<<(std::ostream& out, const Records& records) {
  constexpr const char* kKinds[] = {": vote ", ": entry ", ": base "};
  for (const Record& record : records) {
    const bool vote = record.kind == RecordKind::kHardState;
    out << "\n      group " << record.group.value << kKinds[static_cast<int>(record.kind)]
        << (vote ? record.voted_for.value : record.index.value) << " in term " << record.term.value
        << ", " << record.payload.size() << " bytes";
  }
  return out;
}

enum class Fate { kHealthy, kHarmless, kDamaged, kRefused, kWrong };

using Steps = std::set<std::uint64_t>;

// One log from its first start on.
class Life {
 public:
  explicit Life(std::uint64_t seed, Steps left_out = {}, bool tells = false)
      : seed_(seed), left_out_(std::move(left_out)), tells_(tells), dice_(seed, 0) {
    options_.segment_bytes = kDataAt + kSectorBytes * dice_.between(3, dice_.chance(50) ? 10 : 40);
    const auto groups = static_cast<std::uint32_t>(dice_.between(1, 3));
    for (std::uint32_t id = 1; id <= groups; ++id) groups_.emplace(GroupId(id), GroupId(id));
  }

  Fate live() {
    for (step_ = 0; step_ <= steps_ && fate_ < Fate::kRefused; ++step_) {
      if (left_out_.contains(step_)) continue;
      dice_ = Dice(seed_, step_ + 1);
      if (step_ == remembers_at_) disk_.remember();
      if (step_ == lies_at_) disk_.lie_in(dice_.between(1, 5));
      step_ == 0 ? start() : act();
    }
    if (fate_ < Fate::kRefused) restart();
    return fate_ == Fate::kHealthy && !disk_.hits().empty() ? Fate::kHarmless : fate_;
  }
  std::uint64_t steps() const { return steps_; }
  std::string story() const { return story_.str(); }

 private:
  template <class... Parts>
  void tell(const Parts&... parts) {
    if (tells_) ((story_ << "  " << step_ << ": ") << ... << parts) << "\n";
  }
  void wrong(const std::string& what) {
    tell("WRONG: ", what);
    fate_ = Fate::kWrong;
  }

  void act() {
    const bool crash = crashes_ && dice_.chance(10);
    disk_.reset_calls();
    if (crash) disk_.fail_call(dice_.between(1, 12), Errc::kCrashed, true);
    const std::uint64_t what = dice_.between(1, 100);
    const bool while_down = lie_ == Lie::kRot || lie_ == Lie::kStaleRead;
    if (what > 86 || (while_down && step_ == lies_at_)) return restart();
    const Status status = what <= 65 ? flush(draw_batch()) : what <= 82 ? compact() : settle();
    if (crash) return restart();
    if (!status) wrong(status.error().message());
  }
  Records draw_batch() {
    Records batch;
    for (std::uint64_t more = dice_.between(1, dice_.chance(70) ? 3 : 9); more > 0; --more) {
      const auto group = static_cast<std::uint32_t>(dice_.between(1, groups_.size()));
      batch.push_back(groups_.at(GroupId(group)).next(dice_));
    }
    return batch;
  }
  Status flush(const Records& batch) {
    tell("flush", batch);
    for (const Record& record : batch) log_->append(record);
    twin_.appended.insert(twin_.appended.end(), batch.begin(), batch.end());
    twin_.ever.insert(twin_.ever.end(), batch.begin(), batch.end());
    Status status = log_->flush(now());
    twin_.torn = !status;
    if (status) twin_.acknowledge();
    return status;
  }
  Status compact() {
    tell("compact");
    if (kManyGroups && dice_.chance(50)) carry();
    const Result<std::uint64_t> removed = log_->compact(now());
    return removed ? Status() : removed.error();
  }
  void carry() {
    tell("carry");
    Log::Carried carried;
    for (const Record& record : outcome(twin_.appended)) {
      if (record.kind == RecordKind::kEntry) carried[record.group].push_back(record);
    }
    log_->carry(std::move(carried));
  }
  Status settle() {
    tell("settle");
    Status status = log_->settle(now());
    if (status) twin_.settled = true;
    return status;
  }

  void restart() {
    tell("stop");
    log_.reset();
    disk_.heal();
    if (dice_.chance(60)) lose_power();
    const bool late = step_ >= lies_at_ && disk_.hits().empty() && !disk_.paths().empty();
    if (late && lie_ == Lie::kRot) disk_.rot();
    if (late && lie_ == Lie::kStaleRead) disk_.lie_in(dice_.between(1, 6));
    start();
  }
  void lose_power() {
    tell("loss of power");
    const auto mode = static_cast<Loss::Mode>(dice_.between(0, 2));
    disk_.lose_power({mode, dice_.between(0, UINT32_MAX)});
    twin_.exposed = !twin_.settled;
  }
  void start() {
    disk_.reset_calls();
    if (crashes_ && dice_.chance(20)) disk_.fail_call(dice_.between(3, 25), Errc::kCrashed, true);
    Records found;
    Result<Opened> opened = open_log(disk_, sink_, found, options_);
    const bool crashed = !opened && opened.error().code == Errc::kCrashed;
    twin_.torn = twin_.torn || crashed;
    if (crashed) return restart();
    disk_.heal();
    while (!mended_ && twin_.hits.size() < disk_.hits().size())
      take(disk_.hits()[twin_.hits.size()]);
    if (!opened) return refuse(opened.error());
    tell("start", found);
    for (const auto& [id, group] : groups_) judge(id, of_group(found, id), opened->damages);
    log_ = std::move(opened->log);
    twin_.go_on_with(found);
    for (auto& [id, group] : groups_) group.take_up(of_group(found, id));
    if (!opened->damages.empty() && fate_ != Fate::kWrong) mend(opened->damages);
  }
  void take(const Hit& hit) {
    tell(hit.file, hit.foreign ? " is wrong from " : " was not written from ", hit.place.begin,
         " to ", hit.place.end);
    twin_.hits.push_back(hit);
  }
  void refuse(const Error& error) {
    tell("refusal: ", error.message());
    fate_ = Fate::kRefused;
    if (error.code != Errc::kCorrupt || !twin_.may_refuse(error.detail)) wrong("without need");
  }
  void judge(GroupId id, const Records& left, const std::vector<Damage>& damages) {
    const Damage* told = nullptr;
    for (const Damage& damage : damages) {
      if (damage.group == id) told = &damage;
    }
    if (told != nullptr) tell("damage up to ", told->until.value, ": ", told->where);
    if (twin_.is_right(id, left, told)) return;
    tell("acknowledged was", twin_.outcomes_of(id, false).front());
    wrong("group " + std::to_string(id.value));
  }
  void mend(const std::vector<Damage>& damages) {
    fate_ = Fate::kDamaged;
    Records doubts;
    for (const Damage& damage : damages) doubts.push_back(groups_.at(damage.group).doubt(damage));
    if (!flush(doubts)) return wrong("cannot be repaired");
    twin_.settled = mended_ = true;
    twin_.hits.clear();
  }

  std::uint64_t seed_;
  Steps left_out_;
  bool tells_;
  std::ostringstream story_;
  Dice dice_;
  Lie lie_ = static_cast<Lie>(dice_.between(0, 4));
  LyingDisk disk_{seed_, lie_};
  trace::NullSink sink_;
  Options options_ = small_options();
  // What a stale read hides of a torn flush is there again at the next start.
  bool crashes_ = lie_ != Lie::kStaleRead && dice_.chance(50);
  std::uint64_t steps_ = dice_.between(2, dice_.chance(50) ? 10 : 30);
  std::uint64_t lies_at_ = dice_.between(0, steps_);
  std::uint64_t remembers_at_ = dice_.between(0, lies_at_);

  std::map<GroupId, Group> groups_;
  std::unique_ptr<Log> log_;
  Twin twin_;
  std::uint64_t step_ = 0;
  bool mended_ = false;
  Fate fate_ = Fate::kHealthy;
};

// Without the steps that the failure does not need.
std::string story_of(std::uint64_t seed) {
  const std::uint64_t steps = Life(seed).steps();
  Steps left_out;
  for (std::uint64_t tries = 0; tries < 3 * steps; ++tries) {
    Steps more = left_out;
    more.insert(1 + tries % steps);
    if (Life(seed, more).live() == Fate::kWrong) left_out = more;
  }
  Life life(seed, left_out, true);
  life.live();
  return "seed " + std::to_string(seed) + "\n" + life.story();
}

std::uint64_t current_seed = 0;

// R-raft-18, I2.
TEST(LogSingleFault, IsHarmlessOrToldOrRefused) {
  set_assert_context([] { return "seed " + std::to_string(current_seed); });
  const std::uint64_t lives = checker::scaled(kLives);
  std::map<Fate, int> count;
  std::string shortest;
  for (current_seed = 0; current_seed < lives; ++current_seed) {
    const Fate fate = Life(current_seed).live();
    if (++count[fate] > 10 || fate != Fate::kWrong) continue;
    const std::string story = story_of(current_seed);
    if (shortest.empty() || story.size() < shortest.size()) shortest = story;
  }
  set_assert_context(nullptr);
  EXPECT_EQ(count[Fate::kWrong], 0) << shortest;
  EXPECT_GT(count[Fate::kHarmless], 0);
  EXPECT_GT(count[Fate::kDamaged], 0);
  EXPECT_GT(count[Fate::kRefused], 0);
}

}  // namespace
}  // namespace plumbline::log::test
