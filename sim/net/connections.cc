#include "sim/net/connections.h"

#include <algorithm>
#include <cstring>

#include "nodes/base/hash.h"
#include "sim/net/stream_port.h"
#include "sim/runtime.h"
#include "sim/trace/text_mask.h"

namespace plumbline::sim {
namespace {

constexpr trace::Kind kConnect{"stream.connect", "connects to {a:name} port {b}, connection {c}"};
constexpr trace::Kind kAccepted{"stream.accepted", "connection {a} is accepted"};
constexpr trace::Kind kRefused{"stream.refused", "connection {a} is refused"};
constexpr trace::Kind kChunk{"stream.chunk",
                             "connection {a}: {c} bytes arrive, content {d:x}, side {b}"};
constexpr trace::Kind kFinished{"stream.finished", "connection {a}: side {b} has finished writing"};
constexpr trace::Kind kReset{"stream.reset", "connection {a} breaks at side {b}"};

constexpr std::size_t kChunkBytesMax = 16 * 1024;
// One chunk in this many is cut at any byte, so that readers meet frames in pieces; the others are
// as large as can be.
constexpr std::uint64_t kCutOneIn = 8;
// Read bytes are reported in lumps of a quarter of a window at most, as TCP does.
constexpr std::uint64_t kFreedShare = 4;
// A backlog keeps its spacing up to this time, so that a late request can take effect before its
// cancellation arrives.
constexpr Duration kBacklogSpreadMax = milliseconds(100);
constexpr Duration kSynRetry = seconds(1);

int other(int side) { return 1 - side; }

}  // namespace

Machine* Connections::find(std::string_view name) const {
  for (const auto& machine : machines_) {
    if (machine->name == name) return machine.get();
  }
  return nullptr;
}

bool Connections::alive(const Owner& owner) const {
  const Machine& machine = *machines_[owner.machine];
  return machine.up() && machine.incarnation.value == owner.incarnation &&
         !machine.runtime->ending();
}

Result<std::unique_ptr<Listener>> Connections::listen(Machine& machine, const Address& address) {
  if (address.host != machine.name) {
    return Error{Errc::kInvalid, address.host + " is not an address of " + machine.name};
  }
  const auto [place, fresh] = listeners_.try_emplace({machine.index, address.port}, nullptr);
  if (!fresh) return Error{Errc::kExists, machine.name + ":" + std::to_string(address.port)};
  auto listener = std::make_unique<SimListener>(*this, machine.owner(), address.port);
  place->second = listener.get();
  return std::unique_ptr<Listener>(std::move(listener));
}

void Connections::close(SimListener& listener) {
  const auto found = listeners_.find({listener.owner().machine, listener.port()});
  if (found != listeners_.end() && found->second == &listener) listeners_.erase(found);
}

Result<std::unique_ptr<Stream>> Connections::connect(Yield& yield, Machine& machine,
                                                     const Address& address, Route route) {
  Machine* const server = find(address.host);
  if (server == nullptr) return Error{Errc::kRefused, "no node is called " + address.host};
  const Key nameless =
      Key("stream").with(machine.id).with(machine.incarnation).with(server->id).with(address.port);
  const auto connection =
      std::make_shared<Connection>(nameless.with(attempts_.next(nameless.hash())).counted());
  connection->number = next_number_++;
  connection->route = route;
  connection->ends[0].is_socket = route.source != 0;
  connection->ends[0].owner = machine.owner();
  connection->ends[1].owner = server->owner();
  open_.emplace(connection->number, connection);
  auto stream = std::make_unique<SimStream>(*this, connection, 0);
  engine_.tell(machine.id, machine.incarnation, kConnect, engine_.trace.name(server->name),
               address.port, connection->number);
  send_syn(connection, address.port);
  ConnectionEnd& end = connection->ends[0];
  while (connection->state == Connection::State::kConnecting && !end.broken) {
    end.reader = yield.waker();
    yield.suspend();
  }
  if (connection->state == Connection::State::kRefused) return Error{Errc::kRefused, address.host};
  if (end.broken) return Errc::kReset;
  return std::unique_ptr<Stream>(std::move(stream));
}

// Nobody's event, for whoever answers is known only when it arrives: a listener, or the machine
// that has none.
void Connections::send_syn(const Shared& connection, std::uint16_t port) {
  const std::uint32_t server = connection->ends[1].owner.machine;
  net_.send_packet(connection->ends[0].owner.machine, server, Owner{},
                   arrival(*connection, 0, control_key(*connection, 0)),
                   [this, connection, server, port] { syn_arrived(connection, server, port); });
}

void Connections::syn_arrived(const Shared& connection, std::uint32_t server, std::uint16_t port) {
  const Machine& machine = *machines_[server];
  const auto found = listeners_.find({server, port});
  // The client may have given up meanwhile.
  if (!connection->ends[0].attached) return;
  connection->ends[1].owner = machine.owner();
  const bool listens = found != listeners_.end() && machine.up() && !machine.runtime->ending();
  const Admission admission = listens ? found->second->admit(*connection) : Admission::kRefuse;
  if (admission == Admission::kIgnore) {
    engine_.post(engine_.now + kSynRetry, Owner{},
                 [this, connection, port] { send_syn(connection, port); });
    return;
  }
  const bool accepted = admission == Admission::kAccept;
  engine_.tell(machine.id, machine.incarnation, accepted ? kAccepted : kRefused,
               connection->number);
  if (accepted) {
    connection->ends[1].is_socket = found->second->is_socket;
    found->second->push(std::make_unique<SimStream>(*this, connection, 1));
  } else {
    connection->ends[1].broken = true;
  }
  const auto answer = accepted ? Connection::State::kOpen : Connection::State::kRefused;
  send_control(connection, 1, {}, [this, connection, answer] {
    connection->state = answer;
    if (answer == Connection::State::kRefused) connection->ends[0].broken = true;
    wake_all(connection->ends[0]);
  });
}

Key Connections::packet_key(const Connection& connection, int side, std::uint64_t place) const {
  return connection.identity.with(static_cast<std::uint64_t>(side)).with(place);
}

// Control packets are named by numbers that no byte of the stream has.
Key Connections::control_key(Connection& connection, int side) const {
  return packet_key(connection, side, UINT64_MAX - connection.control_packets++);
}

TrueTime Connections::arrival(Connection& connection, int side, const Key& key) {
  ConnectionEnd& from = connection.ends[side];
  const Duration delay =
      net_.packet_delay(from.owner.machine, connection.ends[other(side)].owner.machine, key);
  from.last_arrival = std::max(from.last_arrival, engine_.now + delay);
  return from.last_arrival;
}

void Connections::send_control(const Shared& connection, int side, Duration silence,
                               UniqueFunction<void()> arrive) {
  const TrueTime when = arrival(*connection, side, control_key(*connection, side)) + silence;
  // A timeout is no packet. On a clogged link, all later packets would have to wait for it.
  if (silence.ns > 0) {
    const Owner waiting = connection->ends[other(side)].owner;
    engine_.queue.push(when, waiting, std::move(arrive), engine_.events);
    return;
  }
  send_packet(*connection, side, when, std::move(arrive));
}

void Connections::send_packet(const Connection& connection, int side, TrueTime arrival,
                              UniqueFunction<void()> arrive, std::uint64_t bytes) {
  if (const auto held = backlogs_.find({connection.number, side}); held != backlogs_.end()) {
    return held->second.packets.push_back({arrival, std::move(arrive), engine_.events, bytes});
  }
  const Owner to = connection.ends[other(side)].owner;
  net_.send_packet(connection.ends[side].owner.machine, to.machine, to, arrival, std::move(arrive),
                   {}, bytes);
}

// Bytes stay in order, so all that follows on this connection waits too. Other connections go on.
void Connections::intercept_call(const Shared& connection) {
  const std::uint64_t number = connection->number;
  if (backlogs_.contains({number, 0}) || backlogs_.contains({number, 1})) return;
  const Machine& client = *machines_[connection->ends[0].owner.machine];
  const Machine& server = *machines_[connection->ends[1].owner.machine];
  Hold* const hold = engine_.interception.hold_call(client, server);
  if (hold == nullptr) return;
  const int side = hold->part == Hold::Part::kAnswer ? 1 : 0;
  backlogs_[{number, side}] = {hold->fault, engine_.now};
  hold->release = [this, connection, side] { release_backlog(*connection, side); };
  engine_.interception.record_hold(client, server.id, *hold);
}

void Connections::release_backlog(Connection& connection, int side) {
  Backlog backlog = std::move(backlogs_.extract({connection.number, side}).mapped());
  ConnectionEnd& from = connection.ends[side];
  const Owner to = connection.ends[other(side)].owner;
  for (Backlog::Packet& packet : backlog.packets) {
    const Duration spacing = std::min(packet.arrival - backlog.since, kBacklogSpreadMax);
    from.last_arrival = std::max({from.last_arrival, packet.arrival, engine_.now + spacing});
    net_.send_packet(from.owner.machine, to.machine, to, from.last_arrival,
                     std::move(packet.arrive), packet.sent_in, packet.bytes);
  }
}

Result<std::size_t> Connections::read(Yield& yield, Connection& connection, int side,
                                      std::span<char> into) {
  return yield.run_steps([&] { return read_or_rest(yield, connection, side, into); });
}

Result<std::size_t> Connections::read_or_rest(Yield& yield, Connection& connection, int side,
                                              std::span<char> into) {
  ConnectionEnd& end = connection.ends[side];
  if (!alive(end.owner)) return Errc::kCrashed;
  if (std::exchange(end.has_waited, false) && end.reader.fiber == yield.waker().fiber)
    engine_.interception.stall_at_port(yield, *machines_[end.owner.machine], "after a read");
  if (!end.broken && end.inbox.empty() && !end.peer_finished) {
    end.reader = yield.rest();
    end.has_waited = true;
    return std::size_t{0};
  }
  if (end.broken) return Errc::kReset;
  const std::size_t count = std::min(into.size(), end.inbox.size() - end.read_position);
  std::memcpy(into.data(), end.inbox.data() + end.read_position, count);
  end.read_position += count;
  if (end.read_position == end.inbox.size()) {
    end.inbox.clear();
    end.read_position = 0;
  }
  end.freed += count;
  if (end.freed * kFreedShare >= engine_.options.stream_window_bytes) {
    tell_freed(open_.at(connection.number), side);
  }
  return count;
}

void Connections::tell_freed(const Shared& connection, int side) {
  const std::uint64_t freed = std::exchange(connection->ends[side].freed, 0);
  send_control(connection, side, {}, [connection, side, freed] {
    ConnectionEnd& writer = connection->ends[other(side)];
    writer.outstanding -= freed;
    while (!writer.writers.empty()) {
      writer.writers.front().wake();
      writer.writers.pop_front();
    }
  });
}

Status Connections::write(Yield& yield, const Shared& connection, int side, BytesView bytes) {
  ConnectionEnd& end = connection->ends[side];
  PLUMB_ASSERT(!end.finished, "written after finish_writing()");
  if (!alive(end.owner)) return Errc::kCrashed;
  if (side == 0 && !end.broken) intercept_call(connection);
  return yield.run_steps([&] { return write_or_rest(yield, connection, side, bytes); });
}

Status Connections::write_or_rest(Yield& yield, const Shared& connection, int side,
                                  BytesView& bytes) {
  ConnectionEnd& end = connection->ends[side];
  if (!alive(end.owner)) return Errc::kCrashed;
  const std::uint64_t window = engine_.options.stream_window_bytes;
  while (!bytes.empty() && !end.broken) {
    if (end.outstanding >= window) {
      std::erase_if(end.writers, [](const fiber::Waker& one) { return !one.is_pending(); });
      end.writers.push_back(yield.rest());
      return {};
    }
    const std::size_t room =
        std::min<std::uint64_t>({bytes.size(), window - end.outstanding, kChunkBytesMax});
    const std::size_t count = cut(packet_key(*connection, side, end.sent), room);
    if (!send_chunk(connection, side, bytes.substr(0, count))) reset(connection, side);
    probe(connection, side);
    bytes.remove_prefix(count);
  }
  if (end.broken) return Errc::kReset;
  return {};
}

std::size_t Connections::cut(const Key& key, std::size_t available) {
  if (available < 2) return available;
  if (engine_.random.below(key.of("stream.cut"), kCutOneIn) != 0) return available;
  return engine_.random.between(key.of("stream.cut_at"), 1, available - 1);
}

bool Connections::send_chunk(const Shared& connection, int side, BytesView bytes) {
  ConnectionEnd& end = connection->ends[side];
  const ConnectionEnd& peer = connection->ends[other(side)];
  const Key key = packet_key(*connection, side, end.sent);
  const std::uint32_t from = end.owner.machine;
  const std::uint32_t reset_ppm = net_.state(from, peer.owner.machine).reset_ppm;
  end.sent += bytes.size();
  end.outstanding += bytes.size();
  const bool breaks = engine_.random.chance(key.of("stream.reset"), reset_ppm);
  if (breaks)
    bytes = bytes.substr(0, engine_.random.below(key.of("stream.reset_at"), bytes.size() + 1));
  const TrueTime when = arrival(*connection, side, key);
  const auto held = backlogs_.find({connection->number, side});
  const std::uint32_t ticket =
      held == backlogs_.end()
          ? net_.note_chunk(from, peer.owner.machine, when)
          : engine_.interception.ticket_of(held->second.fault, /*is_repetition=*/false);
  send_packet(
      *connection, side, when,
      [this, connection, side, ticket, blob = Blob(bytes), sent_after = engine_.trace.total()] {
        chunk_arrived(*connection, other(side), blob.view(), sent_after, ticket);
      },
      bytes.size());
  return !breaks;
}

void Connections::chunk_arrived(Connection& connection, int side, BytesView bytes,
                                std::uint64_t sent_after, std::uint32_t ticket) {
  ConnectionEnd& end = connection.ends[side];
  if (end.broken) return;
  const Machine& machine = *machines_[end.owner.machine];
  engine_.tell(machine.id, machine.incarnation, kChunk, connection.number,
               static_cast<std::uint64_t>(side), bytes.size(), hash_payload(bytes));
  const NodeId sender = machines_[connection.ends[other(side)].owner.machine]->id;
  net_.note_arrival(sender, sent_after, ticket);
  engine_.interception.note_arrival(machine.id, sender);
  end.inbox.append(bytes);
  end.reader.wake();
}

void Connections::finish_writing(const Shared& connection, int side) {
  ConnectionEnd& end = connection->ends[side];
  if (end.finished || end.broken || !alive(end.owner)) return;
  end.finished = true;
  send_finish(connection, side);
  probe(connection, side);
}

void Connections::send_finish(const Shared& connection, int side) {
  send_control(connection, side, {}, [this, connection, side] {
    ConnectionEnd& peer = connection->ends[other(side)];
    if (peer.broken) return;
    const Machine& machine = *machines_[peer.owner.machine];
    engine_.tell(machine.id, machine.incarnation, kFinished, connection->number,
                 static_cast<std::uint64_t>(side));
    peer.peer_finished = true;
    wake_all(peer);
  });
}

void Connections::reset(const Shared& connection, int side) {
  ConnectionEnd& end = connection->ends[side];
  if (end.broken || !alive(end.owner)) return;
  break_end(*connection, side);
  send_reset(connection, side);
}

void Connections::send_reset(const Shared& connection, int side) {
  send_control(connection, side, {},
               [this, connection, side] { break_end(*connection, other(side)); });
}

// The probe follows the last packet. It is nobody's event, because a kernel answers for a process
// that is paused or has been killed.
void Connections::probe(const Shared& connection, int side) {
  const ConnectionEnd& end = connection->ends[side];
  if (!end.is_socket || end.broken) return;
  const std::uint64_t sequence = end.sequence();
  const bool is_keepalive = sequence == end.acknowledged;
  send_probe_packet(*connection, side, Owner{}, std::max(engine_.now, end.last_arrival),
                    [=, this] { probe_arrived(connection, side, sequence, is_keepalive); });
}

void Connections::probe_arrived(const Shared& connection, int side, std::uint64_t sequence,
                                bool is_keepalive) {
  ConnectionEnd& end = connection->ends[side];
  const ConnectionEnd& peer = connection->ends[other(side)];
  if (!machines_[peer.owner.machine]->has_power) return;
  const bool was_read =
      peer.orphan && !is_keepalive && std::min(sequence, end.sent) <= peer.orphan->read;
  if (peer.death != ConnectionEnd::Death::kNone && !was_read)
    return send_reset(connection, other(side));
  const Key key = packet_key(*connection, side, end.probes++).with(hash_name("acknowledgement"));
  const Duration delay = net_.packet_delay(peer.owner.machine, end.owner.machine, key);
  send_probe_packet(*connection, other(side), end.owner, engine_.now + delay,
                    [connection, &end, sequence] {
                      PLUMB_ASSERT(sequence <= end.sequence(), "acknowledged before it was sent");
                      end.acknowledged = std::max(end.acknowledged, sequence);
                      if (!end.broken && end.on_acknowledgement) end.on_acknowledgement();
                    });
}

// Such a packet has no place among the bytes, so it delays none and is in no backlog.
void Connections::send_probe_packet(Connection& connection, int side, Owner owner, TrueTime arrival,
                                    UniqueFunction<void()> arrive) {
  net_.send_packet(connection.ends[side].owner.machine, connection.ends[other(side)].owner.machine,
                   owner, arrival, std::move(arrive));
}

// What has not left yet needs an acknowledgement first, so it waits for both directions.
void Connections::close_after_kill(const Shared& connection, int side) {
  const ConnectionEnd& end = connection->ends[side];
  const ConnectionEnd& peer = connection->ends[other(side)];
  if (!alive(peer.owner)) return;
  if (!end.orphan) return send_reset(connection, side);
  if (end.orphan->unsent.empty()) return send_rest(connection, side);
  send_probe_packet(*connection, other(side), Owner{}, engine_.now,
                    [this, connection, side] { send_rest(connection, side); });
}

// No window is needed, because the peer's inbox has no limit and nobody waits for room.
void Connections::send_rest(const Shared& connection, int side) {
  ConnectionEnd& end = connection->ends[side];
  const Bytes unsent = std::exchange(end.orphan->unsent, {});
  for (std::size_t done = 0; done < unsent.size(); done += kChunkBytesMax) {
    if (!send_chunk(connection, side, BytesView(unsent).substr(done, kChunkBytesMax)))
      return send_reset(connection, side);
  }
  if (!std::exchange(end.finished, true)) send_finish(connection, side);
  // Only a socket sends the probes by which it learns that nobody reads any more.
  if (!connection->ends[other(side)].is_socket) send_reset(connection, side);
}

void Connections::break_end(Connection& connection, int side) {
  ConnectionEnd& end = connection.ends[side];
  if (end.broken) return;
  const Machine& machine = *machines_[end.owner.machine];
  engine_.tell(machine.id, machine.incarnation, kReset, connection.number,
               static_cast<std::uint64_t>(side));
  end.broken = true;
  end.inbox.clear();
  end.read_position = 0;
  if (alive(end.owner)) wake_all(end);
}

void Connections::break_both(const Shared& connection) {
  break_end(*connection, 0);
  break_end(*connection, 1);
}

void Connections::wake_all(ConnectionEnd& end) {
  end.reader.wake();
  const std::deque<fiber::Waker> writers = std::move(end.writers);
  end.writers.clear();
  for (const fiber::Waker& writer : writers) writer.wake();
}

void Connections::detach(const Shared& connection, int side) {
  ConnectionEnd& end = connection->ends[side];
  const bool quiet = end.finished && end.peer_finished;
  if (!quiet) reset(connection, side);
  if (end.is_socket && end.death == ConnectionEnd::Death::kProcess)
    close_after_kill(connection, side);
  end.attached = false;
  end.broken = true;
  forget_if_over(*connection);
}

void Connections::forget_if_over(Connection& connection) {
  if (!connection.ends[0].attached && !connection.ends[1].attached) open_.erase(connection.number);
}

void Connections::node_died(const Machine& machine, bool silently) {
  const Duration silence = silently ? engine_.options.dead_peer_timeout : Duration{};
  const std::map<std::uint64_t, Shared> all = open_;
  for (const auto& [number, connection] : all) {
    for (const int side : {0, 1}) {
      ConnectionEnd& end = connection->ends[side];
      const ConnectionEnd& peer = connection->ends[other(side)];
      if (end.owner.machine != machine.index || end.broken) continue;
      // The machine knows nothing yet of a socket whose first packet is under way.
      if (peer.is_socket && !end.attached) continue;
      end.broken = true;
      end.death = silently ? ConnectionEnd::Death::kPower : ConnectionEnd::Death::kProcess;
      // Both ends may be on the machine that died.
      if (!alive(peer.owner)) continue;
      // detach() closes the socket of a killed process, and probe() finds a peer without power.
      if (silently ? peer.is_socket : end.is_socket) continue;
      send_control(connection, side, silence,
                   [this, connection = connection, side] { break_end(*connection, other(side)); });
    }
  }
}

void Connections::reset_all_of(const Machine& machine) {
  const std::map<std::uint64_t, Shared> all = open_;
  for (const auto& [number, connection] : all) {
    const std::uint32_t client = connection->ends[0].owner.machine;
    const std::uint32_t server = connection->ends[1].owner.machine;
    if (client == server && connection->route.source != 0) continue;  // a loopback never fails
    if (client == machine.index || server == machine.index) break_both(connection);
  }
}

std::vector<NodeId> Connections::peers_of(const Machine& machine) const {
  std::vector<NodeId> peers;
  for (const auto& [number, connection] : open_) {
    for (const int side : {0, 1}) {
      const ConnectionEnd& end = connection->ends[side];
      const bool is_own = end.owner.machine == machine.index && alive(end.owner);
      // A server holds its end before the client has heard of that.
      if (is_own && end.attached && (side == 1 || connection->state == Connection::State::kOpen))
        peers.push_back(machines_[connection->ends[1 - side].owner.machine]->id);
    }
  }
  return peers;
}

}  // namespace plumbline::sim
