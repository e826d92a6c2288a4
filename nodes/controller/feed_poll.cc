// The long polls of a Feed.

#include <memory>
#include <utility>
#include <variant>

#include "network/http1/departure.h"
#include "nodes/base/marks.h"
#include "nodes/controller/feed.h"

namespace plumbline::controller {

class Feed::Poll {
 public:
  Poll(Feed& feed, Access access, Revision since, Duration most)
      : feed_(feed),
        access_(std::move(access)),
        since_(since),
        end_(feed.world_.clock.now() + most),
        alarm_(feed.world_.tasks) {}

  std::optional<Refusal> step(Yield& yield, const KeyRange& keys, const http1::Request* served) {
    if (!std::exchange(has_begun_, true)) begin(yield, keys, served);
    if (!id_) return refusal_;
    Listener& listener = feed_.listeners_.at(id_);
    if (!refusal_) refusal_ = listener.ended ? listener.ended : feed_.store_.guard().check(access_);
    if (!refusal_ && !is_over_ && !has_news() && feed_.world_.clock.now() < end_) {
      listener.woken.rest(yield);
      alarm_.rest_until(yield, end_);
    } else {
      departure_.reset();
      feed_.close(std::exchange(id_, {}));
    }
    return refusal_;
  }

 private:
  void begin(Yield& yield, const KeyRange& keys, const http1::Request* served) {
    refusal_ = feed_.check_room();
    if (refusal_) return;
    // The listener comes first. Otherwise a change just after the read would wake no poll.
    id_ = feed_.listen(access_.space, keys);
    refusal_ = feed_.store_.read(yield, access_, [&](const namespaces::Tables& tables) {
      is_over_ = tables.has_changed(access_.space, keys, since_);
    });
    marks::may_stall(yield, "controller.poll_has_looked");
    if (served == nullptr || refusal_ || is_over_) return;
    // A poll whose client has left must not keep one of the places for streams.
    departure_.emplace(feed_.world_.tasks, *served, [this] {
      is_over_ = true;
      feed_.listeners_.at(id_).woken.set();
    });
  }

  bool has_news() {
    for (;;) {
      const watch::Watches::Next next = feed_.watches_.next(id_);
      const auto* const response = std::get_if<watch::Response>(&next);
      if (response == nullptr) return std::holds_alternative<watch::Reading>(next);
      if (!response->events.empty() && response->events.back().revision > since_) return true;
    }
  }

  Feed& feed_;
  const Access access_;
  const Revision since_;
  const Instant end_;
  fiber::Alarm alarm_;
  bool has_begun_ = false;
  watch::StreamId id_;  // while it listens
  bool is_over_ = false;
  std::optional<Refusal> refusal_;
  std::optional<http1::Departure> departure_;
};

Feed::Steps Feed::wait_in_steps(const Access& access, const KeyRange& keys, Revision since,
                                Duration most, const http1::Request* served) {
  return [poll = std::make_shared<Poll>(*this, access, since, most), keys, served](Yield& yield) {
    return poll->step(yield, keys, served);
  };
}

}  // namespace plumbline::controller
