#include "nodes/service/backup/slow_readers.h"

#include <algorithm>
#include <string>

namespace plumbline::backup {
namespace {

const trace::Probe kSlowReaderEnded{"backup.slow_reader_ended", trace::Probe::Need::kOptional};

constexpr Duration kCheckReadersEvery = milliseconds(100);
constexpr Duration kReportReadersEvery = seconds(60);

}  // namespace

std::shared_ptr<KeptReader> SlowReaders::add(std::function<void()> end) {
  auto reader = std::make_shared<KeptReader>();
  reader->end_ = std::move(end);
  reader->drops_ = store_.drops();
  readers_.push_back(reader);
  if (readers_.size() == 1)
    world_.tasks.spawn("slow readers", [this](Yield& yield) { run(yield); });
  return reader;
}

void SlowReaders::run(Yield& yield) {
  while (!readers_.empty()) {
    check(world_.disk.free_bytes(yield));
    world_.tasks.sleep_until(yield, world_.clock.now() + kCheckReadersEvery);
    forget_finished();
  }
}

void SlowReaders::forget_finished() {
  std::erase_if(readers_, [this](const std::shared_ptr<KeptReader>& reader) {
    if (reader.use_count() > 1) return false;
    const bool was_slow = reader->waited_ > kPatience;
    const bool was_outdated = store_.drops() != reader->drops_;
    if (store_.is_full() ? was_slow || was_outdated : was_slow && was_outdated) must_free_ = true;
    return true;
  });
  if (!must_free_ || !store_.free_again || std::exchange(is_freeing_, true)) return;
  world_.tasks.spawn("free after readers", [this](Yield& yield) {
    while (std::exchange(must_free_, false)) store_.free_again(yield);
    is_freeing_ = false;
  });
}

// Each check counts as its planned time: a pause of the node is not the client's fault.
void SlowReaders::check(std::uint64_t free) {
  bool lacks_memory = store_.lacks_memory && store_.lacks_memory();
  for (const std::shared_ptr<KeptReader>& reader : readers_) {
    if (reader.use_count() == 1 || !reader->end_) continue;
    if (free != UINT64_MAX) reader->most_free_ = std::max(reader->most_free_, free);
    if (!reader->is_waiting_) continue;
    reader->idle_ = reader->idle_ + kCheckReadersEvery;
    reader->waited_ = reader->waited_ + kCheckReadersEvery;
    if (reader->waited_ <= kPatience) continue;
    if (takes_needed_space(*reader, free)) {
      end(*reader, "disk space");
    } else if (std::exchange(lacks_memory, false)) {
      end(*reader, "memory");
    }
  }
}

bool SlowReaders::takes_needed_space(const KeptReader& reader, std::uint64_t free) const {
  if (free < reader.most_free_ / 2) return true;
  return store_.is_full() && (store_.drops() != reader.drops_ || reader.idle_ > kPatience);
}

void SlowReaders::end(KeptReader& reader, const char* needed) {
  world_.trace.reached(kSlowReaderEnded);
  if (store_.notice && world_.clock.now() >= silent_until_) {
    silent_until_ = world_.clock.now() + kReportReadersEvery;
    store_.notice({.text = std::string("ends a backup or a long response that is read slowly: its "
                                       "old data takes ") +
                           needed + " that writes need; read faster, or from a less busy node"});
  }
  std::exchange(reader.end_, {})();
}

}  // namespace plumbline::backup
