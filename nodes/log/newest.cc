#include "nodes/log/newest.h"

#include <algorithm>
#include <vector>

#include "nodes/base/advice.h"
#include "nodes/log/frame.h"

namespace plumbline::log {
namespace {

// Names of segments without their suffix, which sort like the segments.
struct NewestSegment {
  std::string found;
  std::vector<std::string> recorded;  // more than one only in a mixture of copies
};

Result<NewestSegment> find_newest(Yield& yield, Disk& disk, const std::string& directory) {
  NewestSegment newest;
  const auto names = disk.list(yield, directory);
  if (!names && names.error().code == Errc::kNotFound) return newest;
  if (!names) return names.error();
  const auto last = std::find_if(names->rbegin(), names->rend(), parse_segment_name);
  if (last != names->rend()) newest.found = last->substr(0, last->rfind('.'));
  for (const std::string& name : *names) {
    if (!name.starts_with(kNewestPrefix)) continue;
    const std::string segment = name.substr(kNewestPrefix.size());
    if (parse_segment_name(segment + std::string(kSegmentSuffix))) {
      newest.recorded.push_back(segment);
    }
  }
  return newest;
}

}  // namespace

Status check_newest_segment(Yield& yield, Disk& disk, const std::string& directory) {
  const auto newest = find_newest(yield, disk, directory);
  if (!newest) return newest.error();
  // A later one is no fault: a crash, or an earlier release, may have left it without a record.
  const bool is_missing = !newest->recorded.empty() && newest->recorded.back() > newest->found;
  const std::string& name = is_missing ? newest->recorded.back() : newest->found;
  if (name.empty()) return {};
  const std::string path = directory + "/" + name + std::string(kSegmentSuffix);
  const auto lost = [&path](const char* how) {
    return Error{.code = Errc::kCorrupt,
                 .detail = path + ", the newest segment, is " + how,
                 .reason = Error::Reason::kNewestSegmentLost,
                 .advice = AdviceAction::kReplace};
  };
  if (is_missing) return lost("missing");
  const auto file = disk.open(yield, path, OpenMode::kRead);
  const auto size = file ? (*file)->size(yield) : file.error();
  if (!size) return size.error();
  if (*size == 0) return lost("empty");
  return {};
}

Status record_newest_segment(Yield& yield, Disk& disk, const std::string& directory) {
  const auto newest = find_newest(yield, disk, directory);
  Status done = newest ? Status() : newest.error();
  if (done && !newest->found.empty() && newest->recorded != std::vector{newest->found}) {
    const std::string prefix = directory + "/" + std::string(kNewestPrefix);
    if (newest->recorded.empty()) {
      const auto made = disk.open(yield, prefix + newest->found, OpenMode::kCreate);
      if (!made) done = made.error();
    }
    for (const std::string& old : newest->recorded) {
      if (!done || old == newest->found) break;
      done = disk.rename(yield, prefix + old, prefix + newest->found);
    }
    if (done) done = disk.sync_directory(yield, directory);
  }
  return !done && done.error().code == Errc::kNoSpace ? Status() : done;
}

}  // namespace plumbline::log
