#pragma once

#include <string_view>
#include <type_traits>

// Marks tell the simulator where it may make a run harder. A mark needs no World and no
// declaration, and does nothing unless a fault of the run picks it:
//
//   prepare_all(yield);
//   marks::may_stall(yield, "txn.prepared");
//   const std::size_t page_rows = marks::unusual("export.short_page") ? 1 : options.page_rows;
//
// A name has letters, digits, dots and underscores. To mark a rare state, use a trace::Probe:
// each probe can trigger a fault.
namespace plumbline {

class Yield;

namespace marks {

// Only the simulator defines these. In other programs their addresses are null, and a mark is one
// branch that is never taken.
namespace simulator {
[[gnu::weak]] void may_stall(Yield& yield, std::string_view name);
[[gnu::weak]] bool unusual(std::string_view name);
[[gnu::weak]] bool loses_answer(Yield& yield, std::string_view name);
[[gnu::weak]] void name_message(std::string_view kind);
[[gnu::weak]] void name_call(std::string_view host, std::string_view kind);
}  // namespace simulator

// The task may be suspended here for seconds, while the node's other tasks go on. Like a probe,
// the point can also trigger a fault. Put it between the steps of a protocol, next to a call that
// suspends anyway. Worker calls, disk calls, sleeps and reads of streams need no mark.
inline void may_stall(Yield& yield, std::string_view name) {
  if (simulator::may_stall != nullptr) simulator::may_stall(yield, name);
}

// Whether to take a path that is legal but unusual: a short page, an early flush, a missed cache.
// Each node gets its own answers, so they must not change what a replicated command does. The
// answer is false once the faults have ended.
inline bool unusual(std::string_view name) {
  return simulator::unusual != nullptr && simulator::unusual(name);
}

// A limit that no run has the data to reach is `low` on the unusual path. Each call decides anew.
template <class Number>
Number limit(std::string_view name, Number usual, std::type_identity_t<Number> low) {
  return unusual(name) ? low : usual;
}

// Whether to go on as if the call that has just ended had timed out, so that its outcome is
// unknown. The task may first be suspended until others have taken over its work.
inline bool loses_answer(Yield& yield, std::string_view name) {
  return simulator::loses_answer != nullptr && simulator::loses_answer(yield, name);
}

// Late messages are chosen by the kind in their MessageLabel. If one label covers several kinds,
// call this just before Transport::send(). Unlike a new label, it changes no stored run.
inline void name_message(std::string_view kind) {
  if (simulator::name_message != nullptr) simulator::name_message(kind);
}

// Names the request that this node writes next to a connection that it has opened to `host`. Of
// several names, the first counts. The clients of HTTP and gRPC name their calls by the method, so
// their callers need this only if one method carries several kinds.
inline void name_call(std::string_view host, std::string_view kind) {
  if (simulator::name_call != nullptr) simulator::name_call(host, kind);
}

}  // namespace marks
}  // namespace plumbline
