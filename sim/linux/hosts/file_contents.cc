#include "sim/linux/hosts/file_contents.h"

#include <sys/stat.h>

#include <algorithm>

namespace plumbline::hosts {
namespace {

constexpr std::uint64_t kLateBytesMin = 16 << 10;

void add_piece(std::vector<file_note::Piece>& pieces, std::uint64_t offset,
               std::string_view bytes) {
  const auto at = static_cast<std::int64_t>(offset);
  if (pieces.empty() || pieces.back().offset + std::ssize(pieces.back().bytes) != at)
    pieces.push_back({at, ""});
  pieces.back().bytes += bytes;
}

// Leaves out the pages of zeros.
std::vector<file_note::Piece> pieces_of(const sim::Inode& file, std::uint64_t from,
                                        std::uint64_t to) {
  std::vector<file_note::Piece> pieces;
  for (auto next = file.pages().lower_bound(from / sim::kPageBytes);
       next != file.pages().end() && next->first * sim::kPageBytes < to; ++next) {
    const sim::Page* const bytes = next->second.cached.get();
    if (bytes == nullptr || *bytes == sim::Page{}) continue;
    const std::uint64_t start = next->first * sim::kPageBytes, first = std::max(start, from);
    add_piece(pieces, first, std::string_view(*bytes).substr(first - start, to - first));
  }
  return pieces;
}

}  // namespace

sim::Attributes stored(const file_note::Attributes& attributes) {
  sim::Attributes all{attributes.mode,  attributes.user,        attributes.group,
                      attributes.flags, attributes.modified_ns, attributes.number};
  for (const auto [from, to] : attributes.preallocated) all.preallocated.emplace_back(from, to);
  return all;
}

file_note::Restore restore_note(std::uint64_t id, const std::string& path, const sim::Name& name,
                                bool may_be_late) {
  const sim::Attributes all = name.attributes ? *name.attributes : sim::Attributes{};
  file_note::Restore note{
      id, path, {all.mode, all.user, all.group, all.flags, all.modified_ns, all.number, {}}};
  for (const auto& [from, to] : all.preallocated)
    note.attributes.preallocated.push_back({from, to});
  if (name.is_directory()) return note;
  const sim::Inode& file = *name.file;
  note.size = static_cast<std::int64_t>(file.size());
  note.has_lost_pages = file.has_lost();
  note.is_late = may_be_late && file.size() >= kLateBytesMin &&
                 (all.mode & (S_IXUSR | S_IXGRP | S_IXOTH | S_ISUID | S_ISGID)) == 0;
  for (const auto& [page, slot] : file.pages()) {
    const std::uint64_t offset = page * sim::kPageBytes;
    if (slot.cached == nullptr || offset >= file.size()) continue;
    const auto at = static_cast<std::int64_t>(offset);
    if (note.written.empty() || note.written.back().to != at) note.written.push_back({at, at});
    note.written.back().to += sim::kPageBytes;
  }
  if (!note.is_late) note.pieces = pieces_of(file, 0, file.size());
  return note;
}

file_note::Contents contents_note(const sim::Inode& file, file_note::Extent range) {
  return {pieces_of(file, range.from, range.to)};
}

std::vector<file_note::Piece> changed_sectors(const sim::Inode& file, std::int64_t offset,
                                              std::string_view bytes) {
  std::string old(bytes.size(), '\0');
  old.resize(file.read(offset, old));
  std::vector<file_note::Piece> pieces;
  for (std::size_t at = 0; at < old.size(); at += sim::kSectorBytes) {
    const std::string_view sector = std::string_view(old).substr(at, sim::kSectorBytes);
    if (sector != bytes.substr(at, sector.size()))
      add_piece(pieces, offset + at, bytes.substr(at, sector.size()));
  }
  return pieces;
}

std::vector<file_note::Piece> lost_sectors_on_disk(const sim::Inode& file) {
  std::vector<file_note::Piece> pieces;
  for (const auto& [page, slot] : file.pages()) {
    for (std::uint64_t i = 0; i < sim::kSectorsPerPage; ++i) {
      const std::uint64_t offset = page * sim::kPageBytes + i * sim::kSectorBytes;
      if ((slot.lost >> i & 1) == 0 || offset >= file.size()) continue;
      std::string bytes(std::min(sim::kSectorBytes, file.size() - offset), '\0');
      file.read_durable(offset, bytes);
      add_piece(pieces, offset, bytes);
    }
  }
  return pieces;
}

}  // namespace plumbline::hosts
