#include "scenarios/processes/leader_file.h"

#include <filesystem>
#include <fstream>

namespace plumbline::harness {
namespace {

std::string leader_file_of(const std::string& data) { return data + ".leader"; }

}  // namespace

bool write_leader_term(const std::string& data, std::optional<std::uint64_t> term) {
  if (term) return (std::ofstream(leader_file_of(data)) << *term << std::flush).good();
  std::error_code failed;
  std::filesystem::remove(leader_file_of(data), failed);
  return !failed;
}

std::optional<std::uint64_t> read_leader_term(const std::string& data) {
  std::uint64_t term = 0;
  if (std::ifstream(leader_file_of(data)) >> term) return term;
  return std::nullopt;
}

}  // namespace plumbline::harness
