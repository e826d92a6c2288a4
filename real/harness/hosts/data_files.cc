#include "real/harness/hosts/data_files.h"

#include <algorithm>
#include <fstream>
#include <iterator>
#include <vector>

#include "nodes/base/hash.h"
#include "real/harness/hosts/namespaces.h"
#include "real/harness/launch_command.h"

namespace plumbline::harness {
namespace {

namespace fs = std::filesystem;

// A running node may remove files meanwhile.
std::vector<fs::path> files_below(const fs::path& folder) {
  std::vector<fs::path> files;
  std::error_code gone;
  for (fs::recursive_directory_iterator at(folder, gone), end; at != end; at.increment(gone)) {
    if (fs::is_regular_file(at->symlink_status(gone))) files.push_back(at->path());
  }
  std::ranges::sort(files);
  return files;
}

// With an amount of 1 these are all empty files. Otherwise, or if none is empty, it is any one.
std::vector<fs::path> choose_missing(const fs::path& data, std::int64_t amount,
                                     std::uint64_t draw) {
  const std::vector<fs::path> all = files_below(data);
  std::vector<fs::path> empty = all;
  std::erase_if(empty, [](const fs::path& file) { return !fs::is_empty(file); });
  if (all.empty() || (amount == 1 && !empty.empty())) return empty;
  return {all[draw % all.size()]};
}

// Zeros at the end of a file are space that the server has reserved.
bool flip_bit_in(const fs::path& path, std::uint64_t draw) {
  constexpr std::size_t kSearchedBytesMax = 16 << 20;
  std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
  std::string bytes(kSearchedBytesMax, '\0');
  file.read(bytes.data(), kSearchedBytesMax);
  const std::size_t last = bytes.find_last_not_of('\0', static_cast<std::size_t>(file.gcount()));
  if (last == std::string::npos) return false;
  const std::size_t at = draw / 8 % (last + 1);
  file.clear();
  file.seekp(static_cast<std::streamoff>(at)).put(static_cast<char>(bytes[at] ^ (1 << draw % 8)));
  return file.flush().good();
}

}  // namespace

bool DataFiles::flip_bit(std::uint64_t draw) const {
  const std::vector<fs::path> files = files_below(data_);
  for (std::size_t i = 0; i < files.size(); ++i) {
    if (flip_bit_in(files[(draw + i) % files.size()], combine(draw, i))) return true;
  }
  return false;
}

// A loss of power must not undo half of what an operator has done.
Status DataFiles::run_beside(const std::string& script) const {
  return run_script("cd " + quote_for_shell(data_.parent_path()) +
                    "\ndata=" + quote_for_shell(data_.filename()) + "\n" + script + "\nsync -f .");
}

Status DataFiles::take_copy(const scenarios::Fault& fault) const {
  const std::string copy = "copy-" + std::to_string(fault.id);
  return run_beside("rm -rf " + copy + "; cp -a $data " + copy);
}

Status DataFiles::keep_as_sibling() const { return run_beside("mkdir -p $data; mv $data sibling"); }

Status DataFiles::make_mistake(const scenarios::Fault& fault, std::uint64_t draw) const {
  using scenarios::FaultKind;
  if (fault.kind == FaultKind::kEmptied) return run_beside("rm -rf $data");
  if (fault.kind == FaultKind::kOldCopy)
    return run_beside("rm -rf $data; cp -a copy-" + std::to_string(fault.id) + " $data");
  if (fault.kind == FaultKind::kSiblingDisk) return run_beside("mv $data own; cp -a sibling $data");
  std::string names;
  for (const fs::path& file : choose_missing(data_, fault.amount, draw))
    names += " " + quote_for_shell(file.lexically_relative(data_.parent_path()));
  if (names.empty()) return {};
  return run_beside("mkdir missing; cp -al --parents" + names + " missing; rm" + names);
}

Status DataFiles::end_mistake(bool undo) const {
  const std::string put_back =
      "if [ -d own ]; then rm -rf $data; mv own $data; fi\n"
      "if [ -d missing ]; then cp -alf missing/$data .; fi\n";
  return run_beside((undo ? put_back : "") + "rm -rf own missing");
}

}  // namespace plumbline::harness
