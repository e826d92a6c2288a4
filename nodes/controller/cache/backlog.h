#pragma once

#include <cstddef>
#include <vector>

#include "nodes/controller/cache/change.h"

namespace plumbline::cache {

// Updates that a subscriber has not taken yet. Above a size, it keeps only the last update of each
// key, so its memory depends on the namespace and not on how long the subscriber takes.
class Backlog {
 public:
  explicit Backlog(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  // Ignores an update that changes neither value nor type.
  void add(Update update);
  bool empty() const { return updates_.empty(); }
  // In the order in which they were added.
  std::vector<Update> take();

 private:
  void append(Update update);
  void merge_by_key();

  std::size_t bytes_max_;
  std::vector<Update> updates_;
  std::size_t bytes_ = 0;
  std::size_t bytes_after_merge_ = 0;
};

}  // namespace plumbline::cache
