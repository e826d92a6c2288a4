#include "sim/linux/hosts/tcp_connection.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include "nodes/base/marks.h"

namespace plumbline::hosts {
namespace {

using supervisor::Endpoint;
using supervisor::kSocketBuffer;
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
  if (!stream_) return;
  sim::ConnectionEnd& own = stream().end();
  own.on_acknowledgement = {};
  // Linux resets the connection of a killed process if a byte from the peer is unread.
  if (own.death != Death::kProcess || !on_end_ || !must_finish_ || stream().peer().sent != taken_)
    return;
  const std::string last = writing_ + outbox_;
  PLUMB_ASSERT(written_ - own.sent <= last.size(), "written bytes are missing");
  own.orphan = {last.substr(last.size() - (written_ - own.sent)), taken_};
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

void TcpConnection::adopt(std::unique_ptr<Stream> open) {
  stream_ = std::move(open);
  stream().end().on_acknowledgement = [this] { on_acknowledgement(); };
  reader_ = tasks_.spawn("tcp read", [this](Yield& yield) { read(yield); });
  writer_ = tasks_.spawn("tcp write", [this](Yield& yield) { write(yield); });
  last_arrival_ = link_.world.clock.now();
  keep_alive(0);
}

void TcpConnection::take(const socket_note::Payload& payload) {
  mark_moment("sent-answer", "sent-request");
  outbox_ += payload.bytes;
  written_ += payload.bytes.size();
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
  PLUMB_ASSERT(taken_ <= received_, "a socket took bytes that have not arrived");
  has_room_.set();
}

void TcpConnection::take(const socket_note::Timeouts& timeouts) {
  keepalive_idle_ = seconds(timeouts.keepalive_idle_s);
  keepalive_interval_ = seconds(timeouts.keepalive_interval_s);
  probes_max_ = timeouts.keepalive_probes;
  user_timeout_ = milliseconds(timeouts.user_timeout_ms);
  keep_alive(0);
}

void TcpConnection::report_acknowledged() {
  if (std::exchange(reported_, acknowledged_) != acknowledged_)
    send(socket_note::Acknowledged{id_, acknowledged_});
}

void TcpConnection::read(Yield& yield) {
  for (std::array<char, 16'384> buffer;;) {
    for (; received_ - taken_ >= kSocketBuffer; has_room_.clear()) has_room_.wait(yield);
    const Result<std::size_t> count = stream_->read(yield, buffer);
    if (!count.ok()) return on_break();
    last_arrival_ = link_.world.clock.now();
    if (*count == 0) break;
    received_ += *count;
    mark_moment("received-request", "received-answer");
    send(socket_note::Payload{id_, {buffer.data(), *count}});
  }
  finish_reading();
  stream().wait_until_broken(yield);
  on_break();
}

void TcpConnection::write(Yield& yield) {
  for (std::size_t unreported = 0;;) {
    for (; is_stalled_ || (outbox_.empty() && !must_finish_); has_output_.clear())
      has_output_.wait(yield);
    if (outbox_.empty()) break;
    writing_ = std::exchange(outbox_, {});
    if (!stream_->write(yield, writing_).ok()) return fail(ECONNRESET);
    unreported += std::exchange(writing_, {}).size();
    if (unreported >= kTakenMin) send(socket_note::Taken{id_, std::exchange(unreported, 0)});
  }
  stream_->finish_writing();
  has_written_all_ = true;
  if (has_read_all_) end();
}

void TcpConnection::mark_moment(std::string_view if_accepted, std::string_view if_connected) const {
  if (!link_.is_server() || !stream_ ||
      stream().peer().owner.machine == stream().end().owner.machine)
    return;
  marks::may_stall(Yield::never(), id_ % 2 == 1 ? if_accepted : if_connected);
}

void TcpConnection::finish_reading() {
  if (!std::exchange(has_read_all_, true)) send(socket_note::Finish{id_});
  if (has_written_all_) end();
}

// The simulator breaks the stream of a killed node that has no sockets. But Linux closes the
// sockets of a killed process in good order.
void TcpConnection::on_break() {
  const sim::ConnectionEnd& peer = stream().peer();
  const bool is_settled = peer.sent == received_ && acknowledged_ >= written_;
  if (!peer.is_socket && peer.death == Death::kProcess && is_settled) return finish_reading();
  fail(ECONNRESET);
}

void TcpConnection::expect_acknowledgement() {
  if (retransmission_) return;
  without_progress_ = without_answer_ = {};
  retransmit(kRetransmissionMin);
}

void TcpConnection::on_acknowledgement() {
  last_arrival_ = link_.world.clock.now();
  without_answer_ = {};
  keep_alive(0);
  if (std::exchange(is_stalled_, false)) has_output_.set();
  const std::uint64_t total = stream().end().acknowledged;
  if (std::exchange(acknowledged_, total) == total) return;
  tasks_.cancel_timer(std::exchange(retransmission_, {}));
  if (acknowledged_ < written_ + (must_finish_ ? 1 : 0)) expect_acknowledgement();
}

// A peer that does not read still answers, so only TCP_USER_TIMEOUT ends the wait for it.
void TcpConnection::retransmit(Duration pause) {
  const Duration left =
      user_timeout_.ns > 0 ? user_timeout_ - without_progress_ : kSendTimeout - without_answer_;
  if (left.ns <= 0) return fail(ETIMEDOUT);
  set_timer(retransmission_, std::min(pause, left), [this, pause] {
    without_progress_ = without_progress_ + pause;
    without_answer_ = without_answer_ + pause;
    is_stalled_ = is_stalled_ || is_cut_off();
    probe();
    retransmit(std::min(pause * 2, kRetransmissionMax));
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
  probe();
  again(keepalive_interval_, unanswered + 1);
}

// A reader that waits for room does not see a reset.
void TcpConnection::probe() {
  if (stream().end().broken) return fail(ECONNRESET);
  stream().probe();
}

// TCP adapts its timeout to a link that is only slow, so such a link stalls nothing.
bool TcpConnection::is_cut_off() const {
  const sim::Simulation& simulation = link_.simulation;
  const NodeId self = link_.world.self;
  const NodeId other = simulation.nodes()[stream().peer().owner.machine];
  return std::ranges::any_of(std::array{simulation.link(self, other), simulation.link(other, self)},
                             [](const auto& way) { return way.blocked || way.clogged; });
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
