#include "checker/history/whole_file.h"

#include <algorithm>
#include <array>
#include <fstream>
#include <new>

namespace plumbline::checker {

Result<std::string> read_whole_file(const std::string& path, std::uint64_t mib_max) {
  const auto refuse = [&](const std::string& why) {
    return Problem{Problem::Kind::kIo, path, 0, "cannot be read: " + why};
  };
  std::ifstream file(path, std::ios::binary);
  const std::streamoff end = file.rdbuf()->pubseekoff(0, std::ios::end);
  file.rdbuf()->pubseekpos(0);
  auto size = static_cast<std::uint64_t>(std::max<std::streamoff>(end, 0));
  if (size == 0) mib_max = std::min(mib_max, kWholeFileMibMax);
  std::string content;
  try {
    for (std::array<char, 1 << 16> chunk{}; file;) {
      const auto count = static_cast<std::size_t>(file.read(chunk.data(), chunk.size()).gcount());
      if (count == 0) break;
      size = std::max<std::uint64_t>(size, content.size() + count);
      if (size > mib_max << 20)
        return refuse("it has more than " + std::to_string(mib_max) + " MiB; correct the path");
      if (content.empty()) content.reserve(size);
      content.append(chunk.data(), count);
    }
  } catch (const std::bad_alloc&) {
    return refuse("it does not fit into the memory");
  }
  if (!file.eof()) return refuse(std::generic_category().message(errno));
  return content;
}

}  // namespace plumbline::checker
