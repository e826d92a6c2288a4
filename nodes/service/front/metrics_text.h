#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "nodes/base/time.h"

namespace plumbline::service {

// Counts durations in buckets whose bounds double from 125 us to 8.192 s, and so include etcd's.
struct Histogram {
  static constexpr Duration kFirstBound = microseconds(125);
  static constexpr std::size_t kBounds = 17;

  void add(Duration time);

  std::array<std::uint64_t, kBounds> buckets = {};  // each without the ones before it
  std::uint64_t count = 0;
  Duration sum;
};

// Returns `name="value"`, with the escapes that the value needs.
std::string label(std::string_view name, std::string_view value);

// Writes the text format of Prometheus. Labels are given as `a="1",b="2"`.
class MetricsText {
 public:
  // Each begins a metric, whose samples follow by add().
  MetricsText& counter(std::string_view name, std::string_view help);
  MetricsText& gauge(std::string_view name, std::string_view help);
  MetricsText& histogram(std::string_view name, std::string_view help);

  void add(std::uint64_t value, std::string_view labels = {});
  void add(Duration time, std::string_view labels = {});  // in seconds
  void add(const Histogram& times, std::string_view labels = {});

  const std::string& text() const { return text_; }

 private:
  MetricsText& begin(std::string_view name, std::string_view help, std::string_view type);
  void add_sample(std::string_view suffix, std::string_view labels, std::string_view value);

  std::string name_;
  std::string text_;
};

}  // namespace plumbline::service
