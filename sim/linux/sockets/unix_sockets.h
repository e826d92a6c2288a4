#pragma once

#include <sys/types.h>

#include <set>
#include <utility>

#include "sim/linux/threads/program.h"

namespace plumbline::supervisor {

// The kernel carries the Unix sockets of a host. A read-only mount does not keep a program from the
// sockets of the machine, so only those paths can be reached that this host has bound.
class UnixSockets {
 public:
  explicit UnixSockets(Program& program) : program_(program) {}
  bool handle(Thread& thread, const Call& call);
  void follow_fork(const Renumbering& numbers) {
    change_keys(bound_, std::bind_front(&Renumbering::file, &numbers));
  }

 private:
  void bind(Thread& thread, const Call& call);
  void accept(Thread& thread, const Call& call);
  bool reach(Thread& thread, const Call& call, Word address, Word size);
  void show_peer(Thread& thread, const Call& call);

  Program& program_;
  std::set<std::pair<dev_t, ino_t>> bound_;
  int names_ = 0;
};

}  // namespace plumbline::supervisor
