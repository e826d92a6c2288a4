#pragma once

#include <nettle/sha2.h>

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "sim/linux/images/file_table.h"

struct archive;

namespace plumbline::images {

// Thrown for a fault of the image. Trouble with the cache is a std::system_error.
struct BadImage {
  explicit BadImage(std::string its_cause, std::string its_remedy = "save it again")
      : cause(std::move(its_cause)), remedy(std::move(its_remedy)) {}

  std::string cause;
  std::string remedy;
};

// "sha256:...".
std::string digest_of(std::string_view bytes);

struct TarEntry {
  std::string path;
  FileFacts facts;  // without a number
  std::int64_t size;
  std::string target;  // of a link
  bool is_hard_link;
};

// What has been read of one archive, or of all layers of one image. Both have the same limits.
struct TarTotal {
  static constexpr std::int64_t kBytesMax = std::int64_t{64} << 30;
  static constexpr std::int64_t kEntriesMax = 2'000'000;

  std::int64_t bytes = 0;  // without compression
  std::int64_t entries = 0;
};

// Reads a tar file once, also a compressed one. All functions throw.
class TarReader {
 public:
  // Without `has_digest`, the reader can seek past the entries that nobody reads. An entry
  // that takes `total` over a limit is refused before its bytes are read.
  // REQUIRES: `total` outlives this.
  TarReader(const std::filesystem::path& file, bool has_digest, TarTotal& total);
  TarReader(const TarReader&) = delete;
  TarReader& operator=(const TarReader&) = delete;

  std::optional<TarEntry> next();
  // These two take the bytes of the present entry.
  std::string read();
  void copy_to(const std::filesystem::path& file);
  // Of the whole file, without its compression. REQUIRES: `has_digest`.
  std::string finish_digest();

 private:
  using Archive = std::unique_ptr<archive, int (*)(archive*)>;

  long read_plain(const void** bytes);
  void count_bytes(std::int64_t bytes);
  [[noreturn]] void refuse() const;

  TarTotal& total_;
  Archive plain_;  // the file without its compression, which `tar_` reads for a digest
  Archive tar_;
  bool has_ended_ = false;
  sha256_ctx hash_{};
  std::string buffer_;
};

}  // namespace plumbline::images
