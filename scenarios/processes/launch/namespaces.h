#pragma once

#include <sys/types.h>

#include <memory>
#include <string>
#include <vector>

#include "nodes/base/result.h"
#include "sim/linux/descriptors/descriptor.h"

namespace plumbline::harness {

// kIo with the text of errno.
Error system_failure(const std::string& what);

// Runs commands of the shell to their end. Errors: kIo, with what they have printed.
Status run_script(const std::string& script, int namespaces = -1);

// Namespaces for processes and IPC. An idle first process holds them. When it ends, with this
// object or with the harness, the kernel kills all other processes in them. This needs root.
class Namespaces {
 public:
  enum class Network { kShared, kOwn };

  static Result<std::unique_ptr<Namespaces>> open(Network network);
  // With a network, mounts and a host name of their own.
  static Result<std::unique_ptr<Namespaces>> open_host();
  // REQUIRES: each ChildProcess in them is destroyed.
  ~Namespaces();
  Namespaces(const Namespaces&) = delete;
  Namespaces& operator=(const Namespaces&) = delete;

  pid_t holder() const { return holder_; }
  int descriptor() const { return descriptor_.get(); }
  // run_script() with the mounts and the name of a host.
  Status run_on_host(const std::string& script) const;
  // By their ids on a host: the processes that have a socket, or all if none has.
  std::vector<pid_t> find_servers() const;
  // To all processes except the holder.
  void signal_all(int number) const;
  // Returns when they have closed their files.
  void kill_all() const;

 private:
  explicit Namespaces(pid_t holder);
  static Result<std::unique_ptr<Namespaces>> open_with(long further_flags);

  pid_t holder_;
  Descriptor descriptor_;
};

}  // namespace plumbline::harness
