#pragma once

#include <functional>

#include "network/http1/message.h"
#include "network/http1/request_reader.h"
#include "nodes/world/streams.h"
#include "nodes/world/tasks.h"

namespace plumbline::http1 {

// A request as Server passes it to a handler.
struct ServedRequest : Request {
  Stream& stream;
  RequestReader& reader;
  std::function<void()> stop_reading = [] {};  // the server leaves that to a Departure
};

// Notices when the client of a request leaves, for answers that may wait for ever. A client that
// has finished writing counts as gone, because a server cannot tell the difference.
class Departure {
 public:
  // Calls `left` at most once, and only while this exists. REQUIRES: Server has passed `request` to
  // a handler, and this is destroyed at the latest with the handler's response.
  Departure(Tasks& tasks, const Request& request, UniqueFunction<void()> left);
  ~Departure() { tasks_.cancel(reading_); }
  Departure(const Departure&) = delete;
  Departure& operator=(const Departure&) = delete;

 private:
  Tasks& tasks_;
  TaskId reading_;
};

}  // namespace plumbline::http1
