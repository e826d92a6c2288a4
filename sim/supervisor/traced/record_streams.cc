#include "sim/supervisor/traced/record_streams.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/syscall.h>

#include <filesystem>
#include <fstream>
#include <utility>

#include "sim/supervisor/sdk_paths.h"
#include "sim/supervisor/traced/calls.h"
#include "sim/supervisor/traced/disk_mounts.h"
#include "sim/supervisor/traced/host.h"
#include "sim/supervisor/traced/sdk_image.h"

namespace plumbline::programs::supervisor {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kRecordBytesMax = 16 << 20;

void create_sdk_file(const char* path, const std::string& bytes, int mode) {
  require_of_machine((std::ofstream(path) << bytes << std::flush).good(),
                     std::string("write ") + path);
  fs::permissions(path, static_cast<fs::perms>(mode));
}

// A script may leave out the newline. So a text also ends where no further bytes can make it a
// longer object of JSON.
bool needs_no_newline(std::string_view text) {
  const std::size_t first = text.find_first_not_of(" \t\r");
  if (first == std::string_view::npos) return false;
  if (text[first] != '{') return true;
  if (!text.ends_with('}')) return false;
  int depth = 0;
  bool is_quoted = false;
  for (std::size_t i = first; i < text.size(); ++i) {
    if (is_quoted && text[i] == '\\') {
      ++i;
    } else if (text[i] == '"') {
      is_quoted = !is_quoted;
    } else if (!is_quoted) {
      depth += static_cast<int>(text[i] == '{') - static_cast<int>(text[i] == '}');
    }
  }
  return depth <= 0;
}

}  // namespace

void create_sdk_folder() {
  fs::create_directory(kSdkFolder);
  fs::permissions(kSdkFolder, fs::perms::all);
  for (const char* path : {kRecordsPath, kOlderRecordsPath}) create_sdk_file(path, "", 0666);
  for (const char* path : {kSdkLibraryPath, kStopFaultsPath})
    create_sdk_file(path, sdk_image(), 0555);
}

bool open_records(Thread& thread, const std::string& path, int flags) {
  if ((flags & O_ACCMODE) == O_RDONLY || path.find("/sdk.json") == std::string::npos) return false;
  std::error_code missing;
  const fs::path whole = fs::weakly_canonical(path, missing);
  if (whole != kRecordsPath && whole != kOlderRecordsPath) return false;
  thread.attempt(
      {SYS_memfd_create, {pass_text(thread, kNameOfRecords), flags & O_CLOEXEC ? MFD_CLOEXEC : 0}});
  return true;
}

void add_to_records(Program& program, const OpenFile& file, std::string_view bytes) {
  std::string& line = program.streams.unfinished_records[file.records];
  const auto send = [&] {
    if (line.find_first_not_of(" \t\r") != std::string::npos)
      program.host->send(process_note::Record{line});
    line.clear();
  };
  for (std::size_t end = 0; (end = bytes.find('\n')) != std::string_view::npos;) {
    line += std::exchange(bytes, bytes.substr(end + 1)).substr(0, end);
    send();
  }
  line += bytes;
  if (line.size() > kRecordBytesMax || needs_no_newline(line)) send();
  if (line.empty()) program.streams.unfinished_records.erase(file.records);
}

}  // namespace plumbline::programs::supervisor
