#pragma once

#include <cstdint>
#include <optional>

#include "nodes/base/bytes.h"
#include "scenarios/client/padding.h"

namespace plumbline::scenarios {

// How the numbers of a history stand in a store: with padding, so that commands differ in size; the
// same number always alike.
class StoredNumbers {
 public:
  explicit StoredNumbers(Padding padding) : padding_(padding) {}

  Bytes encode(std::int64_t number) const;
  // Bytes that encode() never made become a value that nobody wrote, so that they reach the checker
  // as such.
  std::optional<std::int64_t> decode(const std::optional<Bytes>& bytes) const;

 private:
  Padding padding_;
};

}  // namespace plumbline::scenarios
