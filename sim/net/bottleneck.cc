#include "sim/net/bottleneck.h"

#include "nodes/base/assert.h"

namespace plumbline::sim {

void Bottleneck::set_rate(std::uint64_t bytes_per_second) {
  rate_ = bytes_per_second;
  engine_.queue.cancel(first_leaves_);
  advance();
  PLUMB_ASSERT(rate_ != 0 || queue_.empty());
}

void Bottleneck::push(Parcel parcel) {
  bytes_ += parcel.bytes;
  queue_.push_back(std::move(parcel));
  if (queue_.size() == 1) advance();
}

Duration Bottleneck::time_for(std::uint64_t bytes) const {
  if (rate_ == 0) return {};
  return nanoseconds(static_cast<std::int64_t>(bytes * seconds(1).ns / rate_));
}

void Bottleneck::pass_first() {
  Parcel first = std::move(queue_.front());
  queue_.pop_front();
  bytes_ -= first.bytes;
  next_(std::move(first));
}

void Bottleneck::advance() {
  for (; !queue_.empty(); pass_first()) {
    Parcel& first = queue_.front();
    const Duration time = time_for(first.bytes);
    if (time.ns == 0 || (first.is_void && first.is_void())) continue;
    first_leaves_ = engine_.post(engine_.now + time, Owner{}, [this] {
      pass_first();
      advance();
    });
    return;
  }
}

}  // namespace plumbline::sim
