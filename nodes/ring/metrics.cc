#include "nodes/ring/metrics.h"

#include <utility>

namespace plumbline::ring {
namespace {

std::string in_seconds(Duration time) {
  const std::int64_t second = seconds(1).ns;
  return std::to_string(time.ns / second) + "." +
         std::to_string(second + time.ns % second).substr(1);
}

}  // namespace

std::string to_text(const Metrics& metrics) {
  std::string text;
  const auto declare = [&](const std::string& name, const char* help) {
    text += "# HELP " + name + " " + help + "\n# TYPE " + name +
            (name.ends_with("_total") ? " counter\n" : " gauge\n");
  };
  const auto add_parts = [&](const std::string& name, const char* help, const auto& value_of) {
    declare(name, help);
    for (const auto& [part, counts] :
         {std::pair{"controller", &metrics.controller}, std::pair{"processor", &metrics.processor},
          std::pair{"local", &metrics.local}, std::pair{"remote", &metrics.remote}}) {
      text += name + "{part=\"" + part + "\"} " + value_of(*counts) + "\n";
    }
  };
  const auto add_count = [&](const char* name, const char* help, std::uint64_t Counts::* field) {
    add_parts(name, help, [&](const Counts& counts) { return std::to_string(counts.*field); });
  };
  const auto add = [&](const std::string& name, const char* help, std::uint64_t value) {
    declare(name, help);
    text += name + " " + std::to_string(value) + "\n";
  };
  add_count("ring_requests_total", "Reads and writes that were begun.", &Counts::requests);
  add_count("ring_hits_total", "Reads that found a value.", &Counts::hits);
  add_count("ring_misses_total", "Reads that found none.", &Counts::misses);
  add_count("ring_writes_total", "Writes and deletes that were confirmed.", &Counts::writes);
  add_count("ring_errors_total", "Requests that were refused or timed out.", &Counts::errors);
  add_count("ring_bytes_total", "Bytes that were handled.", &Counts::bytes);
  add_parts("ring_handle_seconds_total", "Time from requests to their answers.",
            [](const Counts& counts) { return in_seconds(counts.time); });
  add("ring_pairs", "Keys with a value on this node.", metrics.pairs);
  add("ring_tombstones", "Deleted keys that this node remembers.", metrics.tombstones);
  add("ring_size_bytes", "Size of pairs and tombstones.", metrics.size_bytes);
  add("ring_hint_bytes", "Writes that are kept for other nodes.", metrics.hint_bytes);
  add("ring_repaired_total", "Copies that repair has fetched.", metrics.repaired);
  add("ring_epoch", "Epoch of the ring that this node knows.", metrics.epoch);
  return text;
}

}  // namespace plumbline::ring
