#pragma once

#include <cstdint>
#include <memory>
#include <utility>

#include "nodes/log/space.h"

namespace plumbline::log {

// A claim of space.h, which ends with this object. The default one claims nothing.
class SpaceClaim {
 public:
  SpaceClaim() = default;
  SpaceClaim(std::shared_ptr<Space> space, Space::ClaimId id) : space_(std::move(space)), id_(id) {}
  SpaceClaim(const SpaceClaim&) = delete;
  SpaceClaim& operator=(const SpaceClaim&) = delete;
  SpaceClaim(SpaceClaim&&) noexcept = default;
  SpaceClaim& operator=(SpaceClaim&& other) noexcept {
    std::swap(space_, other.space_);
    std::swap(id_, other.id_);
    return *this;
  }
  ~SpaceClaim() {
    if (space_) space_->end(id_);
  }

  explicit operator bool() const { return space_ != nullptr; }
  void use(std::uint64_t bytes) {
    if (space_) space_->use(id_, bytes);
  }

 private:
  std::shared_ptr<Space> space_;  // A fiber may be unwound after the keeper has ended.
  Space::ClaimId id_ = 0;
};

}  // namespace plumbline::log
