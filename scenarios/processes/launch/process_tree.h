#pragma once

#include <memory>
#include <string>

#include "scenarios/processes/launch/child_process.h"
#include "scenarios/processes/launch/namespaces.h"

namespace plumbline::harness {

// A process that ends together with all that it has started. Without the right to make namespaces,
// or in those of `options`, it is only a group of processes.
struct ProcessTree {
  static Result<std::unique_ptr<ProcessTree>> start(ChildOptions options);
  void signal(int number) const;

  std::unique_ptr<Namespaces> namespaces;
  std::unique_ptr<ChildProcess> root;
};

// run_script() without the network of the machine, if this user can make namespaces.
Status run_offline(const std::string& script);

}  // namespace plumbline::harness
