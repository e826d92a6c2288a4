#include "sim/linux/records/record_folder.h"

#include <stdlib.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <utility>

namespace plumbline::records {
namespace {

constexpr std::size_t kComparedBytesMax = 4096;

void move_records(std::vector<std::string> from, std::vector<std::string>& to) {
  std::ranges::move(from, std::back_inserter(to));
}

}  // namespace

std::vector<std::string> variables_for_records(const std::string& folder) {
  return {"ANTITHESIS_OUTPUT_DIR=" + folder,
          "ANTITHESIS_SDK_LOCAL_OUTPUT=" + folder + "/" + kRecordFiles.front()};
}

RecordFolder::RecordFolder(std::string path) : path_(std::move(path)) {}

Result<std::unique_ptr<RecordFolder>> RecordFolder::create(const std::string& parent) {
  namespace fs = std::filesystem;
  std::error_code error;
  const fs::path top = parent.empty() ? fs::temp_directory_path(error) : fs::path(parent);
  std::string path = error ? "" : fs::absolute(top / "plumbline-records-XXXXXX", error).string();
  if (error || ::mkdtemp(path.data()) == nullptr) {
    return Error{Errc::kIo, "cannot create a folder for assertions in " +
                                (parent.empty() ? "$TMPDIR" : parent) + ": " +
                                (error ? error.message() : std::strerror(errno))};
  }
  std::ofstream(fs::path(path) / kRecordFiles.front()).flush();
  return std::unique_ptr<RecordFolder>(new RecordFolder(std::move(path)));
}

RecordFolder::~RecordFolder() {
  std::error_code ignored;
  std::filesystem::remove_all(path_, ignored);
}

void RecordFolder::open_to_all_users() const {
  ::chmod(path_.c_str(), 0777);
  ::chmod((path_ + "/" + kRecordFiles.front()).c_str(), 0666);
}

void RecordFolder::read_from(const std::string& path, Place& place,
                             std::vector<std::string>& records) {
  struct stat facts{};
  if (::stat(path.c_str(), &facts) != 0 || !S_ISREG(facts.st_mode) || facts.st_size == 0) return;
  std::ifstream file(path, std::ios::binary);
  const auto read = [&file](std::uint64_t from, std::uint64_t to) {
    constexpr std::uint64_t kPieceMax = 16 << 20;
    std::string bytes(std::min(to - from, kPieceMax), '\0');
    file.clear();
    file.seekg(static_cast<std::streamoff>(from)).read(bytes.data(), std::ssize(bytes));
    bytes.resize(static_cast<std::size_t>(file.gcount()));
    return bytes;
  };
  if (read(place.offset - place.last_bytes.size(), place.offset) != place.last_bytes) {
    move_records(place.splitter.finish(), records);
    place = {};
  }
  while (std::cmp_less(place.offset, facts.st_size)) {
    std::string bytes = read(place.offset, facts.st_size);
    bytes.erase(bytes.find_last_not_of('\0') + 1);  // a mapping has not been filled so far
    if (bytes.empty()) return;
    move_records(place.splitter.add(bytes), records);
    place.offset += bytes.size();
    std::string& last = place.last_bytes += bytes;
    last = last.substr(last.size() - std::min(last.size(), kComparedBytesMax));
  }
}

std::vector<std::string> RecordFolder::take_new() {
  std::vector<std::string> records;
  for (std::size_t i = 0; i < kRecordFiles.size(); ++i)
    read_from(path_ + "/" + kRecordFiles.at(i), places_.at(i), records);
  return records;
}

std::vector<std::string> RecordFolder::read_all() const {
  std::vector<std::string> records;
  for (const char* const name : kRecordFiles) {
    Place place;
    read_from(path_ + "/" + name, place, records);
    move_records(place.splitter.finish(), records);
  }
  return records;
}

}  // namespace plumbline::records
