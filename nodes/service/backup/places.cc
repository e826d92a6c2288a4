#include "nodes/service/backup/places.h"

#include <algorithm>
#include <utility>

#include "network/http1/departure.h"
#include "nodes/fiber/fiber.h"
#include "nodes/world/client_wait.h"

namespace plumbline::backup {
namespace {

constexpr Duration kUsualPauseMax = seconds(2);

}  // namespace

http1::WriteBody Place::watch(http1::WriteBody write) {
  return [this, write = std::move(write)](BytesView bytes) mutable {
    // A slow client shows its progress after each piece.
    constexpr std::size_t kPieceBytes = 64u << 10;
    for (std::size_t at = 0; at < bytes.size(); at += kPieceBytes) {
      if (!send([&] { return write(bytes.substr(at, kPieceBytes)); })) return false;
    }
    return true;
  };
}

std::shared_ptr<Place> Places::take(Yield& yield, std::function<void()> end) {
  for (;; world_.tasks.sleep_until(yield, world_.clock.now() + kCheckStallEvery)) {
    for (std::size_t number = 0; number < kCount; ++number) {
      if (!places_[number].expired()) continue;
      auto place = std::make_shared<Place>(Place{world_.clock, number, std::move(end)});
      if (readers_ && place->end) place->kept = readers_->add(place->end);
      places_[number] = place;
      return place;
    }
    const auto idle_since = [](const auto& place) { return place.lock()->idle_since; };
    const std::shared_ptr<Place> longest = std::ranges::min(places_, {}, idle_since).lock();
    const Instant now = world_.clock.now();
    const Duration idle = now - std::min(now, longest->idle_since);
    if (idle < kUsualPauseMax || !longest->end || !yield.can_suspend()) return nullptr;
    if (idle >= kStallMax) longest->end();
  }
}

std::shared_ptr<Place> Places::take(Yield& yield, const http1::Request& request) {
  Stream& stream = static_cast<const http1::ServedRequest&>(request).stream;
  return take(yield, [&stream] { stream.reset(); });
}

}  // namespace plumbline::backup
