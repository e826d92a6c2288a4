#include "real/console/recent_past.h"

#include <algorithm>
#include <numeric>
#include <span>

namespace plumbline::console {
namespace {

constexpr std::uint64_t kEventAgeMsMax = std::uint64_t{1} << 40;

std::int64_t ms_since(Instant then, Instant now) { return (now - then).ns / milliseconds(1).ns; }

// Interpolates within a bucket, as Prometheus does.
std::uint64_t percentile_us(std::span<const std::uint64_t> buckets, std::uint64_t count,
                            int percent) {
  std::uint64_t rank = count * static_cast<std::uint64_t>(percent);  // in hundredths of a request
  std::uint64_t low = 0;
  auto high = static_cast<std::uint64_t>(service::Histogram::kFirstBound.ns / 1000);
  for (const std::uint64_t requests : buckets.first(service::Histogram::kBounds)) {
    if (rank < 100 * requests) return low + (high - low) * rank / (100 * requests);
    rank -= 100 * requests;
    low = std::exchange(high, 2 * high);
  }
  return low;
}

}  // namespace

void RecentPast::take(NodeId from, const wire::News& news, Instant now) {
  Sender& sender = senders_[from];
  if (sender.news.life() != news.life()) {
    sender = {};
  } else if (news.uptime_ms() < sender.news.uptime_ms()) {
    return;
  } else if (now - sender.heard < kSlot) {
    // After a longer silence, the requests of all that time would appear as one peak.
    count_requests(sender.news, news, now);
  }
  for (const wire::News::Event& event : news.events()) {
    if (event.number() <= sender.last_event) continue;
    sender.last_event = event.number();
    const auto age = static_cast<std::int64_t>(std::min(event.age_ms(), kEventAgeMsMax));
    events_.emplace(now - milliseconds(age), Event{from, event.is_warning(), event.text()});
    if (events_.size() > kEventsMax) events_.erase(events_.begin());
  }
  sender.news = news;
  sender.heard = now;
}

void RecentPast::count_requests(const wire::News& before, const wire::News& news, Instant now) {
  const Instant begin{now.ns - now.ns % kSlot.ns};
  if (slots_.empty() || slots_.back().begin != begin) slots_.push_back({begin});
  if (slots_.size() > kSlotsMax) slots_.pop_front();
  Slot& slot = slots_.back();
  // A node that starts again within its process counts from zero.
  const auto growth = [](std::uint64_t from, std::uint64_t to) { return to - std::min(from, to); };
  slot.errors += growth(before.errors(), news.errors());
  const int buckets =
      std::min({before.buckets_size(), news.buckets_size(), static_cast<int>(slot.buckets.size())});
  for (int i = 0; i < buckets; ++i)
    slot.buckets[static_cast<std::size_t>(i)] += growth(before.buckets(i), news.buckets(i));
}

void RecentPast::keep_only(const std::set<NodeId>& nodes) {
  std::erase_if(senders_, [&nodes](const auto& one) { return !nodes.contains(one.first); });
}

Bytes RecentPast::describe_nodes(Instant now) const {
  browse::List list;
  for (const auto& [node, sender] : senders_) {
    const wire::News& news = sender.news;
    browse::Object one;
    one.number("node", node.value)
        .text("version", news.version())
        .number("uptimeMs", news.uptime_ms())
        .number("memoryBytes", news.memory_bytes())
        .number("diskBytes", news.disk_bytes())
        .number("freeBytes", news.free_disk_bytes())
        .number("ageMs", ms_since(sender.heard, now));
    if (!news.client_address().empty()) one.text("address", news.client_address());
    if (news.lacks_inodes()) one.flag("lacksInodes", true);
    if (news.has_pairs()) one.number("pairs", news.pairs());
    if (news.has_certificate_seconds_left())
      one.number("certificateSeconds", news.certificate_seconds_left());
    list.add(one);
  }
  return list.finish();
}

Bytes RecentPast::describe_traffic(Instant now) const {
  browse::List list;
  for (const Slot& slot : slots_) {
    if (now < slot.begin + kSlot) break;  // it is not complete
    const auto count = std::accumulate(slot.buckets.begin(), slot.buckets.end(), std::uint64_t{0});
    browse::Object one;
    one.number("ageMs", ms_since(slot.begin + kSlot, now))
        .number("requests", count)
        .number("errors", slot.errors);
    if (count > 0) {
      one.number("p50Us", percentile_us(slot.buckets, count, 50))
          .number("p99Us", percentile_us(slot.buckets, count, 99));
    }
    list.add(one);
  }
  return list.finish();
}

Bytes RecentPast::describe_events(Instant now) const {
  browse::List list;
  for (const auto& [at, event] : events_) {
    list.add(browse::Object()
                 .number("ageMs", ms_since(at, now))
                 .number("node", event.node.value)
                 .flag("warning", event.is_warning)
                 .text("message", event.text));
  }
  return list.finish();
}

}  // namespace plumbline::console
