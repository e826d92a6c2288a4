#include "scenarios/campaign/line_file.h"

namespace plumbline::scenarios {

Status LineFile::open(const std::filesystem::path& path,
                      const std::function<void(const std::string&)>& read) {
  path_ = path;
  std::error_code error;
  std::filesystem::create_directories(path.parent_path(), error);
  std::ifstream known(path, std::ios::binary);
  std::uintmax_t whole = 0;
  for (std::string line; std::getline(known, line) && !known.eof();) {
    whole += line.size() + 1;
    read(line);
  }
  if (known.eof() && std::filesystem::file_size(path, error) > whole && !error) {
    std::filesystem::resize_file(path, whole, error);
  }
  file_ = std::ofstream(path, std::ios::binary | std::ios::app);
  return status();
}

Status LineFile::append(const std::string& line) {
  file_ << line + "\n" << std::flush;
  return status();
}

Status LineFile::status() const {
  if (file_) return {};
  return Error{Errc::kIo, "cannot write " + path_.string()};
}

}  // namespace plumbline::scenarios
