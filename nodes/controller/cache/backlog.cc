#include "nodes/controller/cache/backlog.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "nodes/base/assert.h"

namespace plumbline::cache {
namespace {

// Not sizeof: a run must be the same with every standard library.
constexpr std::size_t kUpdateBytes = 200;

std::size_t size_of(const std::optional<Value>& value) { return value ? value->text.size() : 0; }

}  // namespace

void Backlog::add(Update update) {
  append(std::move(update));
  // One update for each key may exceed the limit already. Doubling avoids a merge at each call.
  if (bytes_ > std::max(bytes_max_, 2 * bytes_after_merge_)) merge_by_key();
}

void Backlog::append(Update update) {
  if (update.value == update.previous) return;
  bytes_ += kUpdateBytes + update.key.size() + size_of(update.value) + size_of(update.previous);
  updates_.push_back(std::move(update));
}

std::vector<Update> Backlog::take() {
  bytes_ = 0;
  bytes_after_merge_ = 0;
  return std::exchange(updates_, {});
}

void Backlog::merge_by_key() {
  std::vector<Update> all = take();
  std::map<std::string, Update*> last;
  for (Update& update : all) {
    Update* const before = std::exchange(last[update.key], &update);
    // The subscriber misses the values in between, so `previous` must be the last one that it got.
    if (before != nullptr) update.previous = std::move(before->previous);
  }
  for (Update& update : all) {
    if (last[update.key] == &update) append(std::move(update));
  }
  PLUMB_ASSERT(updates_.size() <= last.size());
  bytes_after_merge_ = bytes_;
}

}  // namespace plumbline::cache
