#include "reports/diagram/packing.h"

#include <algorithm>
#include <boost/beast/zlib/deflate_stream.hpp>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "reports/json_fields.h"
#include "reports/run/lead_up.h"
#include "reports/run/operation_text.h"
#include "reports/sha256.h"
#include "reports/text.h"

namespace plumbline::reports {
namespace {

// Events and operations together. It bounds the memory and the time that a browser needs.
constexpr std::size_t kPackedItemsMax = 250'000;

std::string deflated(std::string_view text) {
  namespace zlib = boost::beast::zlib;
  zlib::deflate_stream stream;
  stream.reset(/*level=*/4, /*windowBits=*/15, /*memLevel=*/8, zlib::Strategy::normal);
  std::string bytes(zlib::deflate_upper_bound(text.size()), '\0');
  zlib::z_params buffers{.next_in = text.data(),
                         .avail_in = text.size(),
                         .next_out = bytes.data(),
                         .avail_out = bytes.size()};
  // With room for the upper bound, the only outcome is the end of the stream.
  boost::beast::error_code end_of_stream;
  stream.write(buffers, zlib::Flush::finish, end_of_stream);
  bytes.resize(buffers.total_out);
  return bytes;
}

std::string packed_text(std::string_view text, std::size_t characters_max = 2'000) {
  return text.size() <= characters_max ? plain(text) : plain(shortened(text, characters_max));
}

Json packed_lanes(const Diagram& diagram) {
  Json lanes = Json::array();
  for (const Diagram::Lane& lane : diagram.lanes) {
    Json statuses = Json::array();
    for (const Diagram::Status& status : lane.statuses) {
      statuses.push_back({{"from", status.from_ns}, {"text", packed_text(status.text)}});
    }
    lanes.push_back({{"name", packed_text(lane.name)},
                     {"isClient", lane.is_client},
                     {"statuses", std::move(statuses)}});
  }
  return lanes;
}

Json packed_faults(const Diagram& diagram) {
  Json faults = Json::array();
  for (const FaultPeriod& fault : diagram.faults) {
    faults.push_back(
        {{"from", fault.start_ns},
         {"to", fault.end_ns},
         {"label", packed_text("fault " + fault.id + ": " + fault.kind + " " + fault.nodes)},
         {"amount", packed_text(fault.amount)}});
  }
  return faults;
}

Json packed_operations(const Diagram& diagram, const RunFiles& run, TimeWindow part) {
  std::set<std::uint64_t> witness;
  checker::Contrast contrast;
  if (const auto* found = run.finding()) {
    witness = {found->witness.begin(), found->witness.end()};
    contrast = {run.history, found->witness};
  }
  Json operations = Json::array();
  for (std::size_t i = 0; i < run.history.operations.size(); ++i) {
    const checker::Operation& op = run.history.operations[i];
    if (!part.contains(op.invoked_at) && !witness.contains(i)) continue;
    const std::int64_t took =
        op.returned_at == checker::kNever ? -1 : op.returned_at - op.invoked_at;
    // The label of the witness has room for what differs.
    const Json label = witness.contains(i) ? packed_text(short_text(op, contrast), 96)
                                           : packed_text(short_text(op), 48);
    operations.push_back({i, op.invoked_at, took, diagram.lane_of_operation[i],
                          outcome_class(op.outcome), witness.contains(i), label,
                          packed_text(full_text(op), 600)});
  }
  return operations;
}

// Times and numbers are differences from the previous event, which compress better.
void pack_events(const Diagram& diagram, TimeWindow part, Json& packed) {
  const std::set<std::size_t> steps(diagram.steps.begin(), diagram.steps.end());
  std::vector<std::int64_t> place(diagram.events.size(), -1);
  Json events = Json::array();
  Diagram::Event previous;
  for (std::size_t i = 0; i < diagram.events.size(); ++i) {
    const Diagram::Event& event = diagram.events[i];
    if (!part.contains(event.at_ns) && !steps.contains(i)) continue;
    Json lines = Json::array();
    for (const Diagram::Line& line : event.lines) {
      lines.push_back(Json::array({packed_text(line.kind), packed_text(line.text)}));
    }
    place[i] = static_cast<std::int64_t>(events.size());
    events.push_back({event.at_ns - previous.at_ns,
                      static_cast<std::int64_t>(event.number - previous.number), event.lane,
                      packed_text(event.state), std::move(lines)});
    previous = {.at_ns = event.at_ns, .number = event.number};
  }
  packed["events"] = std::move(events);
  Json& arrows = packed["arrows"] = Json::array();
  for (const Diagram::Arrow& arrow : diagram.arrows) {
    if (place[arrow.sent] < 0 || place[arrow.ended] < 0) continue;
    arrows.push_back({place[arrow.sent], place[arrow.ended] - place[arrow.sent], arrow.to_lane,
                      packed_text(arrow.label), packed_text(arrow.mishap), arrow.is_lost,
                      arrow.is_heartbeat});
  }
  packed["steps"] = Json::array();
  for (const std::size_t step : diagram.steps) packed["steps"].push_back(place[step]);
  packed["failedIn"] = diagram.failed_in ? place[*diagram.failed_in] : -1;
}

std::string pack_part(const Diagram& diagram, const RunFiles& run, TimeWindow part) {
  Json packed = {{"lanes", packed_lanes(diagram)},
                 {"faults", packed_faults(diagram)},
                 {"operations", packed_operations(diagram, run, part)},
                 {"verdict", std::string(look_of(run.verdict).name)},
                 {"failedAt", diagram.failed_at_ns},
                 {"stalledAt", diagram.stalled_at_ns.value_or(-1)},
                 {"end", std::max(run.end_ns(), diagram.failed_at_ns)}};
  // A story has its own faults, and the witness of a long run needs the room.
  const bool has_witness = run.finding() != nullptr && !run.finding()->witness.empty();
  packed["causes"] = Json::array();
  for (const FaultPeriod* fault : leading_faults(run)) {
    if (diagram.steps.empty() && (run.is_shrunk || !has_witness) && part.contains(fault->start_ns))
      packed["causes"].push_back(fault->start_ns);
  }
  pack_events(diagram, part, packed);
  return base64(deflated(dumped(packed)));
}

}  // namespace

PackedDiagram pack_diagram(const Diagram& diagram, const RunFiles& run, std::size_t bytes_max) {
  std::vector<std::int64_t> times = {diagram.failed_at_ns};
  for (const Diagram::Event& event : diagram.events) times.push_back(event.at_ns);
  for (const checker::Operation& op : run.history.operations) times.push_back(op.invoked_at);
  std::ranges::sort(times);
  const auto failure = static_cast<std::size_t>(
      std::ranges::upper_bound(times, diagram.failed_at_ns) - times.begin());
  for (std::size_t count = std::min(times.size(), kPackedItemsMax);; count /= 2) {
    // Causes come before the failure, so only a tenth of the part lies after it.
    const std::size_t end = std::clamp(failure + count / 10, count, times.size());
    const TimeWindow part{times[end - count], times[end - 1]};
    PackedDiagram packed{.text = pack_part(diagram, run, part)};
    if (count < times.size()) packed.part = part;
    if (packed.text.size() <= bytes_max || count == 1) return packed;
  }
}

}  // namespace plumbline::reports
