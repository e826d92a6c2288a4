#include <algorithm>
#include <sstream>

#include "reports/run/trace_reader.h"
#include "scenarios/campaign/rerun.h"

namespace plumbline::scenarios {
namespace {

std::string describe(const reports::Trace& trace, std::size_t i) {
  if (i >= trace.records.size()) return "nothing (the run had ended)";
  const reports::TraceRecord& r = trace.records[i];
  const auto& [a, b, c, d] = r.numbers;
  std::ostringstream text;
  text << trace.name_of(r) << '(' << a << ", " << b << ", " << c << ", " << d << ") on n" << r.node
       << "." << r.incarnation << " at " << r.time_ns / 1'000'000 << '.'
       << r.time_ns / 1'000 % 1'000 << " ms in event " << r.event;
  return text.str();
}

}  // namespace

std::string first_difference(const std::string& trace_a, const std::string& trace_b) {
  const auto one = reports::read_trace(trace_a);
  const auto two = reports::read_trace(trace_b);
  if (!one || !two || one.value().records == two.value().records) return {};
  const auto& records = one.value().records;
  const auto i = static_cast<std::size_t>(std::ranges::mismatch(records, two.value().records).in1 -
                                          records.begin());
  return "record " + std::to_string(i) + " is " + describe(one.value(), i) + " in one run and " +
         describe(two.value(), i) + " in the other";
}

}  // namespace plumbline::scenarios
