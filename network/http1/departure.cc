#include "network/http1/departure.h"

#include <array>
#include <utility>

namespace plumbline::http1 {
namespace {

// Of later requests. Beyond this, the server notices a departure only when it writes.
constexpr std::size_t kAheadBytesMax = 16u << 10;

bool wait_for_end(Yield& yield, const ServedRequest& request) {
  std::array<char, 1024> chunk;
  for (std::size_t ahead = 0; ahead < kAheadBytesMax;) {
    const Result<std::size_t> size = request.stream.read(yield, chunk);
    if (!size || *size == 0) return true;
    request.reader.receive({chunk.data(), *size});
    ahead += *size;
  }
  return false;
}

}  // namespace

Departure::Departure(Tasks& tasks, const Request& request, UniqueFunction<void()> left)
    : tasks_(tasks),
      reading_(
          tasks.spawn("http1 departure", [&request, left = std::move(left)](Yield& yield) mutable {
            if (wait_for_end(yield, static_cast<const ServedRequest&>(request))) left();
          })) {}

}  // namespace plumbline::http1
