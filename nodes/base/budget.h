#pragma once

#include <cstddef>
#include <memory>

#include "nodes/base/ledger_marks.h"

namespace plumbline {

// Counts what open requests hold, such as places in a queue or bytes. A share returns itself, so no
// path can forget that. A strict run fails if a node at rest still has one.
class Budget {
  struct Return {
    void operator()(std::size_t* sum) {
      *sum -= amount;
      counted = nullptr;
    }

    std::shared_ptr<std::size_t> kept;  // a share may outlive its budget
    std::size_t amount;
    marks::Holding counted;
  };

 public:
  using Share = std::unique_ptr<std::size_t, Return>;
  static constexpr const char* kNameInBooks = "shares of budgets";

  [[nodiscard]] Share take(std::size_t amount = 1) {
    *used_ += amount;
    return {used_.get(), {used_, amount, marks::hold(kNameInBooks)}};
  }
  std::size_t used() const { return *used_; }

 private:
  std::shared_ptr<std::size_t> used_ = std::make_shared<std::size_t>(0);
};

}  // namespace plumbline
