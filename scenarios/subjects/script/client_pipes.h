#pragma once

#include <boost/asio/posix/stream_descriptor.hpp>
#include <memory>
#include <optional>
#include <string>

#include "nodes/fiber/sync.h"
#include "real/asio/loop.h"
#include "scenarios/processes/launch/process_tree.h"

namespace plumbline::harness {

// The pipe from which a process reads lines, and the one to which it writes lines.
class ClientPipes {
 public:
  // Enters the pipes in `options`. Their ends stay open as long as ends_of_process() has an owner.
  static Result<std::unique_ptr<ClientPipes>> open(real::EventLoop& loop, ChildOptions& options);
  std::shared_ptr<const void> ends_of_process() const { return ends_; }

  // REQUIRES: the line fits into a pipe.
  void send(const std::string& line);
  bool has_read_all() const;
  void close_input() { input_ = Descriptor(); }
  // Waits until `deadline` for whole lines. It also returns more than a line may have.
  std::optional<std::string> receive(Yield& yield, Tasks& tasks, Instant deadline);
  // What has arrived of the next line.
  const std::string& unfinished() const { return received_; }

 private:
  ClientPipes(real::EventLoop& loop, int output) : output_(loop.context(), output) {}

  Descriptor input_;
  // Its input and output. They stay open here, so that a write never meets a closed pipe.
  std::shared_ptr<std::pair<Descriptor, Descriptor>> ends_;
  boost::asio::posix::stream_descriptor output_;
  std::string received_;
};

}  // namespace plumbline::harness
