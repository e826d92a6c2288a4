#include "sim/linux/inputs/inputs.h"

#include <sys/stat.h>

#include <array>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <set>

#include "nodes/base/hash.h"
#include "nodes/base/hex.h"
#include "sim/linux/inputs/folder_view.h"
#include "sim/linux/inputs/secrets.h"
#include "sim/linux/inputs/whole_file.h"

namespace plumbline::inputs {
namespace {

// A larger file counts by its size and its time, because a program may read only a little of it.
constexpr off_t kHashedBytesMax = 256 << 20;
constexpr off_t kChunkBytes = 64 << 10;

std::uint64_t hash_content(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  std::string chunk(kChunkBytes, '\0');
  std::uint64_t hash = 0;
  while (const std::streamsize size = file.read(chunk.data(), std::ssize(chunk)).gcount())
    hash = hash_bytes({chunk.data(), static_cast<std::size_t>(size)}, hash);
  return hash == 0 ? hash_bytes("") : hash;
}

// A file such as .env has the secrets too, and its hash would let a reader try passwords.
std::uint64_t hash_masked_content(const std::string& path) {
  return hash_bytes(masked(bytes_of_file(path)));
}

// Returns 0 unless the file is searched for secrets. Runtimes have many files, and no secret.
std::uint64_t hash_of_secrets_for(const std::string& path, const struct stat& status) {
  if (status.st_size > kChunkBytes || path.starts_with("/usr/") || path.starts_with("/lib"))
    return 0;
  std::uint64_t hash = 0;
  for (const std::string& one : secrets_in_use().variables()) hash = hash_bytes(one, hash);
  return hash;
}

std::uint64_t hash_file(const std::string& path, const struct stat& status) {
  if (status.st_size > kHashedBytesMax)
    return combine(combine(mix(status.st_size), status.st_mtim.tv_sec), status.st_mtim.tv_nsec);
  // No program can set the time of the last change. The process of a seed inherits this table.
  using Version = std::array<std::uint64_t, 6>;
  const std::uint64_t secrets = hash_of_secrets_for(path, status);
  static std::map<Version, std::uint64_t> known;
  const auto [entry, is_new] =
      known.try_emplace({status.st_dev, status.st_ino, static_cast<std::uint64_t>(status.st_size),
                         static_cast<std::uint64_t>(status.st_ctim.tv_sec),
                         static_cast<std::uint64_t>(status.st_ctim.tv_nsec), secrets});
  if (is_new) entry->second = secrets == 0 ? hash_content(path) : hash_masked_content(path);
  return entry->second;
}

// The folders with our own results are left out. Otherwise each campaign would outdate the others.
std::uint64_t hash_listing(const std::string& folder) {
  std::uint64_t sum = hash_name("listing");
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(folder, error)) {
    const bool has_results =
        entry.is_directory(error) && exists(entry.path() / "campaigns.jsonl", error);
    if (!has_results) sum += hash_bytes(entry.path().filename().native());
  }
  return sum;
}

}  // namespace

std::uint64_t hash_input(const std::string& path) {
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0) return kMissingInput;
  if (S_ISREG(status.st_mode)) return hash_file(path, status);
  return path.ends_with('/') ? hash_listing(path) : kFolderInput;
}

Inputs named_from(const std::string& folder, const Inputs& inputs) {
  const std::filesystem::path top = top_of_checkout(folder);
  const auto name_of = [&](const std::string& path) {
    std::string way = ".";
    for (std::filesystem::path above = folder; above.has_relative_path();
         above = above.parent_path()) {
      if ((path + "/").starts_with(above.native() + "/"))
        return way + path.substr(above.native().size());
      if (above == top) break;
      way = way == "." ? ".." : way + "/..";
    }
    return path;
  };
  Inputs named;
  for (const auto& [path, hash] : inputs) named[name_of(path)] = hash;
  return named;
}

std::string fingerprint_of_files(const Inputs& inputs) {
  // A file may have been reached by two paths.
  std::set<std::uint64_t> files;
  for (const auto& [name, hash] : inputs) {
    if (is_file(name, hash) || name.starts_with(kImageInput) || name.starts_with(kServiceInput))
      files.insert(combine(hash, hash_name(name.substr(name.rfind('/') + 1))));
  }
  std::uint64_t sum = 0;
  for (const std::uint64_t file : files) sum += file;
  return hex16(sum).substr(0, 12);
}

}  // namespace plumbline::inputs
