#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>

#include "nodes/base/bytes.h"
#include "nodes/base/result.h"

namespace plumbline::real {

// An open descriptor with the name under which errors speak of it. Shared with whatever worker uses
// it, so that it is never closed, and its number never reused, under a running call.
class Descriptor {
 public:
  Descriptor(int number, std::string name) : number_(number), name_(std::move(name)) {}
  ~Descriptor();
  Descriptor(const Descriptor&) = delete;
  Descriptor& operator=(const Descriptor&) = delete;

  int number() const { return number_; }
  const std::string& name() const { return name_; }

 private:
  const int number_;
  const std::string name_;
};

// Follows no link at the end of `name`. A new file gets the mode 0640.
Result<std::unique_ptr<Descriptor>> open_plain(const std::string& name, int flags);

// The calls of the kernel, each repeated until it has done all or failed. None retries a failed
// sync.
Result<std::size_t> read_at(const Descriptor& file, std::uint64_t offset, std::span<char> into);
// Fills all of `into`. False: the device would have to be asked, or the file is shorter.
bool read_from_cache(const Descriptor& file, std::uint64_t offset, std::span<char> into);
Status write_at(const Descriptor& file, std::uint64_t offset, BytesView bytes);
// The first write to an allocated block makes the next sync store that the block is in use, which
// doubles its time. This does that for many blocks at once, if all from there on are unused. The
// content and the size stay the same. Returns the end of what needs no further call.
std::uint64_t write_zeros_ahead(const Descriptor& file, std::uint64_t from, std::uint64_t bytes);
Status sync_data(const Descriptor& file);
// For a directory, whose names are its data.
Status sync_names(const Descriptor& directory);
// At least `size` bytes long, with space reserved where the file system can.
Status reserve(const Descriptor& file, std::uint64_t size);
Status set_size(const Descriptor& file, std::uint64_t size);
Result<std::uint64_t> size_of(const Descriptor& file);
// On the file's volume, as `df` shows them. The greatest number if that is not known.
std::uint64_t free_bytes_beside(const Descriptor& file);
std::uint64_t used_bytes_beside(const Descriptor& file);

// Makes the names in a directory durable. The directory may be reached by a link.
Status sync_path(const std::string& directory);
// Makes the directory and those above it, where they are missing, and makes their names durable.
// Errors: those of disk_error(), kInvalid when something else has its name. A link to a directory
// is one.
Status make_directories(const std::string& directory);

}  // namespace plumbline::real
