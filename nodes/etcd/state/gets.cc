// Reads of the present version of one key. An index names its record, so one lookup finds
// it: among the hot values, or otherwise in the engine. A store with only that record then answers
// by the same code as for any range.
//
// All of this is used only between two batches. During a batch, the index has uncommitted heads,
// and a worker may be changing it.

#include <utility>

#include "nodes/base/marks.h"
#include "nodes/etcd/state/disk_machine.h"

namespace plumbline::etcd {
namespace {

const trace::Probe kHotValue{"mvcc.get_of_hot_value", trace::Probe::Need::kOptional};
const trace::Probe kSharedVisit{"mvcc.gets_share_a_visit", trace::Probe::Need::kOptional};

// Further gets go to another worker, so that a slow disk has several reads at once.
constexpr std::size_t kGetsPerVisit = 32;

// With an empty key, it has no record.
class OneRecord final : public mvcc::Backend {
 public:
  OneRecord(BytesView key, BytesView value) : key_(key), value_(value) {}

  std::optional<Bytes> get(BytesView key) const override {
    return key == key_ ? std::optional<Bytes>(value_) : std::nullopt;
  }
  std::unique_ptr<mvcc::Cursor> cursor() const override { return std::make_unique<Place>(*this); }
  void put(BytesView key, BytesView /*value*/) override { erase(key); }
  void erase(BytesView /*key*/) override { PLUMB_ASSERT(false, "a get writes nothing"); }

 private:
  class Place final : public mvcc::Cursor {
   public:
    explicit Place(const OneRecord& record) : record_(record) {}
    void seek(BytesView key) override { is_at_record_ = key <= record_.key_; }
    void seek_before(BytesView key) override { is_at_record_ = record_.key_ < key; }
    void next() override { is_at_record_ = false; }
    bool valid() const override { return is_at_record_ && !record_.key_.empty(); }
    BytesView key() const override { return record_.key_; }
    BytesView value() const override { return record_.value_; }

   private:
    const OneRecord& record_;
    bool is_at_record_ = false;
  };

  const BytesView key_;
  const BytesView value_;
};

}  // namespace

struct DiskMachine::Get {
  static machine::Answer answer_with(OneRecord record, const mvcc::Store& present,
                                     BytesView request) {
    mvcc::Store store(record);
    store.continue_from(present);
    return answer_read(store, request);
  }

  void read(const storage::Snapshot& from, const mvcc::Store& present) {
    if (newest.key.empty()) {
      newest = find_newest(EngineBackend(from), key).value_or(KnownRecord());
    } else {
      newest.value = from.get(newest.key).value_or(Bytes());
    }
    if (const Status status = from.status(); !status) {
      answer = status.error();
      return;
    }
    make_answer(present);
  }

  bool read_cached(const storage::Snapshot& from, const mvcc::Store& present) {
    std::optional<Bytes> value = newest.key.empty() ? std::nullopt : from.get_cached(newest.key);
    if (!value) return false;
    newest.value = std::move(*value);
    make_answer(present);
    return true;
  }

  void make_answer(const mvcc::Store& present) {
    answer = answer_with({newest.key, newest.value}, present, request);
    // Only the answer has room in the node's budget.
    if (newest.value.size() > HotValues::kRecordBytesMax) Bytes().swap(newest.value);
  }

  Bytes key;
  Bytes request;
  Answered done;
  KnownRecord newest;  // without a key while the head is unknown
  Result<machine::Answer> answer = Errc::kCrashed;
  bool has_missed_blocks = false;
};

// Gets that arrive together share a snapshot, a task and a change of threads.
struct DiskMachine::Visit {
  std::unique_ptr<storage::Snapshot> snapshot;
  mvcc::Store present;  // only for its revisions
  std::vector<Get> gets;
};

void DiskMachine::read_key(Bytes key, BytesView request, Answered done) {
  Bytes version = backend_->known_version_of(key);
  if (version.empty() && backend_->knows_head_of(key))
    return done(Get::answer_with({{}, {}}, *store_, request));
  if (const Bytes* const record = version.empty() ? nullptr : backend_->hot_record(version)) {
    world_.trace.reached(kHotValue);
    return done(Get::answer_with({version, *record}, *store_, request));
  }
  Get one{std::move(key), Bytes(request), std::move(done), {std::move(version), {}}};
  // Joining a visit costs the event loop less than a lookup does.
  std::shared_ptr<Visit> visit = next_visit_.lock();
  if (visit == nullptr && !marks::unusual("etcd.get_on_worker")) {
    const auto memory = engine_->snapshot(storage::ReadFrom::kMemory);
    one.read(*memory, *store_);
    if (!memory->missed()) return finish(one, committed_);
    one.has_missed_blocks = true;
  }
  if (visit == nullptr || visit->gets.size() == kGetsPerVisit) next_visit_ = visit = begin_visit();
  visit->gets.push_back(std::move(one));
}

std::shared_ptr<DiskMachine::Visit> DiskMachine::begin_visit() {
  auto visit = std::make_shared<Visit>(Visit{engine_->snapshot(storage::ReadFrom::kDisk), *store_});
  // The callbacks of the gets keep this machine alive.
  world_.tasks.spawn("read", [this, visit](Yield& yield) {
    marks::may_stall(yield, "etcd.gets_collected");
    if (next_visit_.lock() == visit) next_visit_.reset();
    if (visit->gets.size() > 1) world_.trace.reached(kSharedVisit);
    // For a single get, the two changes of threads take longer than a read from the page cache.
    Get& first = visit->gets.front();
    const bool is_alone = visit->gets.size() == 1 && first.has_missed_blocks;
    if (!is_alone || !first.read_cached(*visit->snapshot, visit->present)) {
      world_.workers.run_for_client(yield, ClientWork::kShort, {}, [&] {
        for (Get& one : visit->gets) one.read(*visit->snapshot, visit->present);
      });
    }
    for (Get& one : visit->gets) finish(one, visit->present.revision());
  });
  return visit;
}

void DiskMachine::finish(Get& get, Revision read_at) {
  if (get.answer && !get.newest.value.empty() && !is_in_batch_) {
    // After a later write, this version may no longer be the head.
    if (read_at == committed_) backend_->learn_head(get.key, get.newest);
    backend_->keep_hot(std::move(get.newest));
  }
  get.done(std::move(get.answer));
}

}  // namespace plumbline::etcd
