#pragma once

#include <cstddef>
#include <string>

#include "sim/world.h"

namespace plumbline::scenarios {

// Puts what the process writes to stderr and stdout into a complete trace, with the node that ran
// and the simulated time. It replaces both descriptors, so it is for a process that does nothing
// but this run. Create it in RunRequest::before_start, and call finish() before the trace is
// written, also when the run dies.
class OutputCapture {
 public:
  // Writes fail if a node writes more than this between two records.
  static constexpr std::size_t kBurstBytesMax = 16 << 20;

  // Does nothing unless the trace is complete. The simulation must live until finish().
  explicit OutputCapture(sim::Simulation& simulation);
  ~OutputCapture() { finish(); }
  OutputCapture(const OutputCapture&) = delete;
  OutputCapture& operator=(const OutputCapture&) = delete;

  // Gives the descriptors back. What was written since the last record, such as the message of an
  // assertion, goes into the trace and also to the real stderr.
  void finish();

 private:
  void read_new_output();
  void keep_output(NodeId next);

  sim::Simulation& simulation_;
  int file_ = -1;
  int real_stdout_ = -1;
  int real_stderr_ = -1;
  NodeId running_;
  std::string unkept_;
};

}  // namespace plumbline::scenarios
