#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "nodes/base/ids.h"
#include "nodes/base/ledger_marks.h"
#include "nodes/base/time.h"
#include "nodes/base/why.h"

namespace plumbline::sim {

// What a node holds, by a name such as "timers".
using Holdings = std::map<std::string, std::uint64_t, std::less<>>;

// One attempt of a client at one server.
struct Request {
  NodeId client;
  NodeId server;  // zero: no machine has that name
  std::string form;
  TrueTime began;
  TrueTime ended = TrueTime::never();
  marks::Answer answer = marks::Answer::kNone;
  std::string detail = {};     // of a failure
  std::set<Why> reasons = {};  // that the server or the client has given for it
};

// Keeps the requests that nodes/base/ledger_marks.h and why.h report.
class Ledger {
 public:
  // Without this call, it keeps none.
  void keep_from(NodeId first_client) { first_client_ = first_client; }
  bool keeps(NodeId client) const { return first_client_ && client >= first_client_; }

  void begin(const void* handle, Request request);
  void end(const void* handle, TrueTime now, marks::Answer answer, std::string_view detail);
  void give_reason(const void* handle, Why why);
  // From now on, a request that fails with this text has this reason.
  void note_reason(Why why, std::string_view text);
  // Its open requests end without an answer. Others may get their addresses.
  void note_end_of(NodeId client, TrueTime now);
  // In the order of their beginnings.
  const std::vector<Request>& requests() const { return requests_; }

 private:
  NodeId first_client_;
  std::vector<Request> requests_;
  std::map<std::string, std::set<Why>, std::less<>> reasons_;  // by their texts
  std::map<std::uintptr_t, std::size_t> open_;  // their order varies, and must not matter
};

}  // namespace plumbline::sim
