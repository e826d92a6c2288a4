#include "scenarios/subjects/common/failures/remarks.h"

#include <algorithm>

#include "reports/text.h"
#include "sim/linux/protocol/lines.h"

namespace plumbline::programs {
namespace {

constexpr const char* kRemarksFile = "refused.txt";
constexpr std::size_t kKeptRemarksMax = 1'000;
constexpr std::size_t kShownRemarksMax = 20;
constexpr std::size_t kRemarkLettersMax = 1'000;

}  // namespace

void Remarks::add(const std::string& node, std::string_view text) {
  const std::string shown = reports::plain(reports::shortened(text, kRemarkLettersMax));
  const auto known = std::ranges::find(remarks_, shown, &Remark::text);
  if (known != remarks_.end()) {
    known->nodes.insert(node);
  } else if (remarks_.size() < kKeptRemarksMax) {
    remarks_.push_back({shown, {node}});
  }
}

std::string Remarks::take_from(const std::string& node, std::string_view log) {
  std::string own;
  while (!log.empty()) {
    const std::string_view line = log.substr(0, std::min(log.find('\n'), log.size() - 1) + 1);
    log.remove_prefix(line.size());
    if (line.starts_with(supervisor::kNotePrefix) && line.ends_with('\n')) {
      add(node, line.substr(0, line.size() - 1).substr(supervisor::kNotePrefix.size()));
    } else {
      own += line;
    }
  }
  return own;
}

std::vector<std::string> Remarks::sentences(std::size_t count_max) const {
  std::vector<std::string> all;
  for (const Remark& remark : remarks_) {
    if (all.size() == count_max) {
      all.push_back("the run has " + reports::counted(remarks_.size() - count_max, "further note") +
                    " on refused calls in its file " + kRemarksFile);
      break;
    }
    std::string nodes;
    for (const std::string& node : remark.nodes) nodes += (nodes.empty() ? "" : ", ") + node;
    all.push_back(nodes + ": " + remark.text);
  }
  return all;
}

void Remarks::add_to(scenarios::RunResult& result) const {
  if (result.verdict == scenarios::RunVerdict::kPass) return;
  for (const std::string& one : sentences(kShownRemarksMax)) result.cautions.push_back(one);
}

std::string Remarks::lines() const {
  std::string text;
  for (const std::string& one : sentences(kShownRemarksMax)) text += "\nnote: " + one;
  return text;
}

void Remarks::add_file(std::map<std::string, std::string>& files) const {
  for (const std::string& one : sentences(kKeptRemarksMax)) files[kRemarksFile] += one + "\n";
}

}  // namespace plumbline::programs
