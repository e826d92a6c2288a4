#include "nodes/ring/remote_repo.h"

#include <string_view>
#include <utility>

#include "nodes/base/marks.h"
#include "nodes/ring/codec.h"

namespace plumbline::ring {
namespace {

// In the order of Message::Kind, which begins with 1.
constexpr std::string_view kMessageNames[] = {"",
                                              "ring.view",
                                              "ring.report",
                                              "ring.get",
                                              "ring.get_no_value",
                                              "ring.write",
                                              "ring.write_back",
                                              "ring.compare",
                                              "ring.pull",
                                              "ring.copy",
                                              "ring.stored",
                                              "ring.page"};

}  // namespace

RemoteKVRepo::Call::Call(RemoteKVRepo& repo, Receiver receiver)
    : repo_(repo), number_(++repo.last_call_), receiver_(std::move(receiver)) {
  repo.calls_[number_] = this;
}

// A late answer to an earlier incarnation must not count for a new call. On an empty disk the
// incarnations begin again, but under another stamp.
RemoteKVRepo::RemoteKVRepo(World& world, const Options& options, const LocalKVRepo& local,
                           Carrier& carrier, Receiver to_self)
    : world_(world),
      options_(options),
      local_(local),
      carrier_(carrier),
      to_self_(std::move(to_self)),
      last_call_(std::uint64_t{world.incarnation.value} << 44) {}

void RemoteKVRepo::get(Call& call, NodeId node, const Bytes& key) {
  request(call, node, {.kind = Message::Kind::kGet, .entries = {{key}}});
}

void RemoteKVRepo::get_no_value(Call& call, NodeId node, const Bytes& key) {
  request(call, node, {.kind = Message::Kind::kGetNoValue, .entries = {{key}}});
}

void RemoteKVRepo::add_or_update(Call& call, NodeId node, Entry entry, quorum::Origin origin) {
  const bool is_new = origin == quorum::Origin::kWriter;
  Message message{.kind = is_new ? Message::Kind::kWrite : Message::Kind::kWriteBack};
  message.entries.push_back(std::move(entry));
  request(call, node, std::move(message));
}

std::optional<Message> RemoteKVRepo::ask(Yield& yield, NodeId node, const Message& request) {
  return ask(yield, node, request, options_.timeout);
}

std::optional<Message> RemoteKVRepo::ask(Yield& yield, NodeId node, const Message& request,
                                         Duration timeout) {
  const std::uint64_t stamp = local_.stamp();
  const Instant end = world_.clock.now() + timeout;
  std::optional<Message> answer;
  fiber::Event answered;
  Call call(*this, [&](NodeId /*from*/, Message message) {
    if (message.stamp != stamp) return;
    answer = std::move(message);
    answered.set();
  });
  for (Duration wait = kAskAgainAfter; !answer; wait = wait + kAskAgainAfter) {
    if (world_.clock.now() >= end) return std::nullopt;
    this->request(call, node, request);
    answered.wait_until(yield, world_.tasks, world_.clock.now() + wait);
    if (local_.stamp() != stamp) return std::nullopt;
  }
  return answer;
}

void RemoteKVRepo::request(Call& call, NodeId node, Message message) {
  const bool repairs =
      message.kind == Message::Kind::kCompare || message.kind == Message::Kind::kPull;
  if (node != world_.self && !repairs) ++counts_.requests;
  call.asked_ = world_.clock.now();
  message.call = call.number_;
  send(node, std::move(message));
}

void RemoteKVRepo::send(NodeId to, Message message) {
  if (message.stamp == 0) message.stamp = local_.stamp();
  message.mark = local_.state().horizon.mark;
  if (to == world_.self) return to_self_(to, std::move(message));
  message.report.protocol = options_.protocol;
  message.testimony = testify_(to);
  message.clock = world_.clock.wall();
  message.full = local_.is_full();
  message.listed = local_.state().listed;
  Bytes bytes = encode(message);
  counts_.bytes += bytes.size();
  marks::name_message(kMessageNames[static_cast<std::size_t>(message.kind)]);
  carrier_.send(to, {"ring", message.call, static_cast<std::uint64_t>(message.kind)},
                std::move(bytes));
}

void RemoteKVRepo::send_view(NodeId to) {
  const State& state = local_.state();
  send(to, {.kind = Message::Kind::kView, .view = state.view, .report = {.whole = state.whole}});
}

void RemoteKVRepo::note_sender(NodeId from, const Message& message) {
  if (message.clock) clocks_.receive(from, *message.clock, world_.clock.now());
  if (message.full) {
    full_.insert(from);
  } else {
    full_.erase(from);
  }
}

WallTime RemoteKVRepo::time_for_version() const {
  return clocks_.correct(world_.clock.wall(), world_.clock.now());
}

bool RemoteKVRepo::lacks_space(const quorum::Plan& plan) const {
  const auto is_full = [this](NodeId node) {
    return node == world_.self ? local_.is_full() : full_.contains(node);
  };
  return plan.readers.count(is_full) >= plan.readers.meeting_writes() ||
         plan.others.count(is_full) >= plan.others.meeting_writes();
}

void RemoteKVRepo::receive_answer(NodeId from, Message answer) {
  const auto call = calls_.find(answer.call);
  if (from != world_.self && answer.kind != Message::Kind::kPage) {
    if (answer.refused) {
      ++counts_.errors;
    } else if (answer.kind == Message::Kind::kStored) {
      ++counts_.writes;
    } else {
      ++(answer.entries.front().copy.value ? counts_.hits : counts_.misses);
    }
    if (call != calls_.end())
      counts_.time = counts_.time + (world_.clock.now() - call->second->asked_);
  }
  if (call != calls_.end()) call->second->receiver_(from, std::move(answer));
}

}  // namespace plumbline::ring
