// The ring has the parts of Dynamo (DeCandia et al., SOSP 2007): consistent hashing, N copies of
// each key, quorums of R and W, hinted handoff and anti-entropy. Unlike Dynamo, it has strict
// quorums, totally ordered versions in place of vector clocks, and one agreed list of members for
// each epoch. processor.cc has the path of a request.

#include "nodes/ring/node.h"

#include <string>
#include <utility>

#include "nodes/base/hex.h"
#include "nodes/ring/codec.h"
#include "nodes/ring/hints.h"
#include "nodes/ring/membership.h"
#include "nodes/ring/owner.h"
#include "nodes/ring/peers.h"
#include "nodes/ring/repair.h"
#include "nodes/ring/scanner.h"

namespace plumbline::ring {
namespace {

constexpr trace::Kind kForeignMessage{"ring.foreign_message",
                                      "ignores a message of n{a}, which has another format"};

std::string names_of(const std::vector<hash_ring::Member>& members) {
  std::string names;
  for (const hash_ring::Member& member : members) names += " " + member.name;
  return names;
}

}  // namespace

Node::Node(World& world, Options options, Parts parts, std::function<void()> ready)
    : world_(world),
      options_(std::move(options)),
      parts_(std::move(parts)),
      local_(world, options_, *parts_.storage),
      remote_(world, options_, local_, *parts_.carrier,
              [this](NodeId from, Message message) { dispatch(from, std::move(message)); }),
      owner_(std::make_unique<Owner>(world, options_, local_, remote_)),
      repair_(std::make_unique<Repair>(world, options_, local_, remote_)),
      hints_(std::make_unique<Hints>(world, options_, local_, remote_, *repair_)),
      processor_(world, options_, local_, remote_, *hints_),
      scanner_(std::make_unique<Scanner>(world, options_, local_, remote_, *repair_, processor_)),
      membership_(std::make_unique<Membership>(world, options_, local_, remote_, *repair_,
                                               parts_.discovery.get())),
      peers_(std::make_unique<Peers>(world, options_, local_, remote_, *membership_)) {
  PLUMB_ASSERT(!problem_of(options_), *problem_of(options_));
  local_.on_view([this] { announce_view(); });
  world.tasks.spawn("ring", [this, ready = std::move(ready)](Yield& yield) {
    if (const Status started = start(yield); !started) {
      options_.refused(started.error());
      return world_.tasks.halt(started.error().message());
    }
    ready();
    hints_->run(yield);
  });
}

Node::~Node() = default;

Status Node::start(Yield& yield) {
  if (!parts_.discovery && options_.founders.size() <= 1) local_.halt_on_damage();
  Status done = local_.open(yield);
  if (!done) return done;
  peers_->start();
  done = membership_->start(yield);
  if (!done) return done;
  repair_->start([this] { membership_->wake(); });
  world_.transport.set_receiver([this](NodeId from, BytesView payload) { receive(from, payload); });
  return parts_.controller ? parts_.controller->start(*this) : Status();
}

void Node::deregister(Yield& yield) {
  if (parts_.controller) parts_.controller->drain_callers(yield);
  if (!local_.is_full()) local_.update(yield, [](State&) {});  // stores what it has seen of others
  const Status done = parts_.discovery ? parts_.discovery->deregister(yield) : Status();
  if (!done) options_.notice({.text = "could not deregister: " + done.error().detail});
}

void Node::announce_view() {
  const hash_ring::Record& record = local_.record();
  if (std::exchange(announced_protocol_, record.protocol) < record.protocol) {
    options_.notice({Notice::Level::kInfo, "uses protocol " + std::to_string(record.protocol) +
                                               " in the ring " + hex16(record.identity)});
  }
  if (std::exchange(announced_epoch_, record.epoch) == record.epoch) return;
  std::map<NodeId, hash_ring::Addresses> book = options_.book;
  book.insert(record.addresses.begin(), record.addresses.end());
  book.erase(world_.self);
  for (const auto& [node, addresses] : book) parts_.carrier->set_addresses(node, addresses);
  if (parts_.discovery) {
    std::string text = "has epoch " + std::to_string(record.epoch) + ":" + names_of(record.members);
    if (!record.next.empty())
      text += std::string(", ") + name_of(record.step) + " to" + names_of(record.next);
    if (local_.state().joined && !record.nodes().contains(world_.self)) {
      text += "; it has left the ring, and joins again only with an empty data directory";
    }
    options_.notice({Notice::Level::kInfo, text});
  }
  if (membership_->is_displaced()) {
    options_.notice(
        {.text = advise(options_.advised,
                        "serves no more, because a process at " +
                            record.addresses.at(world_.self).peers + " has taken its place",
                        {Advice::Action::kRestart, world_.self})});
  }
  const std::string folder = local_.abandoned();
  if (local_.state().whole || folder.empty()) return;
  options_.notice({.text = "counts in no quorum until it is refilled; keep " + folder +
                           " in its folder store until then"});
}

Metrics Node::metrics() const {
  const Digests::Totals& totals = local_.digests().totals();
  return {.controller = parts_.controller ? parts_.controller->metrics() : Counts(),
          .processor = processor_.metrics(),
          .local = local_.metrics(),
          .remote = remote_.metrics(),
          .pairs = totals.pairs,
          .tombstones = totals.tombstones,
          .size_bytes = totals.bytes,
          .hint_bytes = hints_->bytes(),
          .repaired = repair_->fetched(),
          .epoch = local_.record().epoch};
}

void Node::receive(NodeId from, BytesView payload) {
  std::optional<Message> message = decode_message(payload);
  if (!message || from == world_.self) return world_.trace.emit(kForeignMessage, from.value);
  if (local_.stamp() != 0) return dispatch(from, std::move(*message));
  membership_->note_caller(from);
  if (message->view) membership_->note_offer(from, message->view->record);
}

void Node::dispatch(NodeId from, Message message) {
  // Under another view, only that view shows to which ring the sender belongs.
  if (message.view || message.stamp == local_.stamp()) {
    if (from != world_.self && !peers_->admit(from, message)) return;
    processor_.receive_mark(message.mark);
  }
  if (message.kind == Message::Kind::kView)
    return membership_->receive_view(from, std::move(message));
  if (message.is_answer()) {
    if (message.kind == Message::Kind::kStored && !message.refused)
      hints_->confirm(message.call, from);
    return remote_.receive_answer(from, std::move(message));
  }
  // R-ring-30. If the sender's view is the newer one, it sends that in return.
  if (message.stamp != local_.stamp()) return remote_.send_view(from);
  if (message.kind == Message::Kind::kReport) return repair_->receive(from, message.report);
  // A node that has just joined may not know yet that the ring waits. Each request begins by
  // reading, so it has no effect without this answer.
  const bool reads =
      message.kind == Message::Kind::kGet || message.kind == Message::Kind::kGetNoValue;
  if (reads && peers_->find_awaited()) return;
  owner_->receive(from, std::move(message));
}

}  // namespace plumbline::ring
