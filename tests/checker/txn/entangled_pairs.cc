#include "tests/checker/txn/entangled_pairs.h"

#include <string>
#include <utility>
#include <vector>

#include "tests/checker/txn/notation.h"

namespace plumbline::checker {

History entangled_pairs(Dice& dice) {
  const int writers = 4 + 2 * static_cast<int>(dice.below(3));
  const int percent = 35 + static_cast<int>(dice.below(65));
  const auto letter = [](int i) { return std::string(1, static_cast<char>('a' + i)); };
  std::vector<std::string> rows;
  for (int i = 0; i < writers; ++i) {
    const std::string value = std::to_string(1 + i % 2);
    rows.push_back("w" + letter(20 + i / 2) + value + " w" + letter(i) + "1");
    rows.push_back("r" + letter(20 + i / 2) + "=" + value);
    for (int j = 0; j < writers; ++j) {
      if (j / 2 != i / 2 && dice.percent(percent)) rows.back() += " r" + letter(j) + "=1";
    }
  }
  for (int i = 1; i < 2 * writers; ++i) std::swap(rows[i], rows[dice.below(i + 1)]);
  History history = txns(rows);
  for (Operation& op : history.operations) {
    op.process = dice.below(40);
    op.invoked_at = op.returned_at = 0;
  }
  return history;
}

}  // namespace plumbline::checker
