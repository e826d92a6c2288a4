#include "reports/campaign/traffic.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "reports/text.h"

namespace plumbline::reports {

void Traffic::add(const Json& line) {
  const Json& requests = member(line, "requests");
  const std::uint64_t due = count_in(requests, "due");
  const std::uint64_t sent = count_in(requests, "sent");
  // In kafka, a poll and its commit count as one operation.
  operations_ += requests.is_object() ? sent + count_in(requests, "final") : count_in(line, "ops");
  if (sent < due * 2 / 3) {
    ++seeds_below_rate_;
    due_ += due;
    sent_ += sent;
  }
  for (const auto& [way, count] : member(line, "messages").items()) {
    if (count.is_number_unsigned()) messages_[way] += count.get<std::uint64_t>();
  }
  for (const auto& [name, times] : member(line, "latencies_us").items()) {
    for (const Json& time : times) {
      if (time.is_number_unsigned()) latencies_us_[name].push_back(time.get<std::uint64_t>());
    }
  }
}

Json Traffic::json() const {
  Json json = Json::object();
  const auto operations = static_cast<double>(std::max<std::uint64_t>(1, operations_));
  for (const auto& [way, count] : messages_)
    json["messages_per_operation"][way] = static_cast<double>(count) / operations;
  for (const auto& [name, times] : latencies_us_) {
    std::vector<std::uint64_t> sorted = times;
    std::ranges::sort(sorted);
    const auto at = [&](std::size_t percent) {
      return sorted[(sorted.size() * percent - 1) / 100];
    };
    json["latencies_us"][name] = {{"median", at(50)}, {"p99", at(99)}, {"max", at(100)}};
  }
  if (seeds_below_rate_ > 0)
    json["below_rate"] = {{"seeds", seeds_below_rate_}, {"due", due_}, {"sent", sent_}};
  return json;
}

std::string Traffic::text() const {
  const Json sums = json();
  std::vector<std::string> ways;
  for (const auto& [way, count] : member(sums, "messages_per_operation").items())
    ways.push_back(fmt::format("{:.1f} {}", count.get<double>(), plain(way)));
  std::string text = fmt::format("messages for each operation: {}\n", fmt::join(ways, ", "));
  for (const auto& one : member(sums, "latencies_us").items()) {
    const auto ms = [&](const char* name) { return one.value()[name].get<double>() / 1'000; };
    text += fmt::format("{} latency: median {:.1f} ms, p99 {:.1f} ms, max {:.1f} ms\n",
                        plain(one.key()), ms("median"), ms("p99"), ms("max"));
  }
  if (seeds_below_rate_ == 0) return text;
  return text + fmt::format(
                    "caution: {} sent only {} of the {} requests that --rate asks for, because "
                    "all clients were waiting; raise --clients\n",
                    counted(seeds_below_rate_, "seed"), with_commas(sent_), with_commas(due_));
}

}  // namespace plumbline::reports
