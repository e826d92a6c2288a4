#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <utility>

#include "sim/linux/files/linux_fs.h"
#include "sim/linux/files/mirror.h"

namespace plumbline::supervisor {

// The asynchronous I/O of Linux, for regular files. The kernel sees none of it. A context is a ring
// of events in the program's memory, with the kernel's layout, because engines read it directly.
//
// As on Linux, only O_DIRECT and syncs are asynchronous. Such a read or write takes effect when it
// completes, so a sync that is submitted with it may not cover it.
//
// Invariants: each accepted request adds one event to its ring, unless its process has ended.
// Requests in flight and unread events together fit into the ring.
class Aio {
 public:
  explicit Aio(Mirror& mirror) : mirror_(mirror), program_(mirror.program) {}
  bool handle(Thread& thread, const Call& call);

 private:
  struct Context {
    ThreadId process;
    Word ring;
    unsigned serial;  // an exec removes the ring, and something else may get its address
    unsigned slots;
    unsigned in_flight = 0;
  };
  struct Request;

  void set_up(Thread& thread, const Call& call);
  void destroy(Thread& thread, const Call& call);
  void submit_all(Thread& thread, const Call& call);
  void submit(const Thread& thread, const std::shared_ptr<Context>& context, Word address);
  void carry_out(const std::shared_ptr<Request>& request);
  void sync(const std::shared_ptr<Request>& request, const file_note::Scope& scope, long result);
  void complete(const Request& request, long result);
  void get_events(Thread& thread, const Call& call);

  const std::shared_ptr<Context>& context_of(const Thread& thread, Word ring);
  // A thread through which the ring can be reached, or null.
  const Thread* owner_of(const Context& context) const;
  static Event event_of(const Context& context);

  Mirror& mirror_;
  Program& program_;
  std::map<std::pair<ThreadId, Word>, std::shared_ptr<Context>> contexts_;  // by process and ring
  unsigned last_serial_ = 0;
};

}  // namespace plumbline::supervisor
