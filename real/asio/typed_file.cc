#include "real/asio/typed_file.h"

#include <array>
#include <cerrno>
#include <cstring>
#include <fstream>

namespace plumbline::real {

Result<std::vector<std::string>> read_typed_file(const std::string& path) {
  constexpr std::size_t kBytesMax = 16 << 20;
  std::ifstream file(path, std::ios::binary);
  std::string text;
  for (std::array<char, 4096> piece{}; file && text.size() <= kBytesMax;) {
    file.read(piece.data(), piece.size());
    text.append(piece.data(), static_cast<std::size_t>(file.gcount()));
  }
  if (text.size() > kBytesMax)
    return Error{Errc::kInvalid, path + " has more than 16 MiB; correct the path"};
  if (!file.eof()) {
    return Error{Errc::kInvalid, path + " cannot be read: " + std::strerror(errno) +
                                     "; create it, or correct the path"};
  }
  auto lines = split_typed_lines(text);
  if (!lines) return Error{Errc::kInvalid, path + " " + lines.error().detail};
  return lines;
}

}  // namespace plumbline::real
