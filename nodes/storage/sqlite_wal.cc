#include "nodes/storage/sqlite_wal.h"

#include <algorithm>
#include <array>
#include <string>

#include "nodes/base/hex.h"
#include "nodes/base/little_endian.h"
#include "nodes/base/marks.h"
#include "nodes/base/parse_number.h"
#include "nodes/fiber/fiber.h"

namespace plumbline::storage {
namespace {

constexpr std::size_t kWalHeaderBytes = 32;
// SQLite counts its checkpoints here, and accepts any number.
constexpr std::size_t kMarkInHeader = 12;
constexpr BytesView kOwnMark = "plum";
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

std::size_t frame_number_at(std::uint64_t offset) {
  return (offset - kWalHeaderBytes) / kFrameBytes;
}

bool has_own_mark(BytesView header) { return header.substr(kMarkInHeader).starts_with(kOwnMark); }

Bytes with_own_mark(BytesView header) {
  return Bytes(header).replace(kMarkInHeader, kOwnMark.size(), kOwnMark);
}

}  // namespace

Result<bool> has_own_log(Disk& disk, const std::string& path) {
  const auto file = disk.open(Yield::never(), path + "-wal", OpenMode::kRead);
  if (!file && file.error().code == Errc::kNotFound) return false;
  if (!file) return file.error();
  Bytes header(kWalHeaderBytes, '\0');
  if (const auto count = (*file)->read(Yield::never(), 0, header); !count) return count.error();
  return has_own_mark(header);
}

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

void WalFile::End::pass(char* frame) {
  add_to_sum({frame, kSaltInFrame});
  add_to_sum({frame + kPageInFrame, kSqlitePageBytes});
  offset += kFrameBytes;
  store_sum(frame + kSumInFrame);
}

void WalFile::End::store_sum(char* into) const {
  store(into, __builtin_bswap32(first));
  store(into + 4, __builtin_bswap32(second));
}

Result<std::size_t> WalFile::read(std::uint64_t offset, std::span<char> into) {
  const std::size_t in_frame =
      offset < kWalHeaderBytes ? 0 : (offset - kWalHeaderBytes) % kFrameBytes;
  if (in_frame < kPageInFrame) {
    // SQLite recovers the log, and checks these bytes itself.
    const auto count = OverflowingFile::read(offset, into);
    if (!count || offset != 0 || into.size() != kWalHeaderBytes) return count;
    if (is_dropped_) std::ranges::fill(into, '\0');
    salt_ = load<std::uint64_t>(&into[kSaltInHeader]);
    return count;
  }
  std::array<char, kFrameBytes> frame;
  if (auto count = OverflowingFile::read(offset - in_frame, frame); !count) return count;
  if (Status intact = check_frame(offset, frame.data()); !intact) return intact.error();
  return BytesView(frame.data(), frame.size()).copy(into.data(), into.size(), in_frame);
}

// For both, `offset` is anywhere in the frame.
void WalFile::seal_frame(std::uint64_t offset, char* frame) {
  seal_page(page_offset_of(frame), frame + kPageInFrame);
  frames_.note(frame_number_at(offset), {frame + kPageInFrame, kSqlitePageBytes});
}

// A new head does not prove a new page: the log before may have had the same page in this place.
Status WalFile::check_frame(std::uint64_t offset, const char* frame) const {
  const BytesView page(frame + kPageInFrame, kSqlitePageBytes);
  const std::size_t number = frame_number_at(offset);
  if (load<std::uint64_t>(frame + kSaltInFrame) == salt_ && !frames_.is_outdated(number, page) &&
      check_pages(path_, page_offset_of(frame), page)) {
    return {};
  }
  const std::string name = "page " + std::to_string(number + 1) + " of " + path_;
  return Error{Errc::kCorrupt, name + " is damaged", true};
}

Status WalFile::begin_log(BytesView header) {
  Bytes marked = with_own_mark(header);
  salt_ = number_at<std::uint64_t>(header, kSaltInHeader);
  is_dropped_ = false;
  committed_ = {.offset = kWalHeaderBytes};
  committed_.add_to_sum({marked.data(), kSumInHeader});
  committed_.store_sum(&marked[kSumInHeader]);
  return is_spilling_ ? write_in_place(0, marked) : OverflowingFile::write(0, marked);
}

Status WalFile::write(std::uint64_t offset, BytesView bytes) {
  if (offset == 0) return begin_log(bytes);
  if (committed_.offset == 0) {
    if (Status found = continue_at(offset); !found) return found;
  }
  if (is_spilling_) return spill(offset, bytes);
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
  const bool is_new = committed_.offset == kWalHeaderBytes;
  // NOLINTNEXTLINE(bugprone-parent-virtual-call): the bytes that wait must stay in memory
  Status synced = is_new ? SqliteFile::sync() : OverflowingFile::sync();
  if (!synced) return synced;
  if (is_new) return note_synced(0);
  const Result<std::uint64_t> end = committed_.offset != 0 ? committed_.offset : find_last_commit();
  return end ? note_synced(*end) : end.error();
}

// The note names the current log by its salt. SQLite syncs frames only before it copies them into
// the database, and the note has their end. Before the first such copy, no note is needed.
Status WalFile::note_synced(std::uint64_t bytes) {
  if (bytes == 0 && note_.text().empty()) return {};
  return note_.write(hex16(salt_) + "-" + std::to_string(bytes));
}

// Returns the end of the last commit that SQLite would recover, or zero.
Result<std::uint64_t> WalFile::find_last_commit() {
  std::array<char, kWalHeaderBytes> header;
  if (const auto count = OverflowingFile::read(0, header); !count) return count.error();
  End end{.offset = kWalHeaderBytes};
  end.add_to_sum({header.data(), kSumInHeader});
  const std::uint64_t header_sum = __builtin_bswap64(load<std::uint64_t>(&header[kSumInHeader]));
  std::uint64_t last = 0;
  if (header_sum != (std::uint64_t{end.first} << 32 | end.second)) return last;
  for (std::array<char, kFrameBytes> frame;;) {
    const auto count = OverflowingFile::read(end.offset, frame);
    if (!count) return count.error();
    const auto sum = load<std::uint64_t>(&frame[kSumInFrame]);
    end.pass(frame.data());
    if (*count < kFrameBytes || sum != load<std::uint64_t>(&frame[kSumInFrame]) ||
        load<std::uint64_t>(&frame[kSaltInFrame]) != load<std::uint64_t>(&header[kSaltInHeader]))
      return last;
    if (load<std::uint32_t>(&frame[kCommitInFrame]) != 0) last = end.offset;
  }
}

std::uint64_t WalFile::synced_bytes() const {
  const std::string& note = note_.text();
  return parse_number<std::uint64_t>(note.substr(note.find('-') + 1)).value_or(0);
}

Status WalFile::check_synced_frames() {
  if (Status found = note_.read(); !found || note_.text().empty()) return found;
  const std::string& note = note_.text();
  Bytes header(kWalHeaderBytes, '\0');
  if (const auto count = read(0, header); !count) return count.error();
  // Lost writes can leave the first part of an earlier log.
  is_dropped_ = has_own_mark(header) && !note.starts_with(hex16(salt_));

  const std::uint64_t synced = synced_bytes();
  if (synced == 0) return {};
  const Result<std::uint64_t> end = is_dropped_ ? std::uint64_t{0} : find_last_commit();
  if (!end) return end.error();
  if (*end >= synced) return {};
  is_dropped_ = true;
  const Result<bool> is_half = find_half_copy(disk_, path_.substr(0, path_.rfind('-')));
  if (!is_half) return is_half.error();
  // The database has none of these frames or all of them, so it is whole without the log.
  if (!*is_half) return {};
  return Error{Errc::kCorrupt, path_ + " is damaged after byte " + std::to_string(*end), true};
}

// If an earlier process has met a failed sync, the page cache may hold frames that it calls clean
// and the disk lacks. The next sync would then vouch for them, and a checkpoint rely on them.
Status WalFile::write_unsynced_frames_again() {
  const Result<std::uint64_t> end = is_dropped_ ? std::uint64_t{0} : find_last_commit();
  if (!end) return end.error();
  for (std::uint64_t at = synced_bytes(); at < *end; at += kUnwrittenBytesMax) {
    Bytes bytes(std::min<std::uint64_t>(*end - at, kUnwrittenBytesMax), '\0');
    if (const auto count = OverflowingFile::read(at, bytes); !count) return count.error();
    // A full file system that copies on write refuses this, and the node must start nevertheless.
    const Status written = write_in_place(at, bytes);
    if (!written) return written.error().code == Errc::kNoSpace ? Status() : written;
  }
  return {};
}

// The hash changes the page, so SQLite's checksum is computed again.
Status WalFile::finish_frame() {
  char* const frame = &unwritten_[unwritten_.size() - kFrameBytes];
  seal_frame(end_.offset, frame);
  end_.pass(frame);
  const std::uint32_t pages = __builtin_bswap32(load<std::uint32_t>(frame + kCommitInFrame));
  const bool commits = pages != 0;
  if (!commits && unwritten_.size() < marks::limit("sqlite.write_early", kUnwrittenBytesMax, 0))
    return {};
  Status written = OverflowingFile::write(end_.offset - unwritten_.size(), unwritten_);
  unwritten_.clear();
  if (!written || !commits) return written;
  committed_ = end_;
  committed_pages_ = pages;
  return {};
}

Status WalFile::begin_spilling() {
  Status synced = OverflowingFile::sync();
  is_spilling_ = synced.ok();
  return synced;
}

// The frames have no checksums until the commit, so no recovery takes one with an outdated page.
Status WalFile::spill(std::uint64_t offset, BytesView bytes) {
  // After the commit, SQLite writes its checksums, but those of commit_spilled() count.
  if (offset < committed_.offset) return {};
  const std::size_t in_frame = (offset - kWalHeaderBytes) % kFrameBytes;
  const std::size_t number = frame_number_at(offset);
  if (in_frame == 0 && bytes.size() == kPageInFrame) {
    spilled_heads_.resize(number);
    spilled_heads_.push_back(number_at<std::uint64_t>(bytes, 0));
    return {};
  }
  if (in_frame != kPageInFrame || bytes.size() != kSqlitePageBytes ||
      number >= spilled_heads_.size()) {
    return Error{Errc::kUnsupported, "SQLite writes a part of a frame of " + path_};
  }
  std::array<char, kFrameBytes> frame{};
  store(frame.data(), spilled_heads_[number]);
  store(&frame[kSaltInFrame], salt_);
  bytes.copy(&frame[kPageInFrame], bytes.size());
  seal_frame(offset, frame.data());
  Status written = write_in_place(offset - in_frame, {frame.data(), frame.size()});
  const std::uint32_t pages = __builtin_bswap32(load<std::uint32_t>(&frame[kCommitInFrame]));
  return written && pages != 0 ? commit_spilled(offset + bytes.size(), pages) : written;
}

Status WalFile::commit_spilled(std::uint64_t end, std::uint32_t pages) {
  std::array<char, kFrameBytes> frame{};
  for (end_ = committed_; end_.offset < end;) {
    const std::uint64_t offset = end_.offset;
    if (const auto count = OverflowingFile::read(offset, frame); !count) return count.error();
    store(frame.data(), spilled_heads_[frame_number_at(offset)]);
    if (Status intact = check_frame(offset, frame.data()); !intact) return intact;
    end_.pass(frame.data());
    if (Status done = write_in_place(offset, {frame.data(), kPageInFrame}); !done) return done;
  }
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
  salt_ = 0;
  if (*bytes < kWalHeaderBytes) return note_synced(0);
  Status erased = OverflowingFile::write(0, with_own_mark(Bytes(kWalHeaderBytes, '\0')));
  if (erased) erased = OverflowingFile::sync();
  if (erased) erased = note_synced(0);
  // On a volume that is short of space, the file keeps what it needs to rewrite the whole database.
  const std::uint64_t kept = kWalHeaderBytes + committed_pages_ * kFrameBytes;
  if (!erased || committed_pages_ == 0 || *bytes <= kept ||
      disk_.free_bytes(Yield::never()) >= *bytes)
    return erased;
  return OverflowingFile::truncate(kept);
}

}  // namespace plumbline::storage
