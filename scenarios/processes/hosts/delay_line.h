#pragma once

#include <boost/asio/posix/stream_descriptor.hpp>
#include <map>
#include <memory>

#include "nodes/base/ids.h"
#include "real/asio/loop.h"
#include "scenarios/processes/launch/namespaces.h"
#include "scenarios/processes/timetable.h"

namespace plumbline::harness {

// Delays packets between hosts, on kernels with or without netem. Each host has a TUN device, to
// which delay_script() routes its slow links. The harness reads a packet there, keeps it for a
// drawn time, and writes it to the device of its receiver.
class DelayLine {
 public:
  DelayLine(real::EventLoop& loop, std::uint64_t seed)
      : loop_(loop), timetable_(loop), seed_(seed) {}

  static bool is_possible();
  // Errors: kIo.
  Status connect(NodeId node, const Namespaces& host);
  void set_delay_max(NodeId from, NodeId to, Duration delay) { delays_[{from, to}] = delay; }
  // The links on which a packet was delayed since the last call, and how long ago the last one was.
  std::map<std::pair<NodeId, NodeId>, Duration> take_delayed();

 private:
  using Device = boost::asio::posix::stream_descriptor;

  void await_packet(NodeId from);
  void carry_packet(NodeId from);

  real::EventLoop& loop_;
  Timetable timetable_;
  const std::uint64_t seed_;
  std::uint64_t packets_ = 0;
  std::map<NodeId, std::shared_ptr<Device>> devices_;
  std::map<std::pair<NodeId, NodeId>, Duration> delays_;
  std::map<std::pair<NodeId, NodeId>, TrueTime> delayed_;
  std::size_t held_ = 0;
};

}  // namespace plumbline::harness
