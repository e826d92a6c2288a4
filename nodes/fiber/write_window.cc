#include "nodes/fiber/write_window.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <utility>

#include "nodes/base/marks.h"
#include "nodes/base/why.h"
#include "nodes/fiber/turns.h"

namespace plumbline {
namespace {

const trace::Probe kWriteWaited{"overload.write_waited", trace::Probe::Need::kOptional};
const trace::Probe kWriteShed{"overload.write_shed", trace::Probe::Need::kOptional};
const trace::Probe kWriteDropped{"overload.write_dropped", trace::Probe::Need::kOptional};

// The smallest window has 1,024 short writes, or 16 long ones.
constexpr std::size_t kWindowBytesMin = 512 << 10;
constexpr std::size_t kWeightMin = kWindowBytesMin / 1024;
constexpr std::size_t kWeightMax = kWindowBytesMin / 16;
// Well below the timeouts of clients and of elections.
constexpr Duration kQuickWrite = milliseconds(100);
constexpr Duration kWidenEvery = seconds(1);
// Half of the time that our clients give their first attempt.
constexpr Duration kShedAfter = milliseconds(250);
constexpr Duration kShedFor = seconds(10);

}  // namespace

class WriteWindow::Window : public std::enable_shared_from_this<Window> {
 public:
  struct Write {
    ~Write() {
      if (began) window->finish(*this);
    }

    std::shared_ptr<Window> window;
    std::size_t weight = 0;
    std::unique_ptr<fiber::Turns::Turn> turn;
    Instant asked;
    std::optional<Instant> began;
    bool is_shed = false;
  };

  explicit Window(World& own) : world(own) {}

  std::shared_ptr<Write> ask(const Cancellation& cancellation, std::size_t bytes) {
    auto write = std::make_shared<Write>();
    write->window = shared_from_this();
    write->weight = marks::unusual("overload.heavy_write")
                        ? kWindowBytesMin
                        : std::clamp(bytes, kWeightMin, kWeightMax);
    write->turn = turns_.ask(cancellation, write->weight);
    if (write->turn->is_waiting()) {
      write->asked = clock_.now();
      shed_old_writes();
      waiting_.push_back(write);
      widen_if_stuck();
      world.trace.reached(kWriteWaited);
    }
    return write;
  }

  Pass begin(std::shared_ptr<Write> write) {
    if (!write->turn->is_granted()) {
      world.trace.reached(write->is_shed ? kWriteShed : kWriteDropped);
      if (!write->is_shed && clock_.now() - write->asked >= kShedAfter)
        sheds_until_ = clock_.now() + kShedFor;
      return nullptr;
    }
    write->began = world.clock.now();
    return write;
  }

  World& world;

 private:
  void shed_old_writes() {
    const Instant now = clock_.now();
    for (; !waiting_.empty(); waiting_.pop_front()) {
      const std::shared_ptr<Write> oldest = waiting_.front().lock();
      if (oldest == nullptr || !oldest->turn->is_waiting()) continue;
      if (now >= sheds_until_.value_or(now) || now - oldest->asked < kShedAfter) return;
      oldest->is_shed = true;
      oldest->turn->drop();
    }
  }

  void finish(const Write& write) {
    has_finished_one_ = true;
    const std::size_t bytes = turns_.capacity();
    if (bytes == kWindowBytesMin && !turns_.has_waiters()) return;
    if (clock_.now() - *write.began >= kQuickWrite) {
      turns_.set_capacity(std::max(kWindowBytesMin, bytes - write.weight / 2));
    } else if (turns_.has_waiters()) {
      turns_.set_capacity(bytes + write.weight / 4);
    }
  }

  // Writes that wait for unreachable nodes must not keep out those of other keys.
  void widen_if_stuck() {
    if (std::exchange(has_timer_, true)) return;
    has_finished_one_ = false;
    world.tasks.call_at(clock_.now() + kWidenEvery, [self = shared_from_this()] {
      self->has_timer_ = false;
      self->shed_old_writes();
      if (!self->turns_.has_waiters()) return;
      if (!self->has_finished_one_)
        self->turns_.set_capacity(self->turns_.capacity() + kWindowBytesMin);
      self->widen_if_stuck();
    });
  }

  const Clock& clock_ = world.clock;  // a pass may outlive the copy of a world
  fiber::Turns turns_{kWindowBytesMin};
  std::deque<std::weak_ptr<Write>> waiting_;  // in the order of asking; some wait no longer
  std::optional<Instant> sheds_until_;
  bool has_timer_ = false;
  bool has_finished_one_ = false;
};

const char* shed_write() {
  return because(why::kHindered,
                 "the node is overloaded, and has changed nothing; repeat the request in a second");
}

WriteWindow::WriteWindow(World& world) : window_(std::make_shared<Window>(world)) {}

void WriteWindow::note_refusal(Pass pass) {
  if (pass == nullptr) return;
  World& world = static_cast<Window::Write*>(pass.get())->window->world;
  world.tasks.call_at(world.clock.now() + kQuickWrite, [pass = std::move(pass)] {});
}

WriteWindow::Pass WriteWindow::enter(Yield& yield, std::size_t bytes, Instant deadline) {
  auto write = window_->ask(yield.cancellation(), bytes);
  write->turn->decided.wait_until(yield, window_->world.tasks, deadline);
  return window_->begin(std::move(write));
}

void WriteWindow::enter(const Cancellation& cancellation, std::size_t bytes,
                        UniqueFunction<void(Pass)> then) {
  auto write = window_->ask(cancellation, bytes);
  if (!write->turn->is_waiting()) return then(window_->begin(std::move(write)));
  window_->world.tasks.spawn("waiting write",
                             [this, write, then = std::move(then)](Yield& yield) mutable {
                               if (write->turn->is_waiting())
                                 return write->turn->decided.rest(yield);
                               then(window_->begin(std::move(write)));
                             });
}

}  // namespace plumbline
