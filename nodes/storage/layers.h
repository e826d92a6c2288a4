#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

#include "nodes/storage/layer.h"

namespace plumbline::storage {

// The writes of an engine that its tables may lack. The first layer takes writes. The others are
// frozen, and wait to be stored, the last one first. Usable from all threads.
//
// Invariant: a layer is frozen only between two commits, so it has whole commits.
class Layers {
 public:
  using List = std::vector<std::shared_ptr<Layer>>;

  // What a reader sees. It must look at the tables after it has got this, because a layer leaves
  // the list as soon as they have it.
  struct View {
    std::shared_ptr<const List> list;  // null: no layers
    Layer::Number last = 0;            // of the first layer

    std::size_t size() const { return list ? list->size() : 0; }
    Layer::Number last_of(std::size_t layer) const { return layer == 0 ? last : Layer::kAll; }
    // The newest write of the key. May be null.
    const Layer::Write* find(BytesView key) const;
  };
  // Whole commits of one layer: the writes after `after` up to `last`.
  struct Piece {
    std::shared_ptr<Layer> layer;
    Layer::Number after = 0;
    Layer::Number last = 0;
    std::uint64_t bytes = 0;  // at most
  };

  // While it lives, no piece has a commit that was made after its beginning.
  class Hold {
   public:
    explicit Hold(Layers& layers);
    ~Hold();
    Hold(const Hold&) = delete;
    Hold& operator=(const Hold&) = delete;
    // False: it has begun during a commit, and holds nothing.
    explicit operator bool() const { return layers_.is_held(); }

   private:
    Layers& layers_;
  };

  // As in Layer.
  void write(BytesView key, std::optional<BytesView> value);
  void take_back(std::size_t count);
  // Freezes the layer if it has this size, or was stored in part. After a flush it may get half as
  // much more: a caller that flushes at about this size would otherwise make two tables each time.
  void commit(std::uint64_t frozen_at_bytes);
  // For a flush. Does nothing during a commit.
  void freeze();

  View committed() const;
  View with_writes() const;
  std::uint64_t bytes() const;
  std::uint64_t frozen_bytes() const;
  // Of the layers that have left the list, and that readers still keep.
  std::uint64_t kept_bytes() const;
  bool is_held() const;

  // The oldest commits of the view that the tables lack.
  std::optional<Piece> oldest_of(const View& view) const;
  std::optional<Piece> oldest_frozen() const;
  // REQUIRES: it is the oldest piece.
  void note_stored(const Piece& piece);

 private:
  Layer& first() const { return *list_->front(); }
  void freeze_first();
  void drop_if_stored();

  mutable std::mutex mutex_;
  std::shared_ptr<const List> list_ = std::make_shared<List>(List{std::make_shared<Layer>()});
  std::vector<std::pair<std::weak_ptr<Layer>, std::uint64_t>> dropped_;  // with their bytes
  Layer::Number stored_ = 0;                                             // of the last layer
  std::uint64_t frozen_bytes_ = 0;
  bool follows_flush_ = false;
  const Layer* held_ = nullptr;
};

}  // namespace plumbline::storage
