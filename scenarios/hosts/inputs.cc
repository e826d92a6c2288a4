#include "scenarios/hosts/inputs.h"

#include <filesystem>
#include <fstream>

#include "nodes/base/hash.h"
#include "sim/simulated_code.h"

namespace plumbline::hosts {
namespace {

namespace fs = std::filesystem;

std::uint64_t hash_content(const fs::path& path) {
  std::ifstream file(path, std::ios::binary);
  std::string chunk(64 << 10, '\0');
  std::uint64_t hash = 0;
  while (const std::streamsize size = file.read(chunk.data(), std::ssize(chunk)).gcount())
    hash = hash_bytes({chunk.data(), static_cast<std::size_t>(size)}, hash);
  return hash;
}

std::uint64_t hash_names(const fs::path& folder) {
  std::uint64_t sum = 0;
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(folder, error))
    sum += hash_bytes(entry.path().filename().native());
  return sum;
}

}  // namespace

std::map<std::string, std::uint64_t> hash_inputs(const std::set<std::string>& paths) {
  const sim::OutsideScope outside;
  std::map<std::string, std::uint64_t> hashes;
  for (std::error_code error; const std::string& path : paths) {
    const fs::file_status status = fs::status(path, error);
    if (fs::is_regular_file(status)) hashes[path] = hash_content(path);
    if (fs::is_directory(status)) hashes[path] = hash_names(path);
  }
  return hashes;
}

}  // namespace plumbline::hosts
