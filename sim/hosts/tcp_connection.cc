#include "sim/hosts/tcp_connection.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

namespace plumbline::hosts {
namespace {

using programs::supervisor::Endpoint;
using programs::supervisor::kSocketBuffer;
using Death = sim::ConnectionEnd::Death;

// Linux's defaults.
constexpr Duration kNeighbourTimeout = seconds(3);
constexpr Duration kConnectTimeout = seconds(127);
constexpr Duration kRetransmissionMin = milliseconds(200);
constexpr Duration kRetransmissionMax = seconds(120);
constexpr Duration kSendTimeout = seconds(924);

// Each note Taken costs a step of the supervisor.
constexpr std::size_t kTakenMin = kSocketBuffer / 4;

}  // namespace

TcpConnection::TcpConnection(Link& link, std::uint64_t id, std::function<void()> on_end)
    : link_(link), tasks_(link.world.tasks), id_(id), on_end_(std::move(on_end)) {}

TcpConnection::~TcpConnection() {
  for (const TaskId task : {connector_, reader_, writer_}) {
    if (task) tasks_.cancel(task);
  }
  tasks_.cancel_timer(retransmission_);
  tasks_.cancel_timer(keepalive_);
}

void TcpConnection::connect(NodeId node, sim::Route route) {
  if (!node) return set_timer(retransmission_, kNeighbourTimeout, [this] { fail(EHOSTUNREACH); });
  connector_ = tasks_.spawn("tcp connect", [this, node, route](Yield& yield) {
    set_timer(retransmission_, user_timeout_.ns > 0 ? user_timeout_ : kConnectTimeout,
              [this] { fail(ETIMEDOUT); });
    auto stream =
        dynamic_cast<sim::RoutedStreams&>(link_.world.streams)
            .connect_on(yield,
                        {link_.simulation.name(node), Endpoint::unpack(route.destination).port},
                        route);
    tasks_.cancel_timer(std::exchange(retransmission_, {}));
    if (!stream.ok()) return fail(ECONNREFUSED);
    send(socket_note::Connected{id_});
    adopt(std::move(*stream));
  });
}

void TcpConnection::adopt(std::unique_ptr<Stream> stream) {
  stream_ = std::move(stream);
  reader_ = tasks_.spawn("tcp read", [this](Yield& yield) { read(yield); });
  writer_ = tasks_.spawn("tcp write", [this](Yield& yield) { write(yield); });
  last_arrival_ = link_.world.clock.now();
  keep_alive(0);
}

void TcpConnection::take(const socket_note::Payload& payload) {
  outbox_ += payload.bytes;
  has_output_.set();
  expect_acknowledgement();
}

void TcpConnection::take(const socket_note::Finish&) {
  must_finish_ = true;
  has_output_.set();
  expect_acknowledgement();
}

void TcpConnection::take(const socket_note::Taken& taken) {
  taken_ += taken.size;
  has_room_.set();
}

void TcpConnection::take(const socket_note::Timeouts& timeouts) {
  keepalive_idle_ = seconds(timeouts.keepalive_idle_s);
  keepalive_interval_ = seconds(timeouts.keepalive_interval_s);
  probes_max_ = timeouts.keepalive_probes;
  user_timeout_ = milliseconds(timeouts.user_timeout_ms);
  keep_alive(0);
}

void TcpConnection::read(Yield& yield) {
  for (std::array<char, 16'384> buffer;;) {
    for (; received_ - taken_ >= kSocketBuffer; has_room_.clear()) has_room_.wait(yield);
    const Result<std::size_t> count = stream_->read(yield, buffer);
    if (!count.ok()) return on_break();
    last_arrival_ = link_.world.clock.now();
    if (*count == 0) break;
    received_ += *count;
    send(socket_note::Payload{id_, {buffer.data(), *count}});
  }
  finish_reading();
  stream().wait_until_broken(yield);
  on_break();
}

void TcpConnection::write(Yield& yield) {
  for (std::size_t written = 0; !must_finish_ || !outbox_.empty();) {
    has_output_.wait(yield);
    has_output_.clear();
    const std::string bytes = std::exchange(outbox_, {});
    if (!bytes.empty() && !stream_->write(yield, bytes).ok()) {
      if (stream().peer().death == Death::kPower) return expect_acknowledgement();
      return fail(ECONNRESET);
    }
    written += bytes.size();
    if (written >= kTakenMin) send(socket_note::Taken{id_, std::exchange(written, 0)});
  }
  stream_->finish_writing();
  has_written_all_ = true;
  if (has_read_all_) end();
}

void TcpConnection::finish_reading() {
  if (!std::exchange(has_read_all_, true)) send(socket_note::Finish{id_});
  if (has_written_all_) end();
}

// The simulator breaks a stream when its peer dies. But Linux closes the sockets of a killed
// process in good order, and a machine without power sends nothing.
void TcpConnection::on_break() {
  const sim::ConnectionEnd& peer = stream().peer();
  if (peer.death == Death::kPower) return;
  if (peer.death == Death::kProcess && peer.sent == received_) return finish_reading();
  fail(ECONNRESET);
}

void TcpConnection::expect_acknowledgement() {
  if (!retransmission_) retransmit({}, kRetransmissionMin);
}

// The stream itself delivers the bytes. This only finds out whether TCP would give up.
void TcpConnection::retransmit(Duration waited, Duration pause) {
  const Duration left = (user_timeout_.ns > 0 ? user_timeout_ : kSendTimeout) - waited;
  if (left.ns <= 0) return fail(ETIMEDOUT);
  set_timer(retransmission_, std::min(pause, left), [this, waited, pause] {
    retransmission_ = {};
    if (!probe()) retransmit(waited + pause, std::min(pause * 2, kRetransmissionMax));
  });
}

void TcpConnection::keep_alive(std::int64_t unanswered) {
  if (!stream_ || keepalive_idle_.ns == 0) return;
  const auto again = [this](Duration delay, std::int64_t count) {
    set_timer(keepalive_, delay, [this, count] { keep_alive(count); });
  };
  const Duration idle = link_.world.clock.now() - last_arrival_;
  if (idle < keepalive_idle_) return again(keepalive_idle_ - idle, 0);
  if (retransmission_) return again(keepalive_idle_, 0);
  if (unanswered > 0 && (user_timeout_.ns > 0 ? idle >= user_timeout_ : unanswered >= probes_max_))
    return fail(ETIMEDOUT);
  probe() ? again(keepalive_idle_, 0) : again(keepalive_interval_, unanswered + 1);
}

// Whether the peer's machine would answer a packet now. It resets a connection that it has lost.
bool TcpConnection::probe() {
  const sim::Simulation& simulation = link_.simulation;
  const sim::ConnectionEnd& peer = stream().peer();
  const NodeId self = link_.world.self;
  const NodeId other = simulation.nodes()[peer.owner.machine];
  for (const auto& way : {simulation.link(self, other), simulation.link(other, self)}) {
    if (way.blocked || way.clogged) return false;
  }
  if (peer.death == Death::kPower && !simulation.is_up(other)) return false;
  if (peer.death != Death::kNone) fail(ECONNRESET);
  last_arrival_ = link_.world.clock.now();
  return true;
}

void TcpConnection::set_timer(TimerId& timer, Duration delay, UniqueFunction<void()> call) {
  tasks_.cancel_timer(timer);
  timer = tasks_.call_at(link_.world.clock.now() + delay, std::move(call));
}

void TcpConnection::fail(int error) {
  send(socket_note::Failed{id_, error});
  end();
}

void TcpConnection::end() {
  if (on_end_) std::exchange(on_end_, {})();
}

}  // namespace plumbline::hosts
