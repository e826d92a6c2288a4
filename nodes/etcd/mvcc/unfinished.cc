#include "nodes/etcd/mvcc/unfinished.h"

#include "nodes/base/assert.h"
#include "nodes/etcd/mvcc/layout.h"

namespace plumbline::mvcc {

class Unfinished::SteppingCursor final : public Cursor {
 public:
  explicit SteppingCursor(const Unfinished& request)
      : step_(request.step_), at_(request.records_.cursor()) {}

  void seek(BytesView key) override {
    step_(key.size());
    at_->seek(key);
  }
  void seek_before(BytesView key) override {
    step_(key.size());
    at_->seek_before(key);
  }
  void next() override {
    step_(at_->key().size() + at_->value().size());
    at_->next();
  }
  bool valid() const override { return at_->valid(); }
  BytesView key() const override { return at_->key(); }
  BytesView value() const override { return at_->value(); }

 private:
  const Step& step_;
  std::unique_ptr<Cursor> at_;
};

// Merges the kept values with the records that the request has not touched.
class Unfinished::EarlierCursor final : public Cursor {
 public:
  explicit EarlierCursor(const Unfinished& request)
      : request_(request), at_(request.records_.cursor()), kept_(request.kept_.end()) {}

  void seek(BytesView key) override {
    kept_ = request_.kept_.lower_bound(key);
    at_->seek(key);
    pass_hidden();
  }
  void seek_before(BytesView /*key*/) override {
    PLUMB_ASSERT(false, "only a request that changes keys searches backwards");
  }
  void next() override {
    if (is_at_kept()) {
      ++kept_;
    } else {
      at_->next();
    }
    pass_hidden();
  }
  bool valid() const override { return at_->valid() || has_kept(); }
  BytesView key() const override { return is_at_kept() ? BytesView(kept_->first) : at_->key(); }
  BytesView value() const override {
    return is_at_kept() ? BytesView(*kept_->second) : at_->value();
  }

 private:
  bool has_kept() const { return kept_ != request_.kept_.end(); }
  bool is_at_kept() const { return has_kept() && (!at_->valid() || kept_->first < at_->key()); }

  void pass_hidden() {
    while (has_kept() && !kept_->second) ++kept_;
    while (at_->valid()) {
      const BytesView key = at_->key();
      if (!request_.is_new_history(key) && !request_.kept_.contains(key)) return;
      // The new changes are the last ones, and the record of the state follows them.
      if (key.starts_with(kChanges)) {
        at_->seek(kStateKey);
      } else {
        at_->next();
      }
    }
  }

  const Unfinished& request_;
  std::unique_ptr<Cursor> at_;
  Kept::const_iterator kept_;
};

void Unfinished::begin(Revision revision, Step step) {
  revision_ = revision;
  step_ = std::move(step);
}

void Unfinished::finish() {
  revision_ = {};
  step_ = nullptr;
  kept_.clear();
}

std::unique_ptr<Cursor> Unfinished::cursor() const {
  return std::make_unique<SteppingCursor>(*this);
}

void Unfinished::put(BytesView key, BytesView value) {
  step_(key.size() + value.size());
  keep(key);
  records_.put(key, value);
}

void Unfinished::erase(BytesView key) {
  step_(key.size());
  keep(key);
  records_.erase(key);
}

void Unfinished::keep(BytesView key) {
  if (key.starts_with(kVersionRecords) || key.starts_with(kChanges)) return;
  kept_.try_emplace(Bytes(key), records_.get(key));
}

bool Unfinished::is_new_history(BytesView key) const {
  if (key.starts_with(kChanges)) return position_of_change(key).revision > revision_;
  return key.starts_with(kVersionRecords) && position_of(key).revision > revision_;
}

std::optional<Bytes> Unfinished::Before::get(BytesView key) const {
  if (request_.revision_ && request_.is_new_history(key)) return std::nullopt;
  const auto kept = request_.kept_.find(key);
  return kept == request_.kept_.end() ? request_.records_.get(key) : kept->second;
}

std::unique_ptr<Cursor> Unfinished::Before::cursor() const {
  if (!request_.revision_) return request_.records_.cursor();
  return std::make_unique<EarlierCursor>(request_);
}

}  // namespace plumbline::mvcc
