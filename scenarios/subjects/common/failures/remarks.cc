#include "scenarios/subjects/common/failures/remarks.h"

#include <algorithm>
#include <ranges>

#include "reports/text.h"
#include "scenarios/run/likely_cause.h"
#include "sim/linux/protocol/lines.h"

namespace plumbline::programs {
namespace {

constexpr const char* kRemarksFile = "refused.txt";
constexpr std::size_t kKeptRemarksMax = 1'000;
constexpr std::size_t kShownRemarksMax = 20;
constexpr std::size_t kRemarkLettersMax = 1'000;

std::string list_of(const std::set<std::string>& nodes) {
  std::string text;
  for (const std::string& node : nodes) text += (text.empty() ? "" : ", ") + node;
  return text;
}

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

// The advice for a refusal says more than "it fails" if programs are used to doing without the
// call. Of the other refusals, the latest one is the nearest to the failure.
std::string Remarks::with_likely_cause(const std::string& text, const std::string& node) const {
  const std::string form = supervisor::refused("*", "it fails").text;
  const std::string before = form.substr(0, form.find('*')), after = form.substr(before.size() + 1);
  for (const auto& [said, nodes] : remarks_ | std::views::reverse) {
    if (!said.starts_with(before) || !said.ends_with(after)) continue;
    if (!node.empty() && !nodes.contains(node)) continue;
    const std::string call = said.substr(before.size(), said.find(';') - before.size());
    return scenarios::with_likely_cause(text,
                                        (node.empty() ? list_of(nodes) : node) + " called " + call);
  }
  return text;
}

std::vector<std::string> Remarks::sentences(std::size_t count_max) const {
  std::vector<std::string> all;
  for (const Remark& remark : remarks_) {
    if (all.size() == count_max) {
      all.push_back("the run has " + reports::counted(remarks_.size() - count_max, "further note") +
                    " on refused calls in its file " + kRemarksFile);
      break;
    }
    all.push_back(list_of(remark.nodes) + ": " + remark.text);
  }
  return all;
}

void Remarks::add_to(scenarios::RunResult& result) const {
  if (result.verdict == scenarios::RunVerdict::kPass) return;
  if (result.verdict == scenarios::RunVerdict::kCrash ||
      result.verdict == scenarios::RunVerdict::kLiveness)
    result.sentence = with_likely_cause(result.sentence, result.failed_node);
  for (const std::string& one : sentences(kShownRemarksMax)) result.cautions.push_back(one);
}

std::string Remarks::explain(const std::string& text, const std::string& node) const {
  std::string all = with_likely_cause(text, node);
  for (const std::string& one : sentences(kShownRemarksMax)) all += "\nnote: " + one;
  return all;
}

void Remarks::add_file(std::map<std::string, std::string>& files) const {
  for (const std::string& one : sentences(kKeptRemarksMax)) files[kRemarksFile] += one + "\n";
}

}  // namespace plumbline::programs
