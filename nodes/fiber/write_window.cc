#include "nodes/fiber/write_window.h"

#include <algorithm>
#include <cstdint>
#include <map>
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

constexpr std::size_t kWindowBytesMin = 512 << 10;
constexpr std::size_t kWindowBytesUsual = 4 << 20;
// By default, a leader refuses commands while 8 MiB or 4,096 of them are not committed.
constexpr std::size_t kWindowBytesMax = 7 << 20;
constexpr std::size_t kShortWritesMax = 3072;
constexpr std::size_t kShortWritesMin = 1024;
constexpr std::size_t kLongWritesMin = 4;
// A write is wasted if its client leaves, and otherwise useful. One wasted write offsets this many
// useful ones. Fewer are tolerated during an overload, when each takes the place of another.
constexpr std::size_t kUsefulPerWasted = 4;
constexpr std::size_t kUsefulPerWastedInOverload = 16;
// An overload begins when so many clients, less those offset, have left the head of the queue.
constexpr std::size_t kDeparturesOfOverload = 64;
constexpr std::size_t kWaitingInOverload = 256;
// It ends when no write has had to wait for so long. Clients that time out return in waves.
constexpr Duration kCalmAfter = seconds(5);
constexpr Duration kPauseAfterRefusal = milliseconds(100);
constexpr Duration kWidenEvery = seconds(1);

}  // namespace

class WriteWindow::Window : public std::enable_shared_from_this<Window> {
 public:
  struct Write {
    ~Write() {
      window->waiting_.erase(number);
      if (has_begun) window->finish(*this);
    }

    std::shared_ptr<Window> window;
    Cancellation cancellation;
    Instant deadline;
    std::size_t weight = 0;
    std::unique_ptr<fiber::Turns::Turn> turn;
    std::uint64_t number = 0;  // in waiting_
    bool has_begun = false;
    bool is_refused = false;  // by the queue, or by the log after it has begun
  };

  explicit Window(World& own) : world(own) {}

  std::shared_ptr<Write> ask(const Cancellation& cancellation, std::size_t bytes,
                             Instant deadline) {
    auto write = std::make_shared<Write>();
    write->window = shared_from_this();
    write->cancellation = cancellation;
    write->deadline = deadline;
    write->weight = marks::unusual("overload.heavy_write") ? turns_.capacity() : weight_of(bytes);
    write->turn = turns_.ask(cancellation, write->weight);
    if (write->turn->is_waiting()) {
      if (clock_.now() >= std::exchange(calm_at_, clock_.now() + kCalmAfter))
        useful_in_overload_.reset();
      write->number = ++last_number_;
      waiting_.emplace_hint(waiting_.end(), write->number, write.get());
      refuse_excess();
      widen_if_stuck();
      world.trace.reached(kWriteWaited);
    }
    return write;
  }

  Pass begin(std::shared_ptr<Write> write) {
    const bool was_at_head = is_at_head(write->number);
    waiting_.erase(write->number);
    write->has_begun = write->turn->is_granted();
    if (write->has_begun) return write;
    world.trace.reached(write->is_refused ? kWriteShed : kWriteDropped);
    // A client that leaves long before older ones shows only that it is less patient.
    if (was_at_head) count_departure();
    return nullptr;
  }

  World& world;

 private:
  std::size_t weight_of(std::size_t bytes) const {
    const std::size_t window = turns_.capacity();
    return std::clamp(bytes, std::max(kWindowBytesMin / kShortWritesMin, window / kShortWritesMax),
                      window / kLongWritesMin);
  }

  // The head is the oldest quarter, because departures are not noticed in their exact order.
  bool is_at_head(std::uint64_t number) const {
    if (!waiting_.contains(number)) return false;
    const std::uint64_t first = waiting_.begin()->first;
    return number - first <= (last_number_ - first) / 4;
  }

  static std::size_t least_bound() {
    return marks::limit("overload.short_queue", kWaitingInOverload, 1);
  }

  void count_departure() {
    if (waiting_.size() < least_bound()) return;  // no bound would have helped
    departures_ += kUsefulPerWasted;
    const std::size_t enough = marks::limit("overload.early_overload", kDeparturesOfOverload, 1);
    if (departures_ < enough * kUsefulPerWasted) return;
    departures_ = 0;
    useful_in_overload_ = 0;
  }

  // The bound rises slowly, because the clients that remain may be more patient.
  void refuse_excess() {
    if (!useful_in_overload_) return;
    const std::size_t most = least_bound() + *useful_in_overload_ / kUsefulPerWastedInOverload;
    while (waiting_.size() > most) {
      Write& oldest = *waiting_.extract(waiting_.begin()).mapped();
      oldest.is_refused = oldest.turn->is_waiting();
      if (oldest.is_refused) oldest.turn->drop();
    }
  }

  // How long a write has taken does not matter: a slow disk or a long link needs a wide window.
  void finish(const Write& write) {
    has_finished_one_ = true;
    const std::size_t bytes = turns_.capacity();
    if (write.is_refused || write.cancellation.is_cancelled() || clock_.now() >= write.deadline)
      return turns_.set_capacity(bytes - std::min(write.weight, bytes - kWindowBytesMin));
    if (departures_ > 0) --departures_;
    if (useful_in_overload_ && clock_.now() >= calm_at_) useful_in_overload_.reset();
    if (useful_in_overload_) ++*useful_in_overload_;
    if (bytes >= (waiting_.empty() ? kWindowBytesUsual : kWindowBytesMax)) return;
    turns_.set_capacity(bytes + write.weight / (useful_in_overload_ ? kUsefulPerWastedInOverload
                                                                    : kUsefulPerWasted));
  }

  // Writes that wait for unreachable nodes must not keep out those of other keys.
  void widen_if_stuck() {
    if (std::exchange(has_timer_, true)) return;
    has_finished_one_ = false;
    world.tasks.call_at(clock_.now() + kWidenEvery, [self = shared_from_this()] {
      self->has_timer_ = false;
      if (!self->turns_.has_waiters()) return;
      if (!self->has_finished_one_)
        self->turns_.set_capacity(self->turns_.capacity() + kWindowBytesMin);
      self->widen_if_stuck();
    });
  }

  const Clock& clock_ = world.clock;  // a pass may outlive the copy of a world
  fiber::Turns turns_{kWindowBytesUsual};
  std::map<std::uint64_t, Write*> waiting_;  // in the order of asking, until begin()
  std::uint64_t last_number_ = 0;
  Instant calm_at_;
  std::size_t departures_ = 0;                     // each counts kUsefulPerWasted
  std::optional<std::size_t> useful_in_overload_;  // none: there is no overload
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
  auto& write = *static_cast<Window::Write*>(pass.get());
  write.is_refused = true;
  World& world = write.window->world;
  world.tasks.call_at(world.clock.now() + kPauseAfterRefusal, [pass = std::move(pass)] {});
}

WriteWindow::Pass WriteWindow::enter(Yield& yield, std::size_t bytes, Instant deadline) {
  auto write = window_->ask(yield.cancellation(), bytes, deadline);
  write->turn->decided.wait_until(yield, window_->world.tasks, deadline);
  return window_->begin(std::move(write));
}

void WriteWindow::enter(const Cancellation& cancellation, std::size_t bytes,
                        UniqueFunction<void(Pass)> then) {
  auto write = window_->ask(cancellation, bytes, Instant::never());
  if (!write->turn->is_waiting()) return then(window_->begin(std::move(write)));
  window_->world.tasks.spawn("waiting write",
                             [this, write, then = std::move(then)](Yield& yield) mutable {
                               if (write->turn->is_waiting())
                                 return write->turn->decided.rest(yield);
                               then(window_->begin(std::move(write)));
                             });
}

}  // namespace plumbline
