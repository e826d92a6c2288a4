#include "sim/linux/hosts/replacement.h"

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <ranges>
#include <string>
#include <system_error>

#include "nodes/base/assert.h"
#include "nodes/base/percent.h"
#include "sim/linux/images/file_table.h"
#include "sim/simulated_code.h"

namespace plumbline::hosts {
namespace {

namespace fs = std::filesystem;
using supervisor::HostLayout;
using supervisor::HostMount;
using supervisor::Ip;

constexpr int kLinksMax = 40;

// Where the links of an image lead `path`, which need not exist.
fs::path resolved_in(const std::string& root, const fs::path& path, int& links) {
  fs::path done = "/";
  for (const fs::path& name : path.relative_path()) {
    std::error_code no_link;
    const fs::path link = fs::read_symlink(root + (done / name).string(), no_link);
    done = no_link || ++links > kLinksMax ? (done / name).lexically_normal()
                                          : resolved_in(root, done / link, links);
  }
  return done.has_filename() ? done : done.parent_path();
}

bool is_within(const std::string& path, const std::string& folder) {
  return (path + "/").starts_with(folder + "/");
}

}  // namespace

void keep_only_volumes(sim::DiskState& disk, const HostLayout& old, const HostLayout& next) {
  std::vector<std::string> kept;
  for (const HostMount& mount : old.mounts) {
    if (!std::ranges::contains(next.mounts, mount)) continue;
    const sim::OutsideScope outside;
    int links = 0;
    kept.push_back("changes" + mount.target);
    kept.push_back("changes" +
                   resolved_in(old.image + images::kRootName, mount.target, links).string());
  }
  std::vector<std::string> paths;
  std::ranges::copy(disk.names() | std::views::keys | std::views::reverse,
                    std::back_inserter(paths));
  for (const std::string& path : paths) {
    const bool is_whiteout = path.starts_with("whiteouts/");
    const std::string changed =
        is_whiteout ? decode_percent_leniently(path.substr(path.find('/') + 1)) : path;
    const auto keeps = [&](const std::string& folder) {
      return is_within(changed, folder) || (!is_whiteout && is_within(folder, changed));
    };
    if (!changed.starts_with("changes/") || std::ranges::any_of(kept, keeps)) continue;
    const Status removed = disk.remove(path);
    PLUMB_ASSERT(removed.ok(), path);
  }
  disk.sync_all_names();
}

Ip next_address(const std::vector<HostLayout>& all, Ip last, Ip own) {
  constexpr Ip kFirst = 2;  // after the gateway
  constexpr Ip kLast = 253;
  const Ip subnet = own & ~Ip{255};
  for (Ip number = (last == 0 ? own : last) & 255;;) {
    number = number >= kLast ? kFirst : number + 1;
    if (!std::ranges::contains(all, subnet + number, &HostLayout::address)) return subnet + number;
  }
}

}  // namespace plumbline::hosts
