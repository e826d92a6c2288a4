#include "nodes/storage/sqlite_wal.h"

#include <array>
#include <string>

#include "nodes/base/little_endian.h"

namespace plumbline::storage {
namespace {

constexpr std::size_t kWalHeaderBytes = 32;
constexpr std::size_t kSaltInHeader = 16;
constexpr std::size_t kSumInHeader = 24;
// A frame begins with the number of its page.
constexpr std::size_t kCommitInFrame =
    4;  // pages of the database if a commit ends here; otherwise 0
constexpr std::size_t kSaltInFrame = 8;
constexpr std::size_t kSumInFrame = 16;
constexpr std::size_t kPageInFrame = 24;
constexpr std::size_t kFrameBytes = kPageInFrame + kSqlitePageBytes;
constexpr std::size_t kUnwrittenBytesMax = 256 << 10;

// Of the frame's page in the database. SQLite's numbers are big-endian.
std::uint64_t page_offset_of(const char* frame) {
  return (__builtin_bswap32(load<std::uint32_t>(frame)) - 1) * std::uint64_t{kSqlitePageBytes};
}

}  // namespace

void WalFile::End::add_to_sum(BytesView bytes) {
  // The compiler cannot keep members in registers, because `bytes` might overlap them.
  std::uint32_t even = first;
  std::uint32_t odd = second;
  for (const char *at = bytes.data(), *end = at + bytes.size(); at != end; at += 8) {
    even += load<std::uint32_t>(at) + odd;
    odd += load<std::uint32_t>(at + 4) + even;
  }
  first = even;
  second = odd;
}

Result<std::size_t> WalFile::read(std::uint64_t offset, std::span<char> into) {
  const std::size_t in_frame =
      offset < kWalHeaderBytes ? 0 : (offset - kWalHeaderBytes) % kFrameBytes;
  if (in_frame < kPageInFrame) {
    // SQLite recovers the log, and checks these bytes itself.
    const auto count = OverflowingFile::read(offset, into);
    if (count && offset == 0 && into.size() == kWalHeaderBytes)
      salt_ = load<std::uint64_t>(&into[kSaltInHeader]);
    return count;
  }
  std::array<char, kFrameBytes> frame;
  if (auto count = OverflowingFile::read(offset - in_frame, frame); !count) return count;
  const BytesView page(&frame[kPageInFrame], kSqlitePageBytes);
  if (load<std::uint64_t>(&frame[kSaltInFrame]) != salt_ ||
      !check_pages(path_, page_offset_of(frame.data()), page)) {
    const std::string number = std::to_string((offset - in_frame) / kFrameBytes + 1);
    return Error{Errc::kCorrupt, "page " + number + " of " + path_ + " is damaged", true};
  }
  return page.copy(into.data(), into.size(), in_frame - kPageInFrame);
}

Status WalFile::write(std::uint64_t offset, BytesView bytes) {
  if (offset == 0) {
    salt_ = number_at<std::uint64_t>(bytes, kSaltInHeader);
    committed_ = {.offset = kWalHeaderBytes};
    committed_.add_to_sum(bytes.substr(0, kSumInHeader));
    return OverflowingFile::write(offset, bytes);
  }
  if (committed_.offset == 0) {
    if (Status found = continue_at(offset); !found) return found;
  }
  // The commit before this one may have failed in its middle.
  if (offset == committed_.offset) end_ = committed_;
  const std::size_t begun = unwritten_.size() % kFrameBytes;
  if (offset != end_.offset + begun ||
      bytes.size() != (begun == 0 ? kPageInFrame : kSqlitePageBytes)) {
    return Error{Errc::kUnsupported, "SQLite writes " + path_ + " in an unexpected order"};
  }
  unwritten_ += bytes;
  return begun == 0 ? Status() : finish_frame();
}

// The disk was too full for a checkpoint at the start, so the recovered commits are still here.
Status WalFile::continue_at(std::uint64_t offset) {
  std::array<char, kPageInFrame> head;
  if (const auto count = OverflowingFile::read(offset - kFrameBytes, head); !count) {
    return count.error();
  }
  committed_ = {offset, __builtin_bswap32(load<std::uint32_t>(&head[kSumInFrame])),
                __builtin_bswap32(load<std::uint32_t>(&head[kSumInFrame + 4]))};
  return {};
}

// SQLite syncs a new header, so that no older frame counts. If the header waits for space, all
// frames wait with it.
Status WalFile::sync() {
  // NOLINTNEXTLINE(bugprone-parent-virtual-call): the bytes that wait must stay in memory
  return committed_.offset == kWalHeaderBytes ? SqliteFile::sync() : OverflowingFile::sync();
}

// The hash changes the page, so SQLite's checksum is computed again.
Status WalFile::finish_frame() {
  char* const frame = &unwritten_[unwritten_.size() - kFrameBytes];
  seal_page(page_offset_of(frame), frame + kPageInFrame);
  end_.add_to_sum({frame, kSaltInFrame});
  end_.add_to_sum({frame + kPageInFrame, kSqlitePageBytes});
  end_.offset += kFrameBytes;
  store(frame + kSumInFrame, __builtin_bswap32(end_.first));
  store(frame + kSumInFrame + 4, __builtin_bswap32(end_.second));
  const std::uint32_t pages = __builtin_bswap32(load<std::uint32_t>(frame + kCommitInFrame));
  const bool commits = pages != 0;
  if (!commits && unwritten_.size() < kUnwrittenBytesMax) return {};
  Status written = OverflowingFile::write(end_.offset - unwritten_.size(), unwritten_);
  unwritten_.clear();
  if (!written || !commits) return written;
  committed_ = end_;
  committed_pages_ = pages;
  return {};
}

// The first part of a log must never be recovered over a database that has all of it: that would
// mix old and new pages. Later damage could leave such a part, and so could a loss of power while
// the file is cut. So the header is erased, and the file keeps its space for the next commits.
Status WalFile::truncate(std::uint64_t /*size*/) {
  const auto bytes = size();
  if (!bytes) return bytes.error();
  if (*bytes < kWalHeaderBytes) return {};
  const Status erased = OverflowingFile::write(0, Bytes(kWalHeaderBytes, '\0'));
  return erased ? OverflowingFile::sync() : erased;
}

}  // namespace plumbline::storage
