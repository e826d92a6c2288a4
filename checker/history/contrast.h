#pragma once

#include <cstdint>
#include <initializer_list>
#include <span>
#include <string>
#include <vector>

#include "checker/history/history.h"

namespace plumbline::checker {

// Values that a reader will compare. to_text() shortens a long list or string in the same way
// whatever it is compared with, so two that differ may look equal. text() keeps the difference:
//
//   [2, 3, 4, ... 2 more ..., 15, 17, ... 4 more ..., 37, 42, 44]
//   [2, 3, 4, ... 2 more ..., 15, 20, ... 3 more ..., 37, 42, 44]
//
// The values must outlive this object.
class Contrast {
 public:
  Contrast() = default;
  Contrast(std::initializer_list<const Value*> values) : values_(values) {}
  // What the first operations of a witness write and show. Strange indices are left out.
  Contrast(const History& history, std::span<const std::uint64_t> witness);

  // Adds what the operation writes and shows.
  void add(const Operation& operation);
  void add(const Value* value) { values_.push_back(value); }

  // Like to_text(). A list also keeps the place where it first differs from each other list, and
  // the elements that are among the values. A string keeps its first difference from another.
  std::string text(const Value& value) const;

 private:
  std::string list_text(const Value::List& list) const;
  std::string string_text(const Value& value) const;

  std::vector<const Value*> values_;
};

}  // namespace plumbline::checker
