#include "nodes/etcd/state/recent_changes.h"

#include <algorithm>

#include "nodes/base/assert.h"

namespace plumbline::etcd {
namespace {

std::uint64_t memory_of_change(const KnownRecord& change) { return 80 + change.value.size(); }

}  // namespace

class RecentChanges::Place final : public mvcc::Cursor {
 public:
  Place(const std::deque<KnownRecord>& records, const mvcc::Backend& owner)
      : records_(records), owner_(owner), at_(records.end()) {}

  // Most searches are for the oldest change or the newest one.
  void seek(BytesView key) override {
    at_ = records_.begin();
    if (!valid() || key <= at_->key) return;
    at_ = records_.end() - 1;
    if (key != at_->key) at_ = std::ranges::lower_bound(records_, key, {}, &KnownRecord::key);
  }
  void seek_before(BytesView /*key*/) override { PLUMB_ASSERT(false, "changes are read forwards"); }
  void next() override { at_ = owner_.may_go_on() ? at_ + 1 : records_.end(); }
  bool valid() const override { return at_ != records_.end(); }
  BytesView key() const override { return at_->key; }
  BytesView value() const override { return at_->value; }

 private:
  const std::deque<KnownRecord>& records_;
  const mvcc::Backend& owner_;
  std::deque<KnownRecord>::const_iterator at_;
};

void RecentChanges::add(BytesView key, BytesView record) {
  records_.push_back({Bytes(key), Bytes(record)});
  bytes_ += memory_of_change(records_.back());
  ++of_attempt_;
  for (; bytes_ > bytes_max_; forget_first())
    first_ = std::max(first_, mvcc::position_of_change(records_.front().key).revision.next());
}

void RecentChanges::drop_attempt() {
  for (; of_attempt_ > 0 && !records_.empty(); --of_attempt_) {
    bytes_ -= memory_of_change(records_.back());
    records_.pop_back();
  }
  of_attempt_ = 0;
}

void RecentChanges::forget_before(mvcc::Position at) {
  while (!records_.empty() && mvcc::position_of_change(records_.front().key) < at) forget_first();
}

void RecentChanges::forget_first() {
  bytes_ -= memory_of_change(records_.front());
  records_.pop_front();
}

std::unique_ptr<mvcc::Cursor> RecentChanges::cursor(Revision first,
                                                    const mvcc::Backend& owner) const {
  return first >= first_ ? std::make_unique<Place>(records_, owner) : nullptr;
}

}  // namespace plumbline::etcd
