#include "nodes/service/front/metrics_text.h"

namespace plumbline::service {
namespace {

// Without needless zeros, because queries compare the bounds of buckets as text.
std::string as_seconds(Duration time) {
  const std::int64_t second = seconds(1).ns;
  std::string fraction = "." + std::to_string(second + time.ns % second).substr(1);
  fraction.erase(fraction.find_last_not_of('0') + 1);
  return std::to_string(time.ns / second) + (fraction == "." ? "" : fraction);
}

}  // namespace

std::string label(std::string_view name, std::string_view value) {
  std::string text = std::string(name) + "=\"";
  for (const char c : value) {
    if (c == '"' || c == '\\' || c == '\n') text += '\\';
    text += c == '\n' ? 'n' : c;
  }
  return text + '"';
}

void Histogram::add(Duration time) {
  ++count;
  sum = sum + time;
  Duration bound = kFirstBound;
  for (std::uint64_t& bucket : buckets) {
    if (time <= bound) {
      ++bucket;
      return;
    }
    bound = bound * 2;
  }
}

MetricsText& MetricsText::counter(std::string_view name, std::string_view help) {
  return begin(name, help, "counter");
}

MetricsText& MetricsText::gauge(std::string_view name, std::string_view help) {
  // Prometheus reserves this ending for counters, but some gauges of etcd have it.
  return begin(name, help, name.ends_with("_total") ? "untyped" : "gauge");
}

MetricsText& MetricsText::histogram(std::string_view name, std::string_view help) {
  return begin(name, help, "histogram");
}

MetricsText& MetricsText::begin(std::string_view name, std::string_view help,
                                std::string_view type) {
  name_ = name;
  text_.append("# HELP ").append(name).append(" ").append(help).append("\n");
  text_.append("# TYPE ").append(name).append(" ").append(type).append("\n");
  return *this;
}

void MetricsText::add(std::uint64_t value, std::string_view labels) {
  add_sample("", labels, std::to_string(value));
}

void MetricsText::add(Duration time, std::string_view labels) {
  add_sample("", labels, as_seconds(time));
}

void MetricsText::add(const Histogram& times, std::string_view labels) {
  const auto add_bucket = [&](const std::string& bound, std::uint64_t count) {
    add_sample("_bucket", std::string(labels) + (labels.empty() ? "le=\"" : ",le=\"") + bound + '"',
               std::to_string(count));
  };
  Duration bound = Histogram::kFirstBound;
  std::uint64_t up_to_bound = 0;
  for (const std::uint64_t bucket : times.buckets) {
    up_to_bound += bucket;
    add_bucket(as_seconds(bound), up_to_bound);
    bound = bound * 2;
  }
  add_bucket("+Inf", times.count);
  add_sample("_sum", labels, as_seconds(times.sum));
  add_sample("_count", labels, std::to_string(times.count));
}

void MetricsText::add_sample(std::string_view suffix, std::string_view labels,
                             std::string_view value) {
  text_.append(name_).append(suffix);
  if (!labels.empty()) text_.append("{").append(labels).append("}");
  text_.append(" ").append(value).append("\n");
}

}  // namespace plumbline::service
