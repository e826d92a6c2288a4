#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

namespace plumbline::pipeline {

// Restores the order of items that pass an asynchronous stage, as TCP does for segments (R-mkv-22).
// The caller bounds the number of open tickets.
template <class Item>
class Window {
 public:
  std::uint64_t take_ticket() { return issued_++; }

  // Returns the items that may go on now, in the order of their tickets.
  std::vector<Item> arrive(std::uint64_t ticket, Item item) {
    early_.emplace(ticket, std::move(item));
    std::vector<Item> due;
    for (; !early_.empty() && early_.begin()->first == next_; ++next_) {
      due.push_back(std::move(early_.extract(early_.begin()).mapped()));
    }
    return due;
  }

 private:
  std::uint64_t issued_ = 0;
  std::uint64_t next_ = 0;
  std::map<std::uint64_t, Item> early_;
};

}  // namespace plumbline::pipeline
