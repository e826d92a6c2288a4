#include "scenarios/workload/choosing_loop.h"

#include <algorithm>
#include <utility>

#include "nodes/base/hash.h"

namespace plumbline::scenarios {

std::uint64_t ChoosingLoop::operation() const {
  return std::max<std::uint64_t>(context_.slot.next_operation, 1) - 1;
}

std::uint64_t ChoosingLoop::draw(const char* purpose, std::uint64_t bound) const {
  return context_.random.below(key_for(purpose, operation()), bound);
}

std::uint64_t ChoosingLoop::below(std::uint64_t bound) {
  if (std::exchange(drawn_for_, operation()) != operation()) {
    const Key key = key_for("workload.choices", operation()).with(context_.world.incarnation.value);
    bits_ = context_.random.bits(key);
  }
  bits_ = mix(bits_ + 1);
  return bits_ % bound;
}

bool ChoosingLoop::gives_up() const {
  return context_.slot.spec.gives_up && !context_.faults_over && draw("workload.gives_up", 3) == 0;
}

Instant ChoosingLoop::after_ms(std::int64_t time) const {
  return context_.world.clock.now() + milliseconds(time);
}

void ChoosingLoop::sleep(Yield& yield, Duration time) const {
  context_.world.tasks.sleep_until(yield, context_.world.clock.now() + time);
}

void ChoosingLoop::expect(bool holds, const char* property, const std::string& sentence) const {
  if (!holds) context_.recorder.object(property, sentence);
}

}  // namespace plumbline::scenarios
