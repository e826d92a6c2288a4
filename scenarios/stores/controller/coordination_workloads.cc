// Counters and locks, each also in the form that is not atomic.

#include "nodes/base/parse_number.h"
#include "scenarios/stores/controller/controller_loop.h"
#include "scenarios/stores/controller/workloads.h"

namespace plumbline::scenarios {
namespace {

constexpr const char* kCounter = "count";
constexpr const char* kLock = "lock";
constexpr const char* kResource = "resource";
constexpr std::int64_t kLockTtlMs = 800;

cache::Value int_value(std::int64_t number) { return {std::to_string(number), "int"}; }

std::int64_t int_in(const std::optional<cache::Value>& value) {
  return value ? parse_number<std::int64_t>(value->text).value_or(-1) : 0;
}

client::KeyWrite swap_of(const char* key, const std::optional<cache::Value>& expected,
                         std::int64_t number) {
  client::KeyWrite write{key, int_value(number)};
  if (expected) {
    write.if_text = expected->text;
  } else {
    write.if_revision = Revision(0);
  }
  return write;
}

// R-plum-45, R-plum-58, R-plum-59: no update is lost, and a repeated one counts once.
class CounterClient final : public ControllerLoop {
 public:
  CounterClient(ClientContext context, bool is_atomic)
      : ControllerLoop(context, "counter"), is_atomic_(is_atomic) {}

 private:
  void operate(Yield& yield, std::uint64_t n) override {
    if (draw_read(n)) return read(yield);
    const std::size_t index = invoked(Function::kAdd, kCounter, {1});
    const bool increments = is_atomic_ && draw("counter.kind", 3) != 0;
    answered(index,
             increments ? space_.increment(yield, kCounter, 1, deadline()) : get_and_put(yield));
  }
  void end(Yield& yield) override { read(yield); }

  Answer get_and_put(Yield& yield) {
    const Answer count = space_.get(yield, kCounter, deadline());
    if (!count.ok()) return count;
    const std::int64_t next = int_in(count.value) + 1;
    const client::KeyWrite put{kCounter, int_value(next)};
    return space_.write(yield, {is_atomic_ ? swap_of(kCounter, count.value, next) : put},
                        deadline());
  }

  void read(Yield& yield) {
    http_.record(yield, Function::kRead, kCounter, {}, key_request("GET", space_name(), kCounter),
                 [](const http1::Reply& reply) { return Values{int_in(value_in(reply))}; });
  }

  const bool is_atomic_;
  client::CachedNamespace space_{context_.world, namespace_options()};
};

// R-plum-47. A holder may work for longer than its TTL; then only the token protects the resource.
class LockClient final : public ControllerLoop {
 public:
  LockClient(ClientContext context, bool is_atomic)
      : ControllerLoop(context, "fenced-lock"), is_atomic_(is_atomic) {}

 private:
  void operate(Yield& yield, std::uint64_t n) override {
    const std::int64_t id = unique_value(n);
    const Value held = Values{id, is_atomic_ ? kLockTtlMs : 0};
    std::size_t index = invoked(Function::kCas, kLock, {Value(), held});
    const Answer taken = is_atomic_ ? put_if_absent(yield, id) : look_and_put(yield, id);
    answered(index, taken, {true});
    if (!taken.ok()) return;

    sleep(yield, milliseconds(draw("lock.stalls", 8) == 0 ? 2 * kLockTtlMs : 20));
    const auto token = static_cast<std::int64_t>(taken.revision.value);
    index = invoked(Function::kWrite, kResource, Values(1, Values{token, id}));
    answered(index, use_resource(yield, token));
    if (is_atomic_ && gives_up()) return;  // the TTL must free the lock

    client::KeyWrite release{kLock};
    if (is_atomic_) release.if_revision = taken.revision;
    index = invoked(Function::kCas, kLock, {held, Value()});
    answered(index, space_.write(yield, {release}, deadline()), {true});
  }

  Answer put_if_absent(Yield& yield, std::int64_t id) {
    return space_.write(yield, {{kLock, int_value(id), kLockTtlMs, Revision(0)}}, deadline());
  }

  Answer look_and_put(Yield& yield, std::int64_t id) {
    const Answer holder = space_.get(yield, kLock, deadline());
    if (!holder.ok() || holder.value) return {client::Ending::kConflict};
    return space_.write(yield, {{kLock, int_value(id)}}, deadline());
  }

  // The resource is a key with the highest token that has used it.
  Answer use_resource(Yield& yield, std::int64_t token) {
    const Answer highest = space_.get(yield, kResource, deadline());
    if (!highest.ok() || int_in(highest.value) > token) return {client::Ending::kConflict};
    return space_.write(yield, {swap_of(kResource, highest.value, token)}, deadline());
  }

  const bool is_atomic_;
  client::CachedNamespace space_{context_.world, namespace_options()};
};

}  // namespace

std::unique_ptr<Node> make_increment_client(ClientContext context) {
  return std::make_unique<CounterClient>(context, /*is_atomic=*/true);
}

std::unique_ptr<Node> make_get_put_counter_client(ClientContext context) {
  return std::make_unique<CounterClient>(context, /*is_atomic=*/false);
}

std::unique_ptr<Node> make_fenced_lock_client(ClientContext context) {
  return std::make_unique<LockClient>(context, /*is_atomic=*/true);
}

std::unique_ptr<Node> make_exists_put_lock_client(ClientContext context) {
  return std::make_unique<LockClient>(context, /*is_atomic=*/false);
}

}  // namespace plumbline::scenarios
