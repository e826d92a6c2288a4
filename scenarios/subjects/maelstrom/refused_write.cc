#include "scenarios/subjects/maelstrom/refused_write.h"

#include <algorithm>

#include "nodes/base/lower_case.h"
#include "reports/text.h"
#include "scenarios/subjects/maelstrom/failure.h"
#include "sim/linux/protocol/lines.h"

namespace plumbline::programs {
namespace {

bool names_read_only_files(std::string_view text) {
  const std::string lower = lower_case(text);
  return lower.find("read-only file system") != std::string::npos ||
         lower.find("erofs") != std::string::npos;
}

}  // namespace

void RefusedWrite::take_step(const std::string& node, std::string_view log, bool has_ended) {
  for (std::string_view line : reports::lines_of(log)) {
    if (!line.starts_with(supervisor::kNotePrefix)) {
      has_hurt_ = has_hurt_ || (!refusal_.empty() && names_read_only_files(line));
    } else if (line.ends_with(supervisor::kFileAdvice) && !has_hurt_) {
      line.remove_prefix(supervisor::kNotePrefix.size());
      node_ = node;
      refusal_ = reports::plain(reports::shortened(line, 1'000));
      has_hurt_ = has_ended;
    }
  }
}

void RefusedWrite::revise_verdict(scenarios::RunResult& result) const {
  using enum scenarios::RunVerdict;
  if (refusal_.empty() || result.verdict == kPass || result.verdict == kInfrastructure) return;
  const bool has_hurt =
      has_hurt_ || std::ranges::any_of(result.history.operations, [](const checker::Operation& op) {
        return names_read_only_files(op.note().view());
      });
  // These two checks count requests that were not served. The others prove a wrong answer.
  const bool is_wrong_answer = result.verdict == kViolation && result.property != "echo" &&
                               result.property != "availability";
  if (!has_hurt || is_wrong_answer) {
    result.sentence += "; note that " + node_ + " could not write a file: " + refusal_;
    return;
  }
  replace_verdict(result, kInfrastructure, scenarios::kUnsupportedProgram,
                  node_ + " cannot run: " + refusal_ + "; then " + result.sentence);
}

}  // namespace plumbline::programs
