#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <iterator>
#include <optional>
#include <string>

#include "scenarios/workload/client_loop.h"

namespace plumbline::scenarios {

// A ClientLoop with the tools of most workloads: random choices, times and objections. The choices
// of one operation do not depend on other operations, so a shrunk run can leave those out.
class ChoosingLoop : public ClientLoop {
 public:
  explicit ChoosingLoop(ClientContext context, Pace pace = Pace::kAfterAnswer)
      : ClientLoop(context, pace) {}

 protected:
  // The number of the operation that has begun last.
  std::uint64_t operation() const;
  // What a client does at its end can be one more operation, with its own choices and numbers.
  void next_operation() { ++context_.slot.next_operation; }

  // Less than `bound`. Within one operation, one purpose always gives the same number.
  std::uint64_t draw(const char* purpose, std::uint64_t bound) const;
  // Each call is a new choice. Call at most one in an expression whose order of evaluation is open,
  // or compilers would make different runs.
  std::uint64_t below(std::uint64_t bound);
  bool one_in(std::uint64_t count) { return below(count) == 0; }
  const auto& pick(const auto& all) {
    return *std::next(std::begin(all), static_cast<std::ptrdiff_t>(below(std::size(all))));
  }
  template <class T>
  T pick(std::initializer_list<T> all) {
    return all.begin()[below(all.size())];
  }

  // Whether the client abandons what this operation holds, so that the server must end it.
  bool gives_up() const;

  Instant after_ms(std::int64_t time) const;
  // Of an operation, and of one of its attempts, if it begins now.
  Instant deadline() const { return after_ms(context_.slot.spec.timeout_ms); }
  Instant attempt_deadline() const { return after_ms(context_.slot.spec.attempt_ms.low); }
  void sleep(Yield& yield, Duration time) const;

  // Unless the condition holds, the run violates the property.
  void expect(bool holds, const char* property, const std::string& sentence) const;

 private:
  std::optional<std::uint64_t> drawn_for_;  // an operation
  std::uint64_t bits_ = 0;
};

}  // namespace plumbline::scenarios
