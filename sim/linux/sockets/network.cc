#include "sim/linux/sockets/network.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <variant>
#include <vector>

#include "nodes/base/assert.h"

namespace plumbline::supervisor {
namespace {

// About what Linux counts for a datagram beside its bytes.
constexpr std::size_t kDatagramOverhead = 832;
// So many always fit into the program's socket. A removal leaves one, so only a program that has
// ignored as many arrivals misses an edge.
constexpr std::size_t kTokensMax = 128;
constexpr Nanos kTimeWait = 60 * kSecond;

// For the whole run, because several nodes share the clients' address.
std::map<Ip, std::uint64_t> ports_tried;
std::map<std::uint16_t, std::int64_t> client_at_port;

bool is_full(const IpSocket& listener) { return listener.queue.size() > listener.backlog; }

bool has_room(const IpSocket& socket, const std::string& datagram) {
  std::size_t size = datagram.size() + kDatagramOverhead;
  for (const Arrival& arrival : socket.queue) size += arrival.bytes.size() + kDatagramOverhead;
  return socket.queue.empty() || std::cmp_less_equal(size, socket.option(SOL_SOCKET, SO_RCVBUF));
}

bool share_network(const HostLayout& a, const HostLayout& b) {
  constexpr auto kName = &ContainerLayout::Network::name;
  return std::ranges::any_of(a.container->networks, [&](const ContainerLayout::Network& one) {
    return std::ranges::contains(b.container->networks, one.name, kName);
  });
}

}  // namespace

IpSocket& Network::add(std::uint64_t id, int family, int type) {
  PLUMB_ASSERT(!active_.contains(id), std::to_string(id));
  IpSocket& socket = *(active_[id] = &sockets_.emplace_back());
  socket.id = id;
  socket.family = family;
  socket.type = type;
  if (family == AF_INET6) socket.local.ip = kAnyIp;
  return socket;
}

IpSocket& Network::create(int family, int type) { return add(last_id_ += 2, family, type); }

void Network::attach(IpSocket& socket, const Thread& thread, int descriptor) {
  Program& program = host_.program;
  const ino_t inode = program.streams.look_up(thread.tid(), descriptor).socket;
  by_inode_[inode] = &socket;
  program.sockets[inode] = {.is_stream = socket.is_tcp()};
  socket.end.connect(listener_, Borrowed(program, thread, descriptor));
  flush(socket);
  if (socket.state == IpSocket::kOver) retire(socket, socket.error);
}

IpSocket* Network::find(const Thread& thread, int descriptor) const {
  const auto found = by_inode_.find(host_.program.streams.look_up(thread.tid(), descriptor).socket);
  return found == by_inode_.end() ? nullptr : found->second;
}

bool Network::is_in_use(const IpSocket& socket, Endpoint local, bool may_share) const {
  for (const auto& entry : active_) {
    const IpSocket& other = *entry.second;
    if (&other == &socket || other.type != socket.type) continue;
    if (!other.local.covers(local) && !local.covers(other.local)) continue;
    const auto both_have = [&](int name) {
      return may_share && socket.option(SOL_SOCKET, name) && other.option(SOL_SOCKET, name);
    };
    if (both_have(SO_REUSEPORT)) continue;
    if (!both_have(SO_REUSEADDR) || other.state == IpSocket::kListening) return true;
  }
  return false;
}

void Network::bind(IpSocket& socket, Endpoint local) {
  fail_unless(is_wildcard(local.ip) || is_own(local.ip), EADDRNOTAVAIL);
  if (local.ip == kAnyIp && socket.option(SOL_IPV6, IPV6_V6ONLY)) local.ip = kAnyIp6;
  poll();
  if (local.port == 0) socket.chose_port = true;
  for (int tries = 0; local.port == 0; ++tries) {
    fail_unless(tries <= UINT16_MAX, EADDRINUSE);
    const std::uint16_t port = ephemeral_port(ports_tried[ip()]++);
    if (!is_in_use(socket, {kAnyIp, port}, false)) local.port = port;
  }
  fail_unless(!is_in_use(socket, local, true), EADDRINUSE);
  socket.local = local;
  if (!host_.is_server()) client_at_port[local.port] = host_.node;
}

void Network::check_unique(const IpSocket& socket, Endpoint from, Endpoint to) const {
  for (const auto& [id, other] : active_) {
    fail_unless(other == &socket || !other->is_tcp() || other->local != from || other->peer != to,
                EADDRNOTAVAIL);
  }
}

void Network::check_time_waits(const IpSocket& socket, Endpoint local) const {
  if (!socket.is_tcp()) return;
  if (local.ip == kAnyIp && socket.option(SOL_IPV6, IPV6_V6ONLY)) local.ip = kAnyIp6;
  for (const TimeWait& other : host_.kernel.time_waits) {
    fail_unless(other.until <= host_.program.scheduler.now() || !local.covers(other.local) ||
                    (other.reuses_address && socket.option(SOL_SOCKET, SO_REUSEADDR)) ||
                    (other.reuses_port && socket.option(SOL_SOCKET, SO_REUSEPORT)),
                EADDRINUSE);
  }
}

void Network::begin_time_wait(const IpSocket& socket) {
  if (!socket.has_finished_first) return;
  const Nanos now = host_.program.scheduler.now();
  std::deque<TimeWait>& all = host_.kernel.time_waits;
  while (!all.empty() && all.front().until <= now) all.pop_front();
  all.push_back({socket.local, socket.option(SOL_SOCKET, SO_REUSEADDR) != 0,
                 socket.option(SOL_SOCKET, SO_REUSEPORT) != 0, now + kTimeWait});
}

void Network::listen(IpSocket& socket, std::size_t backlog) {
  if (socket.state != IpSocket::kListening) bind(socket, socket.local);
  socket.state = IpSocket::kListening;
  socket.backlog = backlog;
  announce(socket);
}

void Network::announce(const IpSocket& listener) {
  send(socket_note::Listen{listener.id, listener.local, is_full(listener)});
}

std::pair<Endpoint, Endpoint> Network::route(IpSocket& socket, Endpoint to) {
  const Ip loopback = is_ip6(to.ip) ? kLoopback6 : kLoopback4;
  if (is_wildcard(to.ip)) to.ip = loopback;
  const auto is_near = [&](const HostLayout& one) { return to.ip >> 8 == one.address >> 8; };
  fail_unless(
      is_own(to.ip) || to.ip >> 8 == kSubnet >> 8 || std::ranges::any_of(host_.layouts, is_near),
      ENETUNREACH);
  fail_unless(is_ip6(to.ip) || !socket.option(SOL_IPV6, IPV6_V6ONLY), ENETUNREACH);
  fail_unless(is_own(to.ip) || !is_loopback(socket.local.ip), EINVAL);
  if (socket.local.port == 0) bind(socket, socket.local);
  Endpoint from = socket.local;
  if (is_wildcard(from.ip)) from.ip = is_loopback(to.ip) ? loopback : ip();
  return {from, to};
}

std::int64_t Network::node_at(Endpoint to) const {
  const auto server = std::ranges::find(host_.layouts, to.ip, &HostLayout::address);
  std::int64_t node = server == host_.layouts.end() ? 0 : server - host_.layouts.begin() + 1;
  if (node != 0 && host_.is_container() && !share_network(host_.layout(), *server)) node = 0;
  if (is_own(to.ip)) node = host_.node;
  const bool is_for_client = to.ip == kClientsIp || (is_own(to.ip) && !host_.is_server());
  if (is_for_client && client_at_port.contains(to.port)) node = client_at_port[to.port];
  return node;
}

void Network::send_datagram(socket_note::Datagram datagram) {
  datagram.node = node_at(datagram.to);
  const bool is_query = host_.is_container() && datagram.to == kNameServer;
  if (datagram.node == host_.node && !is_query) return on(datagram);
  send(datagram);
}

void Network::send_timeouts(const IpSocket& socket) {
  if (socket.state != IpSocket::kConnecting && socket.state != IpSocket::kConnected) return;
  const auto tcp = [&](int name) { return socket.option(SOL_TCP, name); };
  const int idle = socket.option(SOL_SOCKET, SO_KEEPALIVE) ? tcp(TCP_KEEPIDLE) : 0;
  send(socket_note::Timeouts{socket.id, idle, tcp(TCP_KEEPINTVL), tcp(TCP_KEEPCNT),
                             tcp(TCP_USER_TIMEOUT)});
}

void Network::add_token(IpSocket& socket) {
  if (socket.tokens < kTokensMax) socket.tokens += socket.end.send(".");
  wake();
}

void Network::drop_tokens(IpSocket& socket, int theirs) {
  const std::size_t kept =
      std::min<std::size_t>(socket.tokens, socket.queue.empty() && socket.error == 0 ? 0 : 1);
  discard_bytes(theirs, static_cast<int>(std::exchange(socket.tokens, kept) - kept));
}

void Network::enqueue(IpSocket& socket, Arrival arrival) {
  socket.queue.push_back(std::move(arrival));
  add_token(socket);
  if (socket.state == IpSocket::kListening) announce(socket);
}

void Network::dequeue(IpSocket& socket, int theirs) {
  PLUMB_ASSERT(!socket.queue.empty());
  socket.queue.pop_front();
  drop_tokens(socket, theirs);
  if (socket.state == IpSocket::kListening) announce(socket);
}

// The newest socket with the most exact addresses. With SO_REUSEPORT, all such share the senders.
IpSocket* Network::receiver_of(int type, Endpoint from, Endpoint to) const {
  std::map<int, std::vector<IpSocket*>> by_exactness;
  for (const auto& [id, socket] : active_) {
    if (socket->type != type || !socket->local.covers(to)) continue;
    if (socket->is_tcp() ? socket->state == IpSocket::kListening
                         : socket->peer == Endpoint{} || socket->peer == from)
      by_exactness[(socket->local == to) + (socket->peer == from)].push_back(socket);
  }
  if (by_exactness.empty()) return nullptr;
  const std::vector<IpSocket*>& best = by_exactness.rbegin()->second;
  if (!best.back()->option(SOL_SOCKET, SO_REUSEPORT)) return best.back();
  return best[from.port % best.size()];
}

void Network::take(const Note& note) {
  std::visit([this](const auto& one) { on(one); }, socket_note::ToSupervisor::decode(note));
}

void Network::on(const socket_note::Accepted& accepted) {
  const auto [id, from, to] = accepted;
  IpSocket* const listener = receiver_of(SOCK_STREAM, from, to);
  if (listener == nullptr) return send(socket_note::Abort{id});
  IpSocket& socket = add(id, listener->family, SOCK_STREAM);
  socket.state = IpSocket::kConnected;
  socket.is_paired = true;
  socket.local = to;
  socket.peer = from;
  socket.options = listener->options;
  socket.lingers = listener->lingers;
  send_timeouts(socket);
  enqueue(*listener, {from, {}, &socket});
}

void Network::on(const socket_note::Datagram& datagram) {
  poll();
  const Endpoint from = datagram.from;
  IpSocket* const socket = receiver_of(SOCK_DGRAM, from, datagram.to);
  if (!datagram.is_refusal) {
    if (socket == nullptr)
      return send_datagram({.from = datagram.to, .to = from, .is_refusal = true});
    if (has_room(*socket, datagram.bytes)) enqueue(*socket, {from, datagram.bytes});
  } else if (socket != nullptr && (socket->peer == from || socket->wants_errors_from(from.ip))) {
    socket->error = ECONNREFUSED;
    add_token(*socket);
  }
}

void Network::on(IpSocket& socket, const socket_note::Connected&) {
  socket.state = IpSocket::kConnected;
  on(socket, socket_note::Taken{socket.id, 0});
}

void Network::on(IpSocket& socket, const socket_note::Acknowledged& acknowledged) {
  PLUMB_ASSERT(acknowledged.total <= socket.written, "acknowledged before it was written");
  socket.acknowledged = acknowledged.total;
}

void Network::on(IpSocket& socket, const socket_note::Taken& taken) {
  PLUMB_ASSERT(taken.size <= socket.unsent, "taken before it was written");
  socket.unsent -= taken.size;
  if (socket.unsent < kSocketBuffer) socket.end.unplug();
  wake();
}

void Network::on(IpSocket& socket, const socket_note::Payload& payload) {
  if (socket.is_closed) return abort(socket, ECONNRESET);
  socket.inbox += payload.bytes;
  flush(socket);
}

void Network::on(IpSocket& socket, const socket_note::Finish&) {
  socket.peer_has_finished = true;
  flush(socket);
}

void Network::on(IpSocket& socket, const socket_note::Failed& failed) {
  const bool is_after_end = socket.peer_has_finished && socket.inbox.empty();
  retire(socket, failed.error == ECONNRESET && is_after_end ? EPIPE : failed.error);
}

void Network::flush(IpSocket& socket) {
  if (socket.end.descriptor() < 0 && !socket.is_closed) return;  // it waits for accept()
  if (!socket.inbox.empty()) {
    const std::size_t count = socket.end.send(socket.inbox);
    if (count == 0) return;
    socket.inbox.erase(0, count);
    send(socket_note::Taken{socket.id, count});
  }
  wake();
  if (!socket.inbox.empty() || !socket.peer_has_finished) return;
  if (!socket.has_finished) return socket.end.finish();
  begin_time_wait(socket);
  retire(socket);
}

void Network::finish(IpSocket& socket) {
  if (!std::exchange(socket.has_finished, true)) {
    ++socket.written;
    socket.has_finished_first = !socket.peer_has_finished;
    send(socket_note::Finish{socket.id});
  }
  socket.end.unplug();
  flush(socket);
}

void Network::abort(IpSocket& socket, int error) {
  send(socket_note::Abort{socket.id});
  for (const Arrival& arrival : std::exchange(socket.queue, {})) {
    if (arrival.connection != nullptr) abort(*arrival.connection);
  }
  retire(socket, error);
}

void Network::retire(IpSocket& socket, int error) {
  // After a failure, the program can still read what has arrived.
  if (error == 0 || socket.is_closed) socket.inbox.clear();
  socket.inbox.shrink_to_fit();
  if (error == 0) {
    socket.end.close();
  } else {
    socket.end.reset();
  }
  socket.error = error;
  socket.has_failed = error != 0;
  socket.state = IpSocket::kOver;
  active_.erase(socket.id);
  wake();
}

void Network::on_close(IpSocket& socket, bool has_unread) {
  const bool must_reset = has_unread || !socket.inbox.empty() ||
                          (socket.lingers.l_onoff != 0 && socket.lingers.l_linger == 0);
  if (socket.state != IpSocket::kConnected || must_reset) return abort(socket);
  socket.is_closed = true;
  socket.end.close();
  finish(socket);
}

void Network::close_all() {
  poll();
  for (const auto& [id, socket] : active_) begin_time_wait(*socket);
}

void Network::poll() {
  std::vector<IpSocket*> sockets;
  std::vector<pollfd> ends;
  for (const auto& [id, socket] : active_) {
    PLUMB_ASSERT(socket->state != IpSocket::kOver, std::to_string(id));
    if (socket->end.descriptor() < 0) continue;
    sockets.push_back(socket);
    ends.push_back(
        {socket->end.descriptor(), socket->inbox.empty() ? short{0} : short{POLLOUT}, 0});
  }
  if (ends.empty() || TEMP_FAILURE_RETRY(::poll(ends.data(), ends.size(), 0)) <= 0) return;
  for (std::size_t i = 0; i < ends.size(); ++i) {
    if (ends[i].revents & POLLHUP) {
      on_close(*sockets[i], ends[i].revents & POLLERR);
    } else if (ends[i].revents & POLLOUT) {
      flush(*sockets[i]);
    }
  }
}

}  // namespace plumbline::supervisor
