#include "scenarios/campaign/crashes/output_capture.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <iostream>
#include <utility>

#include "sim/trace/trace_details.h"

namespace plumbline::scenarios {
namespace {

void flush_standard_streams() {
  std::cout.flush();
  std::clog.flush();
  std::fflush(stdout);
  std::fflush(stderr);
}

}  // namespace

OutputCapture::OutputCapture(sim::Simulation& simulation) : simulation_(simulation) {
  sim::TraceDetails* const details = simulation.trace().details();
  if (details == nullptr) return;
  // A pipe would block its only reader. The seal limits the memory that an endless loop takes.
  file_ = ::memfd_create("output", MFD_CLOEXEC | MFD_ALLOW_SEALING);
  const bool is_made = file_ >= 0 && ::ftruncate(file_, kBurstBytesMax) == 0 &&
                       ::fcntl(file_, F_ADD_SEALS, F_SEAL_GROW) == 0;
  PLUMB_ASSERT(is_made, "cannot create a file in memory for the output of nodes");
  flush_standard_streams();
  real_stdout_ = ::dup(STDOUT_FILENO);
  real_stderr_ = ::dup(STDERR_FILENO);
  ::dup2(file_, STDOUT_FILENO);
  ::dup2(file_, STDERR_FILENO);
  details->collect_output = [this](std::optional<NodeId> next) {
    read_new_output();
    keep_output(next.value_or(running_));
  };
}

void OutputCapture::read_new_output() {
  flush_standard_streams();
  const off_t written = ::lseek(file_, 0, SEEK_CUR);
  if (written <= 0) return;
  std::string bytes(static_cast<std::size_t>(written), '\0');
  const ssize_t count = ::pread(file_, bytes.data(), bytes.size(), 0);
  unkept_.append(bytes, 0, static_cast<std::size_t>(std::max<ssize_t>(count, 0)));
  ::lseek(file_, 0, SEEK_SET);
  if (bytes.size() < kBurstBytesMax) return;
  unkept_ += "\n(output beyond 16 MiB at once is lost)\n";
  for (std::ostream* stream : {&std::cout, &std::cerr, &std::clog}) stream->clear();
}

// A line that is not complete waits for its end, as long as the same node runs.
void OutputCapture::keep_output(NodeId next) {
  const NodeId writer = std::exchange(running_, next);
  if (unkept_.empty()) return;
  std::size_t size = unkept_.rfind('\n') + 1;
  if (writer != next || unkept_.size() - size > sim::TraceTexts::kLineBytesMax)
    size = unkept_.size();
  const sim::TraceRecorder& trace = simulation_.trace();
  trace.details()->texts.add_lines(sim::TextType::kOutput, writer,
                                   {trace.total(), simulation_.now(), simulation_.events()},
                                   std::string_view(unkept_).substr(0, size));
  unkept_.erase(0, size);
}

void OutputCapture::finish() {
  if (file_ < 0) return;
  read_new_output();
  ::dup2(real_stdout_, STDOUT_FILENO);
  ::dup2(real_stderr_, STDERR_FILENO);
  for (const int descriptor : {real_stdout_, real_stderr_, file_}) ::close(descriptor);
  file_ = -1;
  std::fwrite(unkept_.data(), 1, unkept_.size(), stderr);
  unkept_ += '\n';
  keep_output({});
  simulation_.trace().details()->collect_output = {};
}

}  // namespace plumbline::scenarios
