#include "nodes/storage/layers.h"

#include <algorithm>
#include <utility>

namespace plumbline::storage {

const Layer::Write* Layers::View::find(BytesView key) const {
  for (std::size_t i = 0; i < size(); ++i) {
    if (const Layer::Write* const write = (*list)[i]->find(key, last_of(i))) return write;
  }
  return nullptr;
}

void Layers::write(BytesView key, std::optional<BytesView> value) {
  const std::lock_guard lock(mutex_);
  first().write(key, value);
}

void Layers::take_back(std::size_t count) {
  const std::lock_guard lock(mutex_);
  first().take_back(count);
}

void Layers::commit(std::uint64_t frozen_at_bytes) {
  const std::lock_guard lock(mutex_);
  first().commit();
  const bool was_stored = list_->size() == 1 && stored_ != 0;
  const std::uint64_t most = frozen_at_bytes + (follows_flush_ ? frozen_at_bytes / 2 : 0);
  if (first().bytes() < most && !was_stored) return;
  follows_flush_ = was_stored;
  freeze_first();
}

void Layers::freeze() {
  const std::lock_guard lock(mutex_);
  follows_flush_ = true;
  if (first().uncommitted() == 0 && held_ == nullptr) freeze_first();
}

Layers::Hold::Hold(Layers& layers) : layers_(layers) {
  const std::lock_guard lock(layers.mutex_);
  if (layers.first().uncommitted() != 0) return;
  layers.freeze_first();
  layers.held_ = &layers.first();
}

Layers::Hold::~Hold() {
  const std::lock_guard lock(layers_.mutex_);
  layers_.held_ = nullptr;
}

bool Layers::is_held() const {
  const std::lock_guard lock(mutex_);
  return held_ != nullptr;
}

void Layers::freeze_first() {
  if (first().committed() == 0) return;
  first().freeze();
  frozen_bytes_ += first().bytes();
  List list{std::make_shared<Layer>()};
  list.insert(list.end(), list_->begin(), list_->end());
  list_ = std::make_shared<List>(std::move(list));
  drop_if_stored();
}

Layers::View Layers::committed() const {
  const std::lock_guard lock(mutex_);
  return {list_, first().committed()};
}

Layers::View Layers::with_writes() const {
  const std::lock_guard lock(mutex_);
  return {list_, first().written()};
}

std::uint64_t Layers::bytes() const {
  const std::lock_guard lock(mutex_);
  return frozen_bytes_ + first().bytes();
}

std::uint64_t Layers::frozen_bytes() const {
  const std::lock_guard lock(mutex_);
  return frozen_bytes_;
}

std::uint64_t Layers::kept_bytes() const {
  const std::lock_guard lock(mutex_);
  std::uint64_t all = 0;
  for (const auto& [layer, bytes] : dropped_) all += layer.expired() ? 0 : bytes;
  return all;
}

std::optional<Layers::Piece> Layers::oldest_of(const View& view) const {
  const std::lock_guard lock(mutex_);
  const std::shared_ptr<Layer>& oldest = list_->back();
  const auto found = std::ranges::find(*view.list, oldest);
  if (found == view.list->end() || oldest.get() == held_) return std::nullopt;
  const Layer::Number last = found == view.list->begin() ? view.last : oldest->committed();
  if (last <= stored_) return std::nullopt;
  return Piece{oldest, stored_, last, oldest->bytes()};
}

std::optional<Layers::Piece> Layers::oldest_frozen() const {
  return oldest_of({.list = committed().list, .last = 0});
}

void Layers::note_stored(const Piece& piece) {
  const std::lock_guard lock(mutex_);
  stored_ = piece.last;
  drop_if_stored();
}

void Layers::drop_if_stored() {
  const Layer& oldest = *list_->back();
  if (!oldest.is_frozen() || stored_ < oldest.committed()) return;
  frozen_bytes_ -= oldest.bytes();
  std::erase_if(dropped_, [](const auto& one) { return one.first.expired(); });
  dropped_.emplace_back(list_->back(), oldest.bytes());
  stored_ = 0;
  list_ = std::make_shared<List>(list_->begin(), list_->end() - 1);
}

}  // namespace plumbline::storage
