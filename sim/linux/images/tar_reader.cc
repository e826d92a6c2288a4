#include "sim/linux/images/tar_reader.h"

#include <archive.h>
#include <archive_entry.h>

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <system_error>

#include "nodes/base/hex.h"
#include "nodes/base/time.h"

namespace plumbline::images {
namespace {

constexpr std::size_t kPieceBytes = 256 << 10;

void add_to_hash(sha256_ctx& hash, std::string_view bytes) {
  sha256_update(&hash, bytes.size(), reinterpret_cast<const std::uint8_t*>(bytes.data()));
}

std::string finish_hash(sha256_ctx& hash) {
  std::string bytes(SHA256_DIGEST_SIZE, '\0');
  sha256_digest(&hash, bytes.size(), reinterpret_cast<std::uint8_t*>(bytes.data()));
  return "sha256:" + to_hex(bytes);
}

// For other compressions, the library may start programs.
bool open_compressed(archive* reader, const std::filesystem::path& file) {
  archive_read_support_filter_gzip(reader);
  archive_read_support_filter_zstd(reader);
  archive_read_support_filter_xz(reader);
  archive_read_support_filter_bzip2(reader);
  return archive_read_open_filename(reader, file.c_str(), kPieceBytes) == ARCHIVE_OK;
}

std::string text_or_empty(const char* text) { return text != nullptr ? text : ""; }

}  // namespace

std::string digest_of(std::string_view bytes) {
  sha256_ctx hash{};
  sha256_init(&hash);
  add_to_hash(hash, bytes);
  return finish_hash(hash);
}

TarReader::TarReader(const std::filesystem::path& file, bool has_digest, TarTotal& total)
    : total_(total),
      plain_(archive_read_new(), archive_read_free),
      tar_(archive_read_new(), archive_read_free),
      buffer_(kPieceBytes, '\0') {
  archive_read_support_format_tar(tar_.get());
  archive_read_support_format_empty(tar_.get());
  if (!has_digest) {
    if (!open_compressed(tar_.get(), file)) refuse();
    return;
  }
  sha256_init(&hash_);
  archive_read_support_format_raw(plain_.get());
  archive_read_support_format_empty(plain_.get());
  archive_entry* only = nullptr;
  const int result = open_compressed(plain_.get(), file)
                         ? archive_read_next_header(plain_.get(), &only)
                         : ARCHIVE_FATAL;
  has_ended_ = result == ARCHIVE_EOF;
  const auto read = [](archive*, void* self, const void** bytes) -> la_ssize_t {
    return static_cast<TarReader*>(self)->read_plain(bytes);
  };
  if (result < 0 || archive_read_open(tar_.get(), this, nullptr, read, nullptr) != ARCHIVE_OK)
    refuse();
}

long TarReader::read_plain(const void** bytes) {
  std::size_t size = 0;
  la_int64_t offset = 0;
  const int result =
      has_ended_ ? ARCHIVE_EOF : archive_read_data_block(plain_.get(), bytes, &size, &offset);
  has_ended_ = result == ARCHIVE_EOF;
  if (result != ARCHIVE_OK) return has_ended_ ? 0 : -1;
  add_to_hash(hash_, {static_cast<const char*>(*bytes), size});
  return static_cast<long>(size);
}

void TarReader::count_bytes(std::int64_t bytes) {
  if (bytes > TarTotal::kBytesMax - total_.bytes)
    throw BadImage("it unpacks to more than 64 GiB", "use a smaller image");
  total_.bytes += std::max<std::int64_t>(bytes, 0);
}

void TarReader::refuse() const {
  const char* cause = archive_error_string(plain_.get());
  if (cause == nullptr) cause = archive_error_string(tar_.get());
  throw BadImage("it is damaged, or no tar file (" + text_or_empty(cause) + ")");
}

std::optional<TarEntry> TarReader::next() {
  archive_entry* entry = nullptr;
  const int result = archive_read_next_header(tar_.get(), &entry);
  if (result == ARCHIVE_EOF) return std::nullopt;
  // A name that is not ASCII gives a warning, and keeps its bytes.
  if (result != ARCHIVE_OK && result != ARCHIVE_WARN) refuse();
  if (++total_.entries > TarTotal::kEntriesMax)
    throw BadImage("it has more than 2,000,000 entries", "use a smaller image");
  count_bytes(archive_entry_size(entry));
  constexpr std::int64_t kSecondsMax = INT64_MAX / seconds(1).ns - 1;
  const Duration modified =
      seconds(std::clamp<std::int64_t>(archive_entry_mtime(entry), 0, kSecondsMax)) +
      nanoseconds(archive_entry_mtime_nsec(entry));
  const char* const hard_link = archive_entry_hardlink(entry);
  return TarEntry{
      .path = text_or_empty(archive_entry_pathname(entry)),
      .facts = {archive_entry_mode(entry), static_cast<std::uint32_t>(archive_entry_uid(entry)),
                static_cast<std::uint32_t>(archive_entry_gid(entry)), modified.ns},
      .size = archive_entry_size(entry),
      .target = text_or_empty(hard_link != nullptr ? hard_link : archive_entry_symlink(entry)),
      .is_hard_link = hard_link != nullptr};
}

std::string TarReader::read() {
  std::string bytes;
  while (const la_ssize_t size = archive_read_data(tar_.get(), buffer_.data(), buffer_.size())) {
    if (size < 0) refuse();
    bytes.append(buffer_, 0, static_cast<std::size_t>(size));
  }
  return bytes;
}

void TarReader::copy_to(const std::filesystem::path& file) {
  std::ofstream out(file, std::ios::binary);
  for (la_ssize_t size = 1; out && size != 0; out.write(buffer_.data(), size)) {
    size = archive_read_data(tar_.get(), buffer_.data(), buffer_.size());
    if (size < 0) refuse();
  }
  out.close();
  if (!out) throw std::system_error(errno, std::generic_category(), file.string());
}

std::string TarReader::finish_digest() {
  for (const void* bytes = nullptr; !has_ended_;) {
    const long size = read_plain(&bytes);
    if (size < 0) refuse();
    count_bytes(size);
  }
  return finish_hash(hash_);
}

}  // namespace plumbline::images
