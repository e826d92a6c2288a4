#include "nodes/fiber/accept.h"

#include <optional>
#include <utility>

#include "nodes/fiber/lendable_stream.h"
#include "nodes/world/memory_budget.h"
#include "nodes/world/stream_origin.h"
#include "nodes/world/time_limit.h"

namespace plumbline {
namespace {

const trace::Probe kOverLimit{"clients.connection_over_limit", trace::Probe::Need::kOptional};

constexpr std::uint64_t kAcceptedAtOnce = 16;

struct Arrival {
  void read_first_bytes(Yield& yield, World& world, const Reception& reception) {
    while (received.size() < reception.first_bytes) {
      if (!limit && (!reception.waits_from_first_byte || !received.empty()))
        limit.emplace(world.tasks, world.clock.now() + reception.wait, *stream);
      Bytes chunk(reception.first_bytes - received.size(), '\0');
      const Result<std::size_t> size = stream->read_or_rest(yield, chunk);
      if (yield.rests() || !size || *size == 0) return;
      received.append(chunk, 0, *size);
    }
    limit.reset();
    if (place) place->set_busy();
    reception.serve(std::move(stream), std::move(received), std::move(place));
  }

  std::unique_ptr<Stream> stream;
  std::unique_ptr<ClientPlace> place;
  Bytes received;
  std::optional<TimeLimit> limit;
};

}  // namespace

void accept_clients(Yield& yield, World& world, Listener& listener, Clients& clients,
                    const Reception& reception) {
  yield.scheduler().limit_stacks(memory_of(world)->stacks_max());
  for (std::uint64_t accepted = 1;; ++accepted) {
    // The node has other work while many clients connect.
    if (accepted % kAcceptedAtOnce == 0) world.tasks.sleep_until(yield, world.clock.now());
    Result<std::unique_ptr<Stream>> stream = listener.accept(yield);
    if (!stream) {
      return world.tasks.halt("cannot accept a connection of a client: " +
                              stream.error().message());
    }
    auto arrival = std::make_unique<Arrival>();
    arrival->stream = LendableStream::wrap(world, std::move(*stream));
    Stream& client = *arrival->stream;
    // Clients must not keep a follower from forwarding to this node.
    if (origin_of(client) != StreamOrigin::kNode) {
      arrival->place = clients.admit(world.clock.now(), [&client] { client.reset(); });
      if (!arrival->place || arrival->place->refusal()) world.trace.reached(kOverLimit);
      if (!arrival->place) continue;
      arrival->place->set_idle(world.clock.now());
    }
    world.tasks.spawn("protocol", [&world, &reception, arrival = std::move(arrival)](Yield& own) {
      arrival->read_first_bytes(own, world, reception);
    });
  }
}

}  // namespace plumbline
