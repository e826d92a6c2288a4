#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace plumbline::sim {

// Which code of an unchanged program has made each change of one disk since its last loss of power.
// A writer is the end of a sentence: "by append (log.c:12) < main (server.c:99)".
class Writers {
 public:
  // `file` is an Inode::id().
  void note_bytes(std::uint64_t file, std::uint64_t from, std::uint64_t to,
                  const std::string& writer);
  // `number` is that of the NameChange.
  void note_name(std::uint64_t number, const std::string& writer);
  void note_size(const std::string& path, const std::string& writer);

  // These return a remark for the record of a loss, which is empty if the writer is not known.
  std::string describe_bytes(std::uint64_t file, std::uint64_t from, std::uint64_t to) const;
  std::string describe_name(std::uint64_t number) const;
  std::string describe_size(const std::string& path) const;

 private:
  static constexpr std::size_t kUnknown = SIZE_MAX;

  std::size_t index_of(const std::string& writer);

  std::vector<std::string> texts_;
  std::map<std::string, std::size_t> indexes_;
  // By file: the writer from this offset up to the next one in the map.
  std::map<std::uint64_t, std::map<std::uint64_t, std::size_t>> bytes_;
  std::map<std::uint64_t, std::size_t> names_;
  std::map<std::string, std::size_t> sizes_;
};

}  // namespace plumbline::sim
