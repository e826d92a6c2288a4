#include "nodes/controller/cache_client/stream_reader.h"

#include <utility>

#include "nodes/base/parse_number.h"
#include "nodes/controller/cache_client/namespace_json.h"

namespace plumbline::client {
namespace {

// Of one key with its value, as JSON with escapes.
constexpr std::size_t kEventBytesMax = 8u << 20;

}  // namespace

StreamReader::StreamReader(cache::Cache& cache) : cache_(cache), events_(kEventBytesMax) {
  cache_.interrupt();
}

bool StreamReader::take(const http1::ServerEvent& event) {
  // A loaded cache accepts a reset too. The member cannot continue from the cache's revision, so to
  // ask for it again would never succeed.
  if (event.name == "reset") cache_.begin_state();
  if (event.name != "kv") return true;
  std::optional<cache::Change> change = change_from_json(event.data);
  if (!change || !change->revision) return false;
  cache_.receive(*std::move(change));
  return true;
}

std::optional<std::vector<cache::Update>> StreamReader::next() {
  while (!failed_) {
    const std::optional<http1::ServerEvent> event = events_.next();
    if (!event) break;
    // An empty id takes back the last one, and completes nothing.
    const std::string id = event->id.value_or("");
    const auto revision = parse_number<std::uint64_t>(id);
    failed_ = (!id.empty() && !revision) || !take(*event);
    if (failed_ || !revision) continue;
    synced_ = synced_ || event->name == "synced";
    return cache_.complete(Revision(*revision));
  }
  return std::nullopt;
}

}  // namespace plumbline::client
