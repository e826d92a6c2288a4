#pragma once

#include <cstddef>
#include <string_view>

#include "sim/linux/descriptors/descriptor.h"
#include "sim/linux/threads/program.h"

namespace plumbline::supervisor {

// The supervisor's end of the Unix socket that a program has in place of an IP socket. Through it,
// the supervisor decides what the kernel reports to reads and polls. One byte from the program's
// side always stays unread, because the kernel then reports a close of this end as a reset.
class SocketEnd {
 public:
  // Makes this the host's listener, from which connect() takes the other ends.
  void listen();
  // `theirs` is always a copy of the program's descriptor.
  void connect(const SocketEnd& listener, int theirs);
  int descriptor() const { return descriptor_.get(); }  // or -1
  // Returns the number of bytes that fit.
  std::size_t send(std::string_view bytes) const;
  void finish() const;
  // While it is plugged, the program's socket is not writable.
  void plug(int theirs);
  void unplug();
  bool is_plugged() const { return is_plugged_; }
  void close();
  void reset() { descriptor_ = Descriptor(); }

 private:
  Descriptor descriptor_;
  bool is_plugged_ = false;
};

// A copy of a thread's descriptor. It keeps the file open, so it must not outlive the call.
class Borrowed {
 public:
  Borrowed(Program& program, const Thread& thread, int descriptor);
  operator int() const { return descriptor_.get(); }
  bool blocks() const;

 private:
  Descriptor descriptor_;
};

int unread_bytes(int socket);
void discard_bytes(int socket, int count);

}  // namespace plumbline::supervisor
