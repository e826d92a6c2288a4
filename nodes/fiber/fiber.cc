#include "nodes/fiber/fiber.h"

#include <sys/mman.h>

#include <boost/context/fiber.hpp>
#include <exception>

#include "nodes/base/assert.h"
#include "nodes/base/number_map.h"
#include "nodes/fiber/leak_roots.h"
#include "nodes/fiber/shares.h"
#include "nodes/fiber/stack_bottom.h"

#if defined(__SANITIZE_ADDRESS__)
#define PLUMB_ASAN 1
#elif defined(__has_feature)
#if __has_feature(address_sanitizer)
#define PLUMB_ASAN 1
#endif
#endif
#ifdef PLUMB_ASAN
#include <sanitizer/asan_interface.h>
#include <sanitizer/common_interface_defs.h>
#endif

#if defined(__SANITIZE_THREAD__)
#define PLUMB_TSAN 1
#elif defined(__has_feature)
#if __has_feature(thread_sanitizer)
#define PLUMB_TSAN 1
#endif
#endif
#ifdef PLUMB_TSAN
#include <sanitizer/tsan_interface.h>
#endif

namespace plumbline {
namespace fiber {
namespace {

namespace context = boost::context;

#ifdef __x86_64__
constexpr std::size_t kPageBytes = 4096;
#else
constexpr std::size_t kPageBytes = 64 << 10;  // a multiple of each size that arm64 may use
#endif
// Further stacks are unmapped, so that the memory of a burst does not stay with the process.
constexpr std::size_t kFreeStacksMax = 2048;
// Tasks that last as long as their node may have one name, and must not wait for each other.
constexpr std::size_t kAssuredForName = 64;
constexpr std::size_t kAssuredForEntered = 2;

// Thrown at the point where an ended fiber waits. Not a std::exception, and nothing under nodes/
// catches everything.
struct Unwind {};

// Hands a pooled stack to Boost.Context, whose allocator concept has Boost's names.
struct PooledAllocator {
  StackPool* pool;

  context::stack_context allocate() {
    const StackPool::Stack stack = pool->take();
    context::stack_context result;
    result.sp = stack.top;
    result.size = stack.size;
    return result;
  }
  void deallocate(context::stack_context& used) { pool->give_back({used.sp, used.size}); }
};

// What the address sanitizer must be told around a change of stacks; nothing in other builds.
struct StackSwitch {
#ifdef PLUMB_ASAN
  void* fake_stack = nullptr;
  void leave(const void* bottom, std::size_t size, bool for_good = false) {
    __sanitizer_start_switch_fiber(for_good ? nullptr : &fake_stack, bottom, size);
  }
  void arrive(const void** bottom, std::size_t* size) {
    __sanitizer_finish_switch_fiber(fake_stack, bottom, size);
  }
#else
  void leave(const void*, std::size_t, bool = false) {}
  void arrive(const void**, std::size_t*) {}
#endif
};

}  // namespace

struct Fiber {
  std::uint64_t id = 0;
  const char* name = "";
  Scheduler* scheduler = nullptr;
  UniqueFunction<void(Yield&)> body;
  context::fiber inside;   // the fiber's continuation while it waits
  context::fiber outside;  // whoever resumed it, while it runs
  StackPool::Stack stack;  // none before the body is called, and while the task rests
  Shares::Share* share_of_name = nullptr;
  Shares::Claim claim;
  std::uint64_t suspension = 0;  // counts waits, so that a late wake-up is told from a fresh one
  bool ready = false;            // also while it waits for a stack
  bool ending = false;
  bool finished = false;
  StackSwitch fiber_switch;
  StackSwitch pump_switch;
  const void* pump_bottom = nullptr;
  std::size_t pump_size = 0;
#ifdef PLUMB_TSAN
  std::unique_ptr<void, void (*)(void*)> sanitized{nullptr, __tsan_destroy_fiber};
#endif

  context::fiber run(context::fiber&& pump);
  void leave();
};

// One call of the body, on its own stack.
context::fiber Fiber::run(context::fiber&& pump) {
  fiber_switch.arrive(&pump_bottom, &pump_size);
  outside = std::move(pump);
  Yield yield = scheduler->yield_for(this);
  call_at_stack_bottom([&] {
    try {
      if (!ending) body(yield);
    } catch (const Unwind&) {
    }
  });
  finished = !yield.rests();
  if (finished) body = {};
  fiber_switch.leave(pump_bottom, pump_size, /*for_good=*/true);
  return std::move(outside);
}

void Fiber::leave() {
  fiber_switch.leave(pump_bottom, pump_size);
  outside = std::move(outside).resume();
  fiber_switch.arrive(&pump_bottom, &pump_size);
}

struct Scheduler::Table : NumberMap<std::unique_ptr<Fiber>> {};

Fiber* Scheduler::find(std::uint64_t fiber) const {
  const std::unique_ptr<Fiber>* const found = fibers_->find(fiber);
  return found == nullptr ? nullptr : found->get();
}

std::size_t Scheduler::fiber_count() const { return fibers_->size(); }

bool Waker::wake() const { return scheduler != nullptr && scheduler->wake(fiber, suspension); }

bool Waker::is_pending() const {
  if (scheduler == nullptr) return false;
  const Fiber* const found = scheduler->find(fiber);
  return found != nullptr && found->suspension == suspension;
}

Scheduler::Scheduler(StackPool& stacks, UniqueFunction<void()> on_ready)
    : stacks_(stacks),
      on_ready_(std::move(on_ready)),
      shares_(std::make_unique<Shares>()),
      fibers_(std::make_unique<Table>()) {}

Scheduler::~Scheduler() { end_all(); }

Yield Scheduler::yield_for(Fiber* fiber) { return Yield(this, fiber); }

TaskId Scheduler::spawn(const char* name, UniqueFunction<void(Yield&)> body) {
  if (ended_) return TaskId{};
  auto fiber = std::make_unique<Fiber>();
  fiber->id = next_++;
  fiber->name = name;
  fiber->scheduler = this;
  fiber->body = std::move(body);
  fiber->claim.share = fiber->share_of_name = &shares_->find_or_add(name, kAssuredForName);
  Fiber& started = *fiber;
  (*fibers_)[started.id] = std::move(fiber);
  make_ready(started);
  return TaskId(started.id);
}

void Scheduler::make_ready(Fiber& fiber) {
  if (fiber.ready) return;
  fiber.ready = true;
  ready_.push_back(fiber.id);
  if (ready_.size() == 1 && running_ == nullptr && on_ready_) on_ready_();
}

bool Scheduler::wake(std::uint64_t id, std::uint64_t suspension) {
  Fiber* const found = find(id);
  if (found == nullptr || found->suspension != suspension) return false;
  make_ready(*found);
  return true;
}

void Scheduler::run_ready() {
  PLUMB_ASSERT(running_ == nullptr);
  while (!ready_.empty() && !frozen_ && !ended_) {
    const std::uint64_t id = ready_.front();
    ready_.pop_front();
    Fiber* const found = find(id);
    if (found == nullptr) continue;
    Fiber& fiber = *found;
    if (!shares_->try_grant(fiber.claim)) {
      shares_->enqueue(fiber.claim, id);
      continue;
    }
    fiber.ready = false;
    resume(fiber);
    if (fiber.stack.top == nullptr) release_stack(fiber);
    if (fiber.finished) fibers_->take(id);
  }
}

void Scheduler::release_stack(Fiber& fiber) {
  shares_->release(fiber.claim);
  while (const auto id = ended_ ? std::nullopt : shares_->next_in_turn()) {
    Fiber& next = *find(*id);
    shares_->grant(next.claim);
    next.ready = false;
    make_ready(next);
  }
}

std::size_t Scheduler::stack_count() const { return shares_->held(); }

void Scheduler::limit_stacks(std::size_t stacks) { shares_->set_limit(stacks); }

void Scheduler::resume(Fiber& fiber) {
  Fiber* const before = running_;
  running_ = &fiber;
#ifdef PLUMB_TSAN
  // The thread sanitizer counts calls and returns per fiber, so one function makes both switches.
  void* const pump = __tsan_get_current_fiber();
  if (!fiber.sanitized) fiber.sanitized.reset(__tsan_create_fiber(0));
  __tsan_switch_to_fiber(fiber.sanitized.get(), 0);
#endif
  if (fiber.stack.top == nullptr) {
    ++fiber.suspension;  // ends a rest
    fiber.fiber_switch = {};
    fiber.stack = stacks_.take();
    context::stack_context stack;
    stack.sp = fiber.stack.top;
    stack.size = fiber.stack.size;
    // The continuation's record lies at the top of the fiber's own stack, as Boost.Context places
    // it.
    fiber.inside =
        context::fiber(std::allocator_arg, context::preallocated(stack.sp, stack.size, stack),
                       PooledAllocator{&stacks_},
                       [&fiber](context::fiber&& pump) { return fiber.run(std::move(pump)); });
  }
  const char* bottom = static_cast<const char*>(fiber.stack.top) - fiber.stack.size;
  fiber.pump_switch.leave(bottom, fiber.stack.size);
  fiber.inside = std::move(fiber.inside).resume();
  fiber.pump_switch.arrive(nullptr, nullptr);
#ifdef PLUMB_TSAN
  __tsan_switch_to_fiber(pump, 0);
  if (!fiber.inside) fiber.sanitized.reset();
#endif
  if (!fiber.inside) fiber.stack = {};  // the body has returned
  running_ = before;
}

void Scheduler::unwind(Fiber& fiber) {
  fiber.ending = true;
  if (fiber.stack.top != nullptr) resume(fiber);
  release_stack(fiber);
}

void Scheduler::cancel(TaskId task) {
  PLUMB_ASSERT(running_ == nullptr || running_ != find(task.value), "a task cannot cancel itself");
  if (const std::unique_ptr<Fiber> fiber = fibers_->take(task.value)) unwind(*fiber);
}

void Scheduler::end_all() {
  PLUMB_ASSERT(running_ == nullptr);
  ended_ = true;
  for (const std::uint64_t id : fibers_->numbers()) cancel(TaskId(id));
  ready_.clear();
}

const char* Scheduler::running_name() const { return running_ == nullptr ? "" : running_->name; }

StackPool::StackPool(std::size_t stack_bytes)
    : stack_bytes_((stack_bytes + kPageBytes - 1) / kPageBytes * kPageBytes) {}

StackPool::~StackPool() {
  for (const Stack& stack : free_) unmap(stack);
}

void StackPool::unmap(Stack stack) {
  char* bottom = static_cast<char*>(stack.top) - stack.size;
  remove_leak_root(bottom - kPageBytes, stack.size + 2 * kPageBytes);
  ::munmap(bottom - kPageBytes, stack.size + 2 * kPageBytes);
}

StackPool::Stack StackPool::take() {
  if (!free_.empty()) {
    const Stack stack = free_.back();
    free_.pop_back();
    return stack;
  }
  const std::size_t whole = stack_bytes_ + 2 * kPageBytes;
  void* memory = ::mmap(nullptr, whole, PROT_READ | PROT_WRITE,
                        MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  PLUMB_ASSERT(memory != MAP_FAILED, "no memory for a fiber's stack");
  add_leak_root(memory, whole);
  char* base = static_cast<char*>(memory);
  PLUMB_ASSERT(::mprotect(base, kPageBytes, PROT_NONE) == 0);
  PLUMB_ASSERT(::mprotect(base + kPageBytes + stack_bytes_, kPageBytes, PROT_NONE) == 0);
  return {base + kPageBytes + stack_bytes_, stack_bytes_};
}

void StackPool::give_back(Stack stack) {
#ifdef PLUMB_ASAN
  __asan_unpoison_memory_region(static_cast<char*>(stack.top) - stack.size, stack.size);
#endif
  if (free_.size() == kFreeStacksMax) return unmap(stack);
  free_.push_back(stack);
}

}  // namespace fiber

Yield& Yield::never() {
  static Yield none(nullptr, nullptr);
  return none;
}

fiber::Scheduler& Yield::scheduler() const {
  PLUMB_ASSERT(scheduler_ != nullptr);
  return *scheduler_;
}

fiber::Waker Yield::waker() const {
  PLUMB_ASSERT(can_suspend());
  return {scheduler_, fiber_->id, fiber_->suspension};
}

fiber::Waker Yield::rest() {
  rests_ = true;
  return waker();
}

bool Yield::enter(std::string_view share) {
  if (fiber_->claim.share->name == share) return true;
  scheduler_->release_stack(*fiber_);
  fiber_->claim.share = &scheduler_->shares_->find_or_add(share, fiber::kAssuredForEntered);
  if (scheduler_->shares_->try_grant(fiber_->claim)) return true;
  rest().wake();
  return false;
}

void Yield::leave_share() {
  scheduler_->release_stack(*fiber_);
  fiber_->claim.share = fiber_->share_of_name;
  scheduler_->shares_->grant(fiber_->claim);
}

const std::size_t& Yield::rivals() const { return fiber_->claim.share->waiters; }

void Yield::suspend() {
  PLUMB_ASSERT(!rests_, "suspended after rest()");
  PLUMB_ASSERT(can_suspend(), "suspended with Yield::never()");
  PLUMB_ASSERT(scheduler_->running_ == fiber_, "suspended with another fiber's Yield");
  PLUMB_ASSERT(std::uncaught_exceptions() == 0, "suspended while unwinding");
  PLUMB_ASSERT(std::current_exception() == nullptr, "suspended in a catch block");
  if (!fiber_->ending) fiber_->leave();
  ++fiber_->suspension;
  if (fiber_->ending) throw fiber::Unwind{};
}

}  // namespace plumbline
