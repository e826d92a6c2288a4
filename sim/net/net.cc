#include "sim/net/net.h"

#include <algorithm>
#include <utility>

#include "nodes/base/hash.h"
#include "sim/machine.h"
#include "sim/runtime.h"
#include "sim/simulated_code.h"
#include "sim/trace/text_mask.h"
#include "sim/trace/trace_details.h"

namespace plumbline::sim {
namespace {

// Reports replace "{b:name}({c}, {d})" by the label with the names of its numbers.
constexpr trace::Kind kSend{"net.send", "sends {b:name}({c}, {d}) to n{a}"};
constexpr trace::Kind kDeliver{"net.deliver",
                               "receives {b:name} from n{a}, {d} bytes, content {c:x}"};
constexpr trace::Kind kLost{"net.lost", "{b:name}({c}, {d}) to n{a} is lost"};
constexpr trace::Kind kBlocked{"net.blocked",
                               "{b:name}({c}, {d}) to n{a} is lost on a blocked link"};
constexpr trace::Kind kNobody{"net.nobody",
                              "{b:name}({c}, {d}) to n{a}, which is down, is dropped"};
constexpr trace::Kind kStale{
    "net.stale", "{b:name}({c}, {d}) from n{a} is dropped: the process that it was for has ended"};
constexpr trace::Kind kUnheard{
    "net.unheard", "{b:name}({c}, {d}) from n{a} is dropped: the node does not receive yet"};
constexpr trace::Kind kPeerClosed{"net.closed", "finds the connection from n{a} closed"};
constexpr trace::Kind kLink{
    "link.set", "link n{a} to n{b}: flags {c:x} (1 blocked, 2 clogged), extra delay {d:ms}"};
constexpr trace::Kind kLinkChances{"link.chances",
                                   "link n{a} to n{b}: loss {c} ppm, duplicates and resets {d:x}"};
constexpr trace::Kind kBandwidth{"link.bandwidth",
                                 "its link carries {a} bytes a second each way (0: no limit)"};

// The real transport drops a message that would make its queue for a peer longer than this.
constexpr std::uint64_t kQueueBytesMax = 16 << 20;
// What a lost segment of a stream costs: the usual smallest retransmission time-out of TCP.
constexpr Duration kRetransmission = milliseconds(200);
// The longest first pause of the real transport before it dials again.
constexpr Duration kRedial = milliseconds(20);

std::uint64_t label_hash(const Machine& from, NodeId to, const MessageLabel& label) {
  std::uint64_t hash = combine(hash_name(label.kind), from.id.value);
  hash = combine(hash, std::uint64_t{from.incarnation.value} << 32 | to.value);
  return combine(combine(hash, label.a), label.b);
}

}  // namespace

class Net::Copy {
 public:
  Copy(Net& net, std::uint32_t message, std::uint32_t ticket)
      : net_(&net), message_(message), ticket_(ticket) {}
  Copy(Copy&& other) noexcept
      : net_(std::exchange(other.net_, nullptr)),
        message_(other.message_),
        ticket_(other.ticket_) {}
  Copy& operator=(Copy&&) = delete;
  ~Copy() {
    if (net_ != nullptr) net_->let_go(message_, /*delivered=*/false);
  }
  void operator()() { std::exchange(net_, nullptr)->deliver(message_, ticket_); }
  // It has not left its sender.
  void discard() { std::exchange(net_, nullptr)->let_go(message_, /*delivered=*/true); }

 private:
  Net* net_;
  std::uint32_t message_;
  std::uint32_t ticket_;  // of Mishaps
};

void Net::add_machine(NodeId id) {
  PLUMB_ASSERT(id.value < 65'536);
  if (index_of_.size() <= id.value) index_of_.resize(id.value + 1, kAbsent);
  index_of_[id.value] = static_cast<std::uint32_t>(links_.size());
  const std::size_t count = links_.size() + 1;
  links_.resize(count);
  for (auto& row : links_) {
    while (row.size() < count) row.emplace_back().settings = engine_.options.network;
  }
  using Parcel = Bottleneck::Parcel;
  outgoing_.emplace_back(engine_, [this](Parcel one) {
    Bottleneck& next = incoming_[one.to];
    next.push(std::move(one));
  });
  incoming_.emplace_back(engine_, [](Parcel one) { one.travel(); });
}

Machine* Net::find(NodeId id) const {
  if (id.value >= index_of_.size() || index_of_[id.value] == kAbsent) return nullptr;
  return machines_[index_of_[id.value]].get();
}

Net::Link& Net::link(std::uint32_t from, std::uint32_t to) { return links_[from][to]; }
const Net::Link& Net::link(std::uint32_t from, std::uint32_t to) const { return links_[from][to]; }

// Only what the state of the link does is reported, and not what its usual settings do.
void Net::report(Harm harm, std::uint32_t from, std::uint32_t to) {
  if (!on_harm_) return;
  const network::LinkState& state = link(from, to).state;
  const bool is_by_state = harm == Harm::kBlock  ? state.blocked
                           : harm == Harm::kClog ? state.clogged
                           : harm == Harm::kLoss ? state.loss_ppm > 0
                                                 : state.extra_delay_max.ns > 0;
  if (!is_by_state) return;
  const OutsideScope outside;
  on_harm_(harm, machines_[from]->id, machines_[to]->id);
}

void Net::drop(const Machine& from, NodeId to, const MessageLabel& label, Harm why) {
  const trace::Kind& kind = why == Harm::kDown ? kNobody : why == Harm::kBlock ? kBlocked : kLost;
  engine_.tell(from.id, from.incarnation, kind, to.value, engine_.trace.name(label.kind), label.a,
               label.b);
  if (TraceDetails* details = engine_.trace.details()) {
    details->mishaps.note_loss(engine_.trace.total() - 1, why, from.id, to);
  }
}

void Net::send(Machine& from, NodeId to, MessageLabel label, Bytes payload) {
  const std::string name = engine_.interception.take_message_name();
  engine_.tell(from.id, from.incarnation, kSend, to.value, engine_.trace.name(label.kind), label.a,
               label.b);
  if (on_message_) {
    const OutsideScope outside;
    on_message_(from.id, label.kind, payload);
  }
  const Machine* const receiver = find(to);
  if (receiver == nullptr || !receiver->up()) return drop(from, to, label, Harm::kDown);
  Link& way = link(from.index, receiver->index);
  report(Harm::kBlock, from.index, receiver->index);
  if (way.state.blocked) return drop(from, to, label, Harm::kBlock);
  if (engine_.now < way.reconnects_at) return drop(from, to, label, Harm::kReset);
  if (way.queued_bytes != 0 && way.queued_bytes + payload.size() > kQueueBytesMax)
    return drop(from, to, label, Harm::kLoss);
  const std::uint64_t attempt = attempts_.next(label_hash(from, to, label));
  const network::Fate fate = network::decide(
      way.settings, way.state,
      {from.id, from.incarnation, to, label.kind, label.a, label.b, attempt}, engine_.random);
  report(fate.lost() ? Harm::kLoss : Harm::kDelay, from.index, receiver->index);
  if (fate.lost()) return drop(from, to, label, Harm::kLoss);
  report(Harm::kClog, from.index, receiver->index);
  Hold* const hold =
      engine_.interception.hold_message(from, to, name.empty() ? label.kind : name.c_str());
  const bool travels = hold == nullptr || hold->part == Hold::Part::kCopy;
  const auto copies = static_cast<std::uint32_t>(travels ? fate.copies : 0);
  const std::uint32_t stored = store(from, receiver->index, label, std::move(payload), copies);
  if (hold != nullptr) keep_for_later(from, *receiver, stored, *hold);
  if (!travels) return;
  for (const Duration& delay : fate.deliveries()) {
    way.last_arrival = std::max(way.last_arrival, engine_.now + delay);
    std::uint32_t ticket = 0;
    if (TraceDetails* details = engine_.trace.details()) {
      const Duration& first = *std::ranges::min_element(fate.deliveries());
      ticket = details->mishaps.note_departure({from.id, to, way.settings, way.state, engine_.now,
                                                delay, /*is_chunk=*/false, &delay != &first});
    }
    if (is_narrow(from.index, receiver->index)) {
      queue_message(from, stored, ticket, delay);
    } else if (way.state.clogged) {
      way.held.push_back({delay, /*packet=*/false, receiver->owner(), Copy(*this, stored, ticket),
                          engine_.events});
    } else {
      engine_.post(engine_.now + delay, receiver->owner(), Copy(*this, stored, ticket));
    }
  }
}

bool Net::is_narrow(std::uint32_t from, std::uint32_t to) const {
  return from != to && (outgoing_[from].rate() != 0 || incoming_[to].rate() != 0);
}

bool Net::has_ended(Owner owner) const {
  if (owner.machine == Owner::kNobody) return false;
  const Machine& machine = *machines_[owner.machine];
  return !machine.up() || machine.incarnation.value != owner.incarnation;
}

// The queue of the real transport ends with the process at either end.
void Net::queue_message(const Machine& from, std::uint32_t message, std::uint32_t ticket,
                        Duration delay) {
  const Message& stored = messages_[message];
  const Owner sender = from.owner();
  const Owner receiver = machines_[stored.to]->owner();
  const std::uint64_t bytes = stored.payload.size();
  link(sender.machine, receiver.machine).queued_bytes += bytes;
  auto travel = [=, this, label = MessageLabel{stored.kind, stored.a, stored.b},
                 copy = Copy(*this, message, ticket), sent_in = engine_.events]() mutable {
    Link& way = link(sender.machine, receiver.machine);
    way.queued_bytes -= bytes;
    if (!has_ended(sender))
      return leave_bottleneck(way, {delay, /*packet=*/true, receiver, std::move(copy), sent_in});
    drop(*machines_[sender.machine], machines_[receiver.machine]->id, label, Harm::kLoss);
    copy.discard();
  };
  outgoing_[sender.machine].push({bytes, receiver.machine,
                                  [=, this] { return has_ended(sender) || has_ended(receiver); },
                                  std::move(travel)});
}

// What has waited in one queue also arrives in that order.
void Net::leave_bottleneck(Link& way, Held held) {
  if (way.state.blocked || way.state.clogged) return way.held.push_back(std::move(held));
  way.packet_floor = std::max(way.packet_floor, engine_.now + held.delay);
  engine_.queue.push(way.packet_floor, held.owner, std::move(held.arrive), held.sent_in);
}

void Net::set_bandwidth(const Machine& machine, std::uint64_t bytes_per_second) {
  if (bandwidth(machine) == bytes_per_second) return;
  engine_.tell(machine.id, machine.incarnation, kBandwidth, bytes_per_second);
  outgoing_[machine.index].set_rate(bytes_per_second);
  incoming_[machine.index].set_rate(bytes_per_second);
}

std::uint64_t Net::bandwidth(const Machine& machine) const {
  return incoming_[machine.index].rate();
}

Duration Net::backlog(const Machine& machine) const {
  return incoming_[machine.index].backlog() + outgoing_[machine.index].backlog();
}

void Net::keep_for_later(const Machine& from, const Machine& to, std::uint32_t message,
                         Hold& hold) {
  ++messages_[message].copies;
  const std::uint32_t ticket =
      engine_.interception.ticket_of(hold.fault, hold.part == Hold::Part::kCopy);
  hold.release = [this, message, ticket, sender = from.index, owner = to.owner(),
                  sent_in = engine_.events] {
    Link& way = link(sender, owner.machine);
    if (way.state.blocked || way.state.clogged) {
      way.held.push_back({{}, /*packet=*/false, owner, Copy(*this, message, ticket), sent_in});
    } else {
      engine_.queue.push(engine_.now, owner, Copy(*this, message, ticket), sent_in);
    }
  };
  engine_.interception.record_hold(from, to.id, hold);
}

std::uint32_t Net::note_chunk(std::uint32_t from, std::uint32_t to, TrueTime arrival) {
  TraceDetails* const details = engine_.trace.details();
  if (details == nullptr) return 0;
  const Link& way = link(from, to);
  return details->mishaps.note_departure(
      {machines_[from]->id, machines_[to]->id, way.settings, way.state, engine_.now,
       std::max(arrival, way.packet_floor) - engine_.now, /*is_chunk=*/true});
}

void Net::note_arrival(NodeId sender, std::uint64_t sent_after, std::uint32_t ticket) {
  TraceDetails* const details = engine_.trace.details();
  if (details == nullptr) return;
  engine_.trace.note_arrival(sender, sent_after);
  details->mishaps.note_arrival(engine_.trace.total() - 1, ticket);
}

void Net::close_connections_from(const Machine& sender) {
  for (const auto& other : machines_) close_connection(sender, *other);
}

void Net::reset_connections_of(const Machine& machine) {
  const auto reset = [this](const Machine& from, const Machine& to) {
    if (from.up() && close_connection(from, to)) {
      link(from.index, to.index).reconnects_at = engine_.now + kRedial;
    }
  };
  for (const auto& other : machines_) {
    reset(machine, *other);
    reset(*other, machine);
  }
}

// False if there is none. Its end arrives after the messages in flight, and not through a
// partition.
bool Net::close_connection(const Machine& from, const Machine& to) {
  const Link& way = link(from.index, to.index);
  if (from.id == to.id || way.last_arrival == TrueTime()) return false;
  if (!to.up() || !to.runtime->has_close_handler()) return false;
  const TrueTime arrival = std::max(way.last_arrival, engine_.now + way.settings.delay_max);
  send_packet(from.index, to.index, to.owner(), arrival, [this, peer = from.id, &to] {
    engine_.tell(to.id, to.incarnation, kPeerClosed, peer.value);
    to.runtime->report_close(peer);
  });
  return true;
}

std::uint32_t Net::store(const Machine& from, std::uint32_t to, const MessageLabel& label,
                         Bytes payload, std::uint32_t copies) {
  std::uint32_t slot = 0;
  if (free_.empty()) {
    slot = static_cast<std::uint32_t>(messages_.size());
    messages_.emplace_back();
  } else {
    slot = free_.back();
    free_.pop_back();
  }
  messages_[slot] = {from.id,
                     label.kind,
                     label.a,
                     label.b,
                     to,
                     copies,
                     std::move(payload),
                     engine_.trace.total(),
                     machines_[to]->incarnation};
  return slot;
}

void Net::deliver(std::uint32_t message, std::uint32_t ticket) {
  // The receiver may send, which may move the store, so the payload leaves it first.
  const bool last = messages_[message].copies == 1;
  const Bytes payload = last ? std::move(messages_[message].payload) : messages_[message].payload;
  const Message& stored = messages_[message];
  const NodeId from = stored.from;
  const Machine& to = *machines_[stored.to];
  engine_.tell(to.id, to.incarnation, kDeliver, from.value, engine_.trace.name(stored.kind),
               hash_payload(payload), payload.size());
  note_arrival(from, stored.sent_after, ticket);
  engine_.interception.note_arrival(to.id, from);
  const MessageLabel label{stored.kind, stored.a, stored.b};
  let_go(message, /*delivered=*/true);
  if (to.runtime->deliver(from, payload)) return;
  engine_.tell(to.id, to.incarnation, kUnheard, from.value, engine_.trace.name(label.kind), label.a,
               label.b);
}

void Net::let_go(std::uint32_t message, bool delivered) {
  Message& stored = messages_[message];
  if (!delivered) {
    const Machine& to = *machines_[stored.to];
    engine_.tell(to.id, to.incarnation, kStale, stored.from.value, engine_.trace.name(stored.kind),
                 stored.a, stored.b);
    if (TraceDetails* details = engine_.trace.details()) {
      engine_.trace.note_arrival(stored.from, stored.sent_after);
      details->mishaps.note_loss_by_death(engine_.trace.total() - 1, to.id, stored.receiver);
    }
  }
  if (--stored.copies > 0) return;
  stored.payload = {};
  free_.push_back(message);
}

void Net::send_packet(std::uint32_t from, std::uint32_t to, Owner owner, TrueTime arrival,
                      UniqueFunction<void()> arrive, std::optional<std::uint64_t> sent_in,
                      std::uint64_t bytes) {
  const std::uint64_t event = sent_in.value_or(engine_.events);
  Link& way = link(from, to);
  report(Harm::kBlock, from, to);
  report(Harm::kClog, from, to);
  if (is_narrow(from, to)) {
    Held held{arrival - engine_.now, /*packet=*/true, owner, std::move(arrive), event};
    outgoing_[from].push({bytes, to, [this, owner] { return has_ended(owner); },
                          [this, from, to, held = std::move(held)]() mutable {
                            leave_bottleneck(link(from, to), std::move(held));
                          }});
  } else if (way.state.clogged || way.state.blocked) {
    way.held.push_back({arrival - engine_.now, /*packet=*/true, owner, std::move(arrive), event});
  } else {
    engine_.queue.push(std::max(arrival, way.packet_floor), owner, std::move(arrive), event);
  }
}

Duration Net::packet_delay(std::uint32_t from, std::uint32_t to, const Key& key) {
  const Link& way = link(from, to);
  const std::uint64_t loss = std::uint64_t{way.settings.loss_ppm} + way.state.loss_ppm;
  const bool lost = engine_.random.chance(key.of("stream.loss"), loss);
  const std::uint64_t rank = engine_.random.below(key.of("stream.delay"), network::kRanks);
  const Duration delay = network::delay_at(way.settings, way.state, rank);
  report(Harm::kDelay, from, to);
  if (lost) report(Harm::kLoss, from, to);
  return lost ? delay + kRetransmission : delay;
}

void Net::set_state(std::uint32_t from, std::uint32_t to, const network::LinkState& state) {
  Link& way = link(from, to);
  if (way.state == state) return;
  way.state = state;
  const NodeId sender = machines_[from]->id;
  const NodeId receiver = machines_[to]->id;
  const std::uint64_t flags = (state.blocked ? 1U : 0U) | (state.clogged ? 2U : 0U);
  engine_.tell({}, {}, kLink, sender.value, receiver.value, flags,
               static_cast<std::uint64_t>(state.extra_delay_max.ns));
  engine_.tell({}, {}, kLinkChances, sender.value, receiver.value, state.loss_ppm,
               std::uint64_t{state.duplicate_ppm} << 32 | state.reset_ppm);
  if (!state.blocked && !state.clogged) release(way);
}

void Net::release(Link& way) {
  std::vector<Held> released = std::move(way.held);
  way.held.clear();
  for (Held& held : released) {
    TrueTime arrival = engine_.now + held.delay;
    if (held.packet) {
      arrival = std::max(arrival, way.packet_floor);
      way.packet_floor = arrival;
    }
    engine_.queue.push(arrival, held.owner, std::move(held.arrive), held.sent_in);
  }
}

const network::LinkState& Net::state(std::uint32_t from, std::uint32_t to) const {
  return link(from, to).state;
}

void Net::set_settings(std::uint32_t from, std::uint32_t to,
                       const network::LinkSettings& settings) {
  link(from, to).settings = settings;
}

}  // namespace plumbline::sim
