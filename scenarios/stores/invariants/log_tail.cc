#include "scenarios/stores/invariants/log_tail.h"

#include <algorithm>
#include <memory>
#include <span>

#include "nodes/fiber/fiber.h"
#include "nodes/log/scan.h"
#include "nodes/world/disk.h"

namespace plumbline::scenarios {
namespace {

constexpr std::uint64_t kTailReadBytes = 2048;

// Fills `segment` from `offset` to the first run of zeros, and returns the offset after that.
std::uint64_t read_until_zeros(File& file, std::span<char> segment, std::uint64_t offset) {
  while (offset < segment.size()) {
    const auto part = segment.subspan(offset, std::min(kTailReadBytes, segment.size() - offset));
    const Result<std::size_t> count = file.read(Yield::never(), offset, part);
    if (!count) break;
    offset += *count;
    if (log::all_zeros({part.data(), *count})) break;
  }
  return offset;
}

}  // namespace

LogTail::LogTail(const log::Recovered& recovered)
    : path_(recovered.found.file),
      header_(recovered.last.header),
      end_(recovered.found.end),
      next_(recovered.found.next) {}

std::vector<log::Record> LogTail::read_on(Disk& image) {
  std::vector<log::Record> records;
  do {
    read_segment_on(image, records);
  } while (enter_next_segment(image));
  return records;
}

bool LogTail::enter_next_segment(Disk& image) {
  const std::string path = path_.substr(0, path_.rfind('/') + 1) + log::segment_name({next_});
  const auto file = image.open(Yield::never(), path, OpenMode::kRead);
  Bytes sector(log::kHeaderBytes, '\0');
  if (path == path_ || !file || !(*file)->read(Yield::never(), 0, sector)) return false;
  const Result<log::SegmentHeader> header = log::decode_header(sector, path);
  if (!header) return false;
  path_ = path;
  header_ = *header;
  end_ = header_.data_at();
  return true;
}

void LogTail::read_segment_on(Disk& image, std::vector<log::Record>& records) {
  const auto file = image.open(Yield::never(), path_, OpenMode::kRead);
  if (!file) return;
  // A record's checksum covers its offset. The bytes before `end_` are neither filled nor read.
  const auto buffer = std::make_unique_for_overwrite<char[]>(header_.segment_bytes);
  const BytesView segment(buffer.get(),
                          read_until_zeros(**file, {buffer.get(), header_.segment_bytes}, end_));
  while (const auto frame = log::find_next(segment, header_, end_, next_)) {
    records.push_back(frame->record());
    end_ += frame->bytes;
    next_ = next_.next();
  }
}

}  // namespace plumbline::scenarios
