#pragma once

// The findings of a replay that cannot go on: their sentences, and the operations that show them.

#include <cstdint>
#include <string>
#include <string_view>

#include "checker/mvcc/evidence.h"
#include "checker/mvcc/journal.h"
#include "checker/mvcc/model.h"
#include "checker/verdict/verdict.h"

namespace plumbline::checker::mvcc {

inline constexpr std::string_view kMvccReplay = "mvcc-replay";

// `wrong` completes "was answered with". REQUIRES: `model` has the changes before the answer.
Report wrong_answer(const Journal& journal, const MvccModel& model, const Answer& answer,
                    const std::string& wrong);
// `answer` is that of a revocation, and `model` still has keys of its lease.
Report keys_left(const Journal& journal, const MvccModel& model, const Answer& answer);
Report diverged_state(const Journal& journal, const FinalState& state);
Report unexplained_revision(const Journal& journal, const Evidence& evidence,
                            std::int64_t revision);

}  // namespace plumbline::checker::mvcc
