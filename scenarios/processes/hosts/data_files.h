#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "nodes/base/result.h"
#include "scenarios/spec/scenario.h"

namespace plumbline::harness {

// What faults do to the data directory of a node. Copies lie beside it, on the same disk. `draw`
// is a random number. Errors: kIo.
class DataFiles {
 public:
  explicit DataFiles(std::filesystem::path data) : data_(std::move(data)) {}

  // Faults then hit only files whose path in the directory matches one of these patterns of the
  // shell.
  DataFiles(std::filesystem::path data, std::vector<std::string> patterns)
      : data_(std::move(data)), patterns_(std::move(patterns)) {}

  // Both return the place, such as "byte 17 of wal/1", or nothing if no file has data.
  std::optional<std::string> flip_and_locate(std::uint64_t draw) const;
  std::optional<std::string> truncate(std::uint64_t draw, std::uint64_t bytes) const;
  // The file that one of them has damaged last.
  const std::filesystem::path& damaged() const { return damaged_; }
  // Whether some file has data, and was written at that time or later.
  bool was_written_since(std::filesystem::file_time_type time) const;

  // REQUIRES of the following: the node is down.
  Status take_copy(const scenarios::Fault& fault) const;
  // Keeps the directory for `sibling-disk`, and leaves none.
  Status keep_as_sibling() const;
  Status make_mistake(const scenarios::Fault& fault, std::uint64_t draw) const;
  Status end_mistake(bool undo) const;

 private:
  Status run_beside(const std::string& script) const;

  // In a drawn order.
  std::vector<std::filesystem::path> exposed_files(std::uint64_t draw) const;
  std::string note_damage(const std::filesystem::path& file, std::uint64_t byte) const;

  std::filesystem::path data_;
  std::vector<std::string> patterns_;
  mutable std::filesystem::path damaged_;
};

// Also if it is gone, as a log is after its replay, or empty, so that its size is all to be read.
bool was_read_since_damage(const std::filesystem::path& file);

}  // namespace plumbline::harness
