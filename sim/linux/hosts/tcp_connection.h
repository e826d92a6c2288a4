#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "nodes/fiber/sync.h"
#include "sim/linux/hosts/part.h"
#include "sim/linux/protocol/socket_notes.h"
#include "sim/net/stream_port.h"

namespace plumbline::hosts {

namespace socket_note = supervisor::socket_note;

// Joins one socket to a simulated stream, and adds the timers by which TCP finds a dead peer.
//
// A byte that the program has written is in `outbox_`, then in `writing_`, then on the stream, and
// at last acknowledged. The stream never loses it, so a retransmission is only a probe.
//
// Invariants:
// - The bytes not yet on the stream are the last written_ - sent of `writing_` and `outbox_`.
// - taken_ <= received_, and the reader pauses while they differ by kSocketBuffer.
// - The timer `retransmission_` runs while a byte or the end of the stream is not acknowledged.
class TcpConnection {
 public:
  // `on_end` is called at most once, perhaps in a task of this object.
  TcpConnection(Link& link, std::uint64_t id, std::function<void()> on_end);
  ~TcpConnection();
  TcpConnection(const TcpConnection&) = delete;
  TcpConnection& operator=(const TcpConnection&) = delete;

  // An empty `node` stands for an address that no node has.
  void connect(NodeId node, sim::Route route);
  void adopt(std::unique_ptr<Stream> open);
  void take(const socket_note::Payload& payload);
  void take(const socket_note::Finish& finish);
  void take(const socket_note::Taken& taken);
  void take(const socket_note::Timeouts& timeouts);
  void take(const socket_note::Abort&) { end(); }
  // How the kill of the host has closed the socket. Its destruction tells the peer.
  void take_last(const socket_note::Finish&) { must_finish_ = true; }
  void take_last(const socket_note::Abort&) { on_end_ = {}; }
  // Only for a step that is made anyway, because an acknowledgement wakes no thread.
  void report_acknowledged();

 private:
  void read(Yield& yield);
  void write(Yield& yield);
  // A fault with a trigger may strike at bytes between a server and another host.
  void mark_moment(std::string_view if_accepted, std::string_view if_connected) const;
  void finish_reading();
  void on_break();
  void expect_acknowledgement();
  void on_acknowledgement();
  void retransmit(Duration pause);
  void keep_alive(std::int64_t unanswered);
  void probe();
  bool is_cut_off() const;
  void set_timer(TimerId& timer, Duration delay, UniqueFunction<void()> call);
  template <class SocketNote>
  void send(const SocketNote& note) {
    if (on_end_) link_.send(socket_note::ToSupervisor::encode(note));
  }
  void fail(int error);
  void end();
  sim::SimStream& stream() const { return static_cast<sim::SimStream&>(*stream_); }

  Link& link_;
  Tasks& tasks_;
  std::uint64_t id_;
  std::function<void()> on_end_;
  std::unique_ptr<Stream> stream_;
  TaskId connector_, reader_, writer_;

  std::uint64_t received_ = 0;
  std::uint64_t taken_ = 0;  // by the socket
  fiber::Event has_room_;
  bool has_read_all_ = false;
  std::uint64_t written_ = 0;  // by the socket
  std::string outbox_, writing_;
  fiber::Event has_output_;
  bool must_finish_ = false;
  bool has_written_all_ = false;
  std::uint64_t acknowledged_ = 0;
  std::uint64_t reported_ = 0;  // of these, to the socket
  bool is_stalled_ = false;     // no new byte leaves before an acknowledgement arrives

  TimerId retransmission_, keepalive_;
  // Sums of the timer's pauses. The clock would also count a pause of the host, in which the
  // answers wait.
  Duration without_progress_, without_answer_;
  Instant last_arrival_;
  Duration keepalive_idle_, keepalive_interval_, user_timeout_;
  std::int64_t probes_max_ = 0;
};

}  // namespace plumbline::hosts
