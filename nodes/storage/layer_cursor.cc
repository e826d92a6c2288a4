#include "nodes/storage/layer_cursor.h"

#include <cstddef>
#include <utility>

namespace plumbline::storage {
namespace {

// One layer over all that is older. Both sides are at the present key, or beyond it in the
// direction of the last move.
class LayerCursor final : public Cursor {
 public:
  LayerCursor(std::shared_ptr<Reads> reads, std::size_t layer, std::unique_ptr<Cursor> below,
              Within within, BytesView end)
      : reads_(std::move(reads)),
        layer_((*reads_->layers.list)[layer]),
        above_(*layer_, reads_->layers.last_of(layer)),
        below_(std::move(below)),
        within_(within),
        end_(end) {}

  void seek(BytesView key) override {
    is_forward_ = true;
    if (within_ == Within::kGroup) group_ = reads_->database->options.group_of(key);
    above_.seek(key);
    below_->seek(key);
    settle();
  }
  void seek_before(BytesView key) override {
    is_forward_ = false;
    group_.clear();
    if (!end_.empty() && key > end_) key = end_;
    above_.seek_before(key);
    below_->seek_before(key);
    settle();
  }
  void next() override {
    if (is_forward_) {
      advance();
    } else {
      seek(Bytes(key()) + '\0');
    }
  }
  void previous() override {
    if (is_forward_) {
      seek_before(Bytes(key()));
    } else {
      advance();
    }
  }
  bool valid() const override { return reads_->failure && (is_above_ || below_->valid()); }
  BytesView key() const override { return is_above_ ? above_.key() : below_->key(); }
  BytesView value() const override { return is_above_ ? value_ : below_->value(); }

 private:
  void advance() {
    if (is_above_) {
      pass_above();
    } else {
      step(*below_);
    }
    settle();
  }

  void step(auto& side) const {
    if (is_forward_) {
      side.next();
    } else {
      side.previous();
    }
  }

  void pass_above() {
    if (hides_below_) step(*below_);
    if (reads_->may_move()) step(above_);
  }

  bool is_wanted(BytesView key) const {
    return key.starts_with(group_) && (end_.empty() || key < end_);
  }

  // Chooses the nearer side, and passes the keys that the layer erases or does not show yet.
  void settle() {
    is_above_ = false;
    for (; reads_->failure && above_.valid(); pass_above()) {
      const bool has_below = below_->valid();
      const int order = has_below ? above_.key().compare(below_->key()) : 0;
      if (is_forward_ ? order > 0 : order < 0) return;
      const bool is_in_both = has_below && order == 0;
      if (!has_below && !is_wanted(above_.key())) return;
      const Layer::Write* const write = above_.write();
      hides_below_ = is_in_both && write != nullptr;
      if (write == nullptr || !write->value) continue;
      is_above_ = true;
      value_ = *write->value;
      return;
    }
  }

  const std::shared_ptr<Reads> reads_;
  const std::shared_ptr<const Layer> layer_;
  Layer::Place above_;
  const std::unique_ptr<Cursor> below_;
  const Within within_;
  const Bytes end_;
  Bytes group_;
  BytesView value_;  // if is_above_
  bool is_forward_ = true;
  bool is_above_ = false;
  bool hides_below_ = false;
};

class EmptyCursor final : public Cursor {
 public:
  void seek(BytesView /*key*/) override {}
  void seek_before(BytesView /*key*/) override {}
  void next() override {}
  void previous() override {}
  bool valid() const override { return false; }
  BytesView key() const override { return {}; }
  BytesView value() const override { return {}; }
};

}  // namespace

std::unique_ptr<Cursor> first_layer_of(const std::shared_ptr<Reads>& reads) {
  return std::make_unique<LayerCursor>(reads, 0, std::make_unique<EmptyCursor>(), Within::kAll,
                                       BytesView());
}

std::unique_ptr<Cursor> with_layers(const std::shared_ptr<Reads>& reads,
                                    std::unique_ptr<Cursor> tables, Within within, BytesView end) {
  std::unique_ptr<Cursor> cursor = std::move(tables);
  for (std::size_t layer = reads->layers.size(); layer-- > 0;) {
    if (reads->layers.last_of(layer) == 0) continue;
    cursor = std::make_unique<LayerCursor>(reads, layer, std::move(cursor), within, end);
  }
  return cursor;
}

}  // namespace plumbline::storage
