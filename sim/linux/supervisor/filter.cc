#include "sim/linux/supervisor/filter.h"

#include <seccomp.h>

#include <vector>

namespace plumbline::supervisor {

namespace {

scmp_arg_cmp test_of(const Condition& condition, Word value) {
  const auto index = static_cast<unsigned>(condition.index);
  return condition.is_negated ? scmp_arg_cmp{index, SCMP_CMP_NE, value, 0}
                              : scmp_arg_cmp{index, SCMP_CMP_MASKED_EQ, condition.mask, value};
}

}  // namespace

bool install_filter(Passing passing) {
  scmp_filter_ctx filter = ::seccomp_init(SCMP_ACT_TRACE(0));
#if SCMP_VER_MAJOR > 2 || SCMP_VER_MINOR >= 5
  // A binary tree in place of a list: the kernel runs the filter for each number when it loads it.
  if (passing != Passing::kNothing) ::seccomp_attr_set(filter, SCMP_FLTATR_CTL_OPTIMIZE, 2);
#endif
  int error = 0;
  for (const CallRow& row : call_rows()) {
    if (passing == Passing::kNothing) break;
    const Treatment& treatment = row.treatment(passing == Passing::kOfHost);
    const auto number = static_cast<int>(row.number);
    if (treatment.ending == Treatment::kNeverStops)
      error |= ::seccomp_rule_add(filter, SCMP_ACT_ALLOW, number, 0);
    if (treatment.passes_if == nullptr) continue;
    const Condition& condition = *treatment.passes_if;
    for (const Word value : condition.values) {
      std::vector<scmp_arg_cmp> tests = {test_of(condition, value)};
      for (const Condition* other = condition.also; other != nullptr; other = other->also)
        tests.push_back(test_of(*other, other->values.front()));
      error |= ::seccomp_rule_add_array(filter, SCMP_ACT_ALLOW, number,
                                        static_cast<unsigned>(tests.size()), tests.data());
    }
  }
  error |= ::seccomp_load(filter);
  ::seccomp_release(filter);
  return error == 0;
}

}  // namespace plumbline::supervisor
