#include "network/http1/departure.h"

#include <array>
#include <utility>

#include "nodes/fiber/fiber.h"

namespace plumbline::http1 {
namespace {

// Of later requests. Beyond this, the server notices a departure only when it writes.
constexpr std::size_t kAheadBytesMax = 16u << 10;

bool has_left(Yield& yield, const ServedRequest& request, std::size_t& ahead) {
  std::array<char, 1024> chunk;
  while (ahead < kAheadBytesMax) {
    const Result<std::size_t> size = request.stream.read_or_rest(yield, chunk);
    if (yield.rests()) break;
    if (!size || *size == 0) return true;
    request.reader.receive({chunk.data(), *size});
    ahead += *size;
  }
  return false;
}

}  // namespace

Departure::Departure(Tasks& tasks, const Request& request, UniqueFunction<void()> left)
    : tasks_(tasks),
      reading_(tasks.spawn("http1 departure", [&request, left = std::move(left),
                                               ahead = std::size_t{0}](Yield& yield) mutable {
        if (has_left(yield, static_cast<const ServedRequest&>(request), ahead)) left();
      })) {
  static_cast<const ServedRequest&>(request).stop_reading();
}

}  // namespace plumbline::http1
