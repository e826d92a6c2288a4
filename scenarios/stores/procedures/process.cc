#include "scenarios/stores/procedures/process.h"

#include <algorithm>

#include "nodes/base/hex.h"
#include "nodes/base/little_endian.h"
#include "nodes/service/directory/rival.h"
#include "nodes/world/memory_budget.h"

namespace plumbline::procedures {
namespace {

constexpr Duration kCallPauseMin = milliseconds(50);

}  // namespace

Process::Process(Site& site, Machine& machine, World& world)
    : site_(site), world_(world), machine_(machine), unit_(machine.unit) {
  machine.advice.reset();
}

void Process::begin(std::function<Status(Yield&)> run) {
  world_.tasks.spawn("main", [this, run = std::move(run)](Yield& yield) {
    if (const Status started = run(yield); !started) exit(started.error());
  });
}

World& Process::listen_as(NodeId node) {
  if (!machine_.is_staging) machine_.node = node;
  machine_.has_run = true;
  world_.tasks.call_at(world_.clock.now(), [this] { call_peers(); });
  return node_world_.emplace(World{node, world_.incarnation, world_.clock, world_.tasks, *this,
                                   *this, world_.disk, world_.random, world_.workers, world_.trace,
                                   memory_of(world_), world_.connection_threads});
}

Process* Process::callee_at(const Address& peers) const {
  return machine_.silence == Machine::Silence::kNone ? site_.process_at(peers) : nullptr;
}

void Process::exit(const Error& error) {
  if (error.advice) machine_.advice = {*error.advice, machine_.node};
  site_.tell(machine_, "exits: " + error.sentence());
  world_.tasks.halt(error.message());
}

void Process::confirm() {
  must_confirm_ = true;
  if (machine_.command) machine_.command->is_confirmed = true;
}

void Process::finish(const std::string& text) {
  if (site_.simulation.is_dying(machine_.id)) return;
  world_.tasks.halt(text);
  // What the command has reported is durable, also if an interrupted one has written it.
  if (std::exchange(machine_.command, std::nullopt)) site_.simulation.power_loss(machine_.id);
}

Status Process::end_init(const Result<std::uint64_t>& identity,
                         const std::function<std::uint64_t()>& found) {
  if (!identity) {
    // The interrupted command may have got far enough. The operator then starts the node.
    if (is_repeat_ && identity.error().code == Errc::kInvalid) site_.last_created = found();
    return identity.error();
  }
  site_.last_created = *identity;
  site_.tell(machine_, "has created the cluster " + hex16(*identity));
  finish("has created a cluster");
  return {};
}

TakeNotice Process::notices() {
  return [this](const Notice& notice) { site_.tell(machine_, notice.text); };
}

TakeAdvice Process::advice() {
  return [this](const Advice& advice) { machine_.advice = advice; };
}

bool Process::calls(const Process& other) const {
  const auto link = links_.find(other.node());
  return link != links_.end() && callee_at(link->second.address) == &other;
}

void Process::note_survivors() {
  machine_.began_empty = true;
  for (const Process* const other : site_.processes()) {
    if (other->store() != 0 && other->counts(node()) && (calls(*other) || other->calls(*this)))
      survivors_.insert(other->life());
  }
}

bool Process::may_have_founded() const {
  if (!machine_.began_empty) return false;
  // A node of a ring with a discovery lists only itself.
  if (unit_.restore || site_.discovery != nullptr || unit_.peers.size() == 1) return true;
  return !unit_.peers.empty() && std::ranges::all_of(unit_.peers, [this](const auto& listed) {
    return site_.machines.at(listed.first.value - 1).began_empty;
  });
}

bool Process::has_ignored_survivor() const {
  return std::ranges::any_of(site_.processes(), [this](const Process* other) {
    return survivors_.contains(other->life()) && other->store() != store();
  });
}

bool Process::is_alive(const Life& life) const {
  return life.first && site_.simulation.is_up(life.first) &&
         site_.simulation.incarnation(life.first) == life.second;
}

void Process::set_peer(NodeId peer, const Address& address) {
  if (peer != node() && links_[peer].address != address)
    links_[peer] = {address, world_.clock.now()};
}

bool Process::reaches(NodeId peer) const {
  return links_.contains(peer) && is_alive(links_.at(peer).peer);
}

bool Process::has_double_at(Yield& /*yield*/, const Address& address) {
  const Process* const other = callee_at(address);
  return other != nullptr && other != this && other->node() == node() &&
         (store() == 0 || store() == other->store());
}

void Process::call_peers() {
  if (std::exchange(must_confirm_, false))
    begin([this](Yield& yield) { return directory::confirm_cluster(yield, world_.disk); });
  const Instant now = world_.clock.now();
  for (auto& [peer, link] : links_) {
    if (is_alive(link.peer) || now < link.next_call) continue;
    link.pause = std::clamp(link.pause * 2, kCallPauseMin, kCallPauseMax);
    link.next_call = now + link.pause;
    Process* const other = callee_at(link.address);
    if (other == nullptr || other->node() != peer) continue;
    link = {.address = link.address, .next_call = now, .peer = other->life()};
    greeted_by(peer, other->store() != 0);
    other->greeted_by(node(), store() != 0);
    // A node calls back at once.
    if (other->links_.contains(node())) other->links_.at(node()).next_call = {};
  }
  world_.tasks.call_at(now + kCallPauseMin, [this] { call_peers(); });
}

void Process::send(NodeId to, MessageLabel label, Bytes payload) {
  if (!reaches(to)) return;
  append_number(payload, node().value);
  world_.transport.send(links_.at(to).peer.first, label, std::move(payload));
}

void Process::set_receiver(Receiver receiver) {
  world_.transport.set_receiver(
      [this, receiver = std::move(receiver)](NodeId from, BytesView bytes) mutable {
        const std::size_t size = bytes.size() - sizeof(NodeId);
        receiver(senders_[from] = number_at<NodeId>(bytes, size), bytes.substr(0, size));
      });
}

void Process::set_close_handler(CloseHandler handler) {
  world_.transport.set_close_handler([this, handler = std::move(handler)](NodeId from) mutable {
    if (senders_.contains(from)) handler(senders_.at(from));
  });
}

Result<std::unique_ptr<Listener>> Process::listen(const Address& address) {
  if (address == machine_.clients) serves_clients();
  return world_.streams.listen(address);
}

// Nothing listens at the port for peers, so such a call is refused.
std::optional<Address> Process::route_to(NodeId node) const {
  if (!reaches(node)) return Address{machine_.clients.host, kPeerPort};
  return site_.machines.at(links_.at(node).peer.first.value - 1).clients;
}

}  // namespace plumbline::procedures
