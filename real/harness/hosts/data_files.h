#pragma once

#include <filesystem>

#include "nodes/base/result.h"
#include "scenarios/spec/scenario.h"

namespace plumbline::harness {

// What faults do to the data directory of a node. Copies lie beside it, on the same disk. `draw`
// is a random number. Errors: kIo.
class DataFiles {
 public:
  explicit DataFiles(std::filesystem::path data) : data_(std::move(data)) {}

  // False if no file has data.
  bool flip_bit(std::uint64_t draw) const;

  // REQUIRES of the following: the node is down.
  Status take_copy(const scenarios::Fault& fault) const;
  // Keeps the directory for `sibling-disk`, and leaves none.
  Status keep_as_sibling() const;
  Status make_mistake(const scenarios::Fault& fault, std::uint64_t draw) const;
  Status end_mistake(bool undo) const;

 private:
  Status run_beside(const std::string& script) const;

  std::filesystem::path data_;
};

}  // namespace plumbline::harness
