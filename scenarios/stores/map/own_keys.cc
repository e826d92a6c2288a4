// The workload "own-keys". No other client writes a client's keys, and the client repeats each
// command in its session until it has the answer. So it knows the one correct reply to each
// request.

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "nodes/client/channel.h"
#include "scenarios/cluster/cluster.h"
#include "scenarios/spec/scenario.h"
#include "scenarios/stores/map/workloads.h"
#include "scenarios/stores/raft/frames.h"
#include "scenarios/workload/choosing_loop.h"
#include "scenarios/workload/dead_handles.h"

namespace plumbline::scenarios {
namespace {

const trace::Probe kDeadRefused{"workload.dead_session_refused", trace::Probe::Need::kOptional};

using wire::ClientReply;
using wire::ClientRequest;
using MaybeValue = std::optional<Bytes>;

constexpr std::size_t kLongestKey = 4096;
constexpr std::size_t kLongestValue = 1 << 20;
constexpr std::uint64_t kCommandsInBurst = 40;
constexpr std::uint64_t kAnswersKept = 6;
constexpr std::int64_t kLargeValuesFrom = 10'000;
constexpr Duration kBurstAnsweredWithin = seconds(4);

MaybeValue value_in(const ClientReply& reply) {
  return reply.has_value() ? MaybeValue(reply.value()) : std::nullopt;
}

std::string shown_value(const MaybeValue& value) {
  if (!value) return "no value";
  return '"' + value->substr(0, 24) + "\" (" + std::to_string(value->size()) + " bytes)";
}

std::string shown_reply(const ClientReply& reply) {
  return ClientReply::Result_Name(reply.result()) + " with " + shown_value(value_in(reply)) +
         " at revision " + std::to_string(reply.revision());
}

std::string shown_request(const ClientRequest& request) {
  if (request.has_get()) {
    return (request.get().serializable() ? "a serializable read of " : "a read of ") +
           request.get().key().substr(0, 24);
  }
  const wire::Command& command = request.command();
  return wire::Command::Kind_Name(command.kind()) + " of " + command.key().substr(0, 24) +
         " (session " + std::to_string(command.session()) + ", number " +
         std::to_string(command.sequence()) + ")";
}

bool was_executed(const ClientReply& reply) {
  return reply.result() == ClientReply::OK || reply.result() == ClientReply::MISMATCH;
}

// Otherwise the client asks again.
bool is_final_reply(const ClientReply& reply) {
  return was_executed(reply) || reply.result() == ClientReply::INVALID ||
         reply.result() == ClientReply::SESSION_UNKNOWN;
}

ClientRequest command_request(wire::Command::Kind kind, const Bytes& key = {},
                              std::uint64_t session = 0, std::uint64_t sequence = 0) {
  ClientRequest request = empty_request();
  wire::Command& command = *request.mutable_command();
  command.set_version(1);
  command.set_kind(kind);
  command.set_key(key);
  command.set_session(session);
  command.set_sequence(sequence);
  return request;
}

// Each breaks one rule. The long ones are costly to send.
std::vector<ClientRequest> invalid_commands(bool with_long_ones) {
  std::vector<ClientRequest> all;
  const auto add = [&]() -> ClientRequest& {
    return all.emplace_back(command_request(wire::Command::COMPARE_AND_SWAP, "invalid"));
  };
  add().set_version(0);
  add().set_version(2);
  add().set_group(0);
  add().set_group(99);
  add().clear_command();
  add().mutable_command()->set_version(0);
  add().mutable_command()->set_version(3);
  add().mutable_command()->clear_kind();
  add().mutable_command()->clear_key();
  add().mutable_command()->set_key(Bytes(kLongestKey + 1, 'k'));
  add().mutable_command()->set_session(1);
  if (with_long_ones) {
    add().mutable_command()->set_value(Bytes(kLongestValue + 1, 'v'));
    add().mutable_command()->set_expected(Bytes(kLongestValue + 1, 'v'));
  }
  return all;
}

// After these faults, a node may still halt, restart or be replaced in the final phase.
bool may_last(const Fault& fault) {
  const FaultFamily family = family_of(fault.kind);
  return fault.stays || family == FaultFamily::kMembership || family == FaultFamily::kOperator ||
         (family == FaultFamily::kDisk && fault.kind != FaultKind::kDiskSlow) ||
         fault.kind == FaultKind::kKillInDiskCall;
}

class OwnKeysClient : public ChoosingLoop {
 public:
  explicit OwnKeysClient(ClientContext context)
      : ChoosingLoop(context),
        keys_(static_cast<std::size_t>(context.slot.spec.keys.low)),
        idle_entries_(
            static_cast<std::uint64_t>(context.scenario.cluster.session_idle_entries.low)),
        dead_(context) {
    for (OwnKey& key : keys_) key = new_key();
  }

 private:
  struct OwnKey {
    const MaybeValue& at(std::uint64_t revision) const {
      return std::prev(values.upper_bound(revision))->second;
    }
    const MaybeValue& newest() const { return values.rbegin()->second; }

    Bytes name;
    std::map<std::uint64_t, MaybeValue> values = {{0, std::nullopt}};  // by revision
    bool is_being_written = false;
  };
  struct Sent {
    ClientRequest request;
    OwnKey* key = nullptr;
    std::uint64_t revision_before = 0;
    std::optional<ClientReply> reply = {};
  };
  // The id of a session is the index of the entry that has opened it.
  struct Session {
    std::uint64_t id = 0;
    std::uint64_t opened_at_revision = 0;
    std::uint64_t used_at = 0;  // this entry or a later one has used it
    std::uint64_t next = 1;
    std::map<std::uint64_t, Sent> commands = {};  // by number; the store must keep their answers
    std::optional<ClientRequest> finishing = {};  // the open commands declare it finished
    bool was_refused = false;
  };

  void operate(Yield& yield, std::uint64_t /*n*/) override {
    const Server& any = context_.servers[below(context_.servers.size())];
    switch (below(16)) {
      case 0:
      case 1:
      case 2: return read(yield, any, below(keys_.size()), 3);
      case 3: return send_invalid(yield, any);
      case 4:
      case 5:
        return dead_.try_one(
            key_for("own_keys.dead", operation()),
            [&](const auto& dead, const Server&) { send_dead(yield, dead, leader()); });
      case 6: return open_session(yield);
      default: return write(yield);
    }
  }

  void end(Yield& yield) override {
    next_operation();
    for (const Server& server : context_.servers) read(yield, server, 0, kCommandsInBurst);
    dead_.try_all([&](const ClientRequest& dead, const Server& server) {
      if (&server == &leader()) send_dead(yield, dead, server);
    });
    const Scenario& scenario = context_.scenario;
    if (scenario.mode != Mode::kLiveness || std::ranges::any_of(scenario.faults, may_last)) return;
    read_without_retry(yield);
    if (context_.slot.spec.value_bytes.low >= kLargeValuesFrom) send_longest_value(yield);
  }

  // Retries would hide a server that drops requests or connections.
  void read_without_retry(Yield& yield) {
    std::vector<ClientRequest> requests(kCommandsInBurst, empty_request());
    for (std::size_t i = 0; i < requests.size(); ++i) {
      requests[i].mutable_get()->set_key(keys_[i % keys_.size()].name);
      requests[i].mutable_get()->set_serializable(true);
    }
    if (!was_executed(ask(yield, leader(), {requests.front()}).front())) return;
    const auto replies = exchange_frames(yield, context_, leader(), requests, kBurstAnsweredWithin);
    const auto served = std::ranges::count_if(replies, was_executed);
    if (served == std::ssize(replies)) return;
    context_.recorder.object("one-reply", name_of(asked_) + " serves only " +
                                              std::to_string(served) + " of " +
                                              std::to_string(replies.size()) +
                                              " reads on one connection, after the last fault");
  }

  void send_longest_value(Yield& yield) {
    ClientRequest request = command_request(wire::Command::COMPARE_AND_SWAP, "absent");
    wire::Command& command = *request.mutable_command();
    command.set_expected("");
    (one_in(2) ? command.mutable_value() : command.mutable_expected())->resize(kLongestValue);
    const ClientReply reply = ask(yield, leader(), {request}).front();
    expect(!is_final_reply(reply) || reply.result() == ClientReply::MISMATCH, "own-keys", request,
           reply, "the key has no value, and the request is within the limits");
  }

  // Takes the new session if it has none. Otherwise the new one stays unused until it has expired.
  void open_session(Yield& yield) {
    ClientRequest request = command_request(wire::Command::OPEN_SESSION);
    request.mutable_command()->set_idle_entries(below(2));  // the leader's setting counts
    const ClientReply reply = ask_leader(yield, {request}).front();
    if (!is_final_reply(reply)) return;
    const std::uint64_t id = reply.session();
    expect(id > session_.used_at, "session", request, reply, "its id must be a new log index");
    if (unused_session_ != 0 && is_idle_too_long(unused_session_, id)) {
      dead_.keep(command_request(wire::Command::PUT, "dead", std::exchange(unused_session_, 0), 1));
    }
    if (session_.was_refused && !is_idle_too_long(session_.used_at, id - 1)) {
      context_.recorder.object("session", "session " + std::to_string(session_.id) +
                                              " was dropped before entry " + std::to_string(id) +
                                              ", although it was used at entry " +
                                              std::to_string(session_.used_at) + " or later");
    }
    if (!has_session()) {
      session_ = {.id = id, .opened_at_revision = reply.revision(), .used_at = id};
    } else if (unused_session_ == 0) {
      unused_session_ = id;
    }
  }

  // Sends the open commands, or new ones, and repeats some whose answers it has.
  void write(Yield& yield) {
    if (!has_session()) open_session(yield);
    if (!has_session()) return;
    if (std::ranges::none_of(keys_, &OwnKey::is_being_written)) add_commands();
    std::vector<Sent*> chosen;
    for (auto& [number, sent] : session_.commands) {
      if (!sent.reply || one_in(4)) chosen.push_back(&sent);
    }
    if (one_in(3)) std::ranges::reverse(chosen);
    std::vector<ClientRequest> requests;
    for (const Sent* sent : chosen) requests.push_back(sent->request);
    const std::vector<ClientReply> replies = ask_leader(yield, std::move(requests));
    for (std::size_t i = 0; i < chosen.size(); ++i) take_reply(*chosen[i], replies[i]);
    if (session_.was_refused) give_up_session();
  }

  void add_commands() {
    for (const std::uint64_t kept = below(kAnswersKept); session_.commands.size() > kept;) {
      session_.finishing = session_.commands.begin()->second.request;
      session_.commands.erase(session_.commands.begin());
    }
    for (std::uint64_t left = 1 + below(one_in(8) ? kCommandsInBurst : 3); left > 0; --left) {
      OwnKey& key = keys_[below(keys_.size())];
      if (std::exchange(key.is_being_written, true)) continue;
      const std::uint64_t number = session_.next++;
      Sent& sent = session_.commands[number] = {draw_command(key, number), &key, revision_};
      sent.request.mutable_command()->set_first_unfinished(session_.commands.begin()->first);
    }
  }

  ClientRequest draw_command(const OwnKey& key, std::uint64_t number) {
    const auto kind = static_cast<wire::Command::Kind>(wire::Command::PUT + below(4));
    ClientRequest request = command_request(kind, key.name, session_.id, number);
    wire::Command& command = *request.mutable_command();
    command.set_version(1 + static_cast<std::uint32_t>(below(2)));
    if (below(6) != 0) {
      const std::uint64_t padding = context_.slot.padding().size_for(below(UINT64_MAX));
      command.set_value(std::to_string(number) + Bytes(padding, '.'));
    }
    const std::vector<MaybeValue> guesses = {key.newest(), key.newest(), std::nullopt, "",
                                             key.newest().value_or("") + "."};
    if (const MaybeValue& guess = guesses[below(guesses.size())]) command.set_expected(*guess);
    return request;
  }

  void take_reply(Sent& sent, const ClientReply& reply) {
    if (!is_final_reply(reply)) return;
    if (reply.result() == ClientReply::SESSION_UNKNOWN) {
      session_.was_refused = true;
    } else if (sent.reply) {
      const bool is_same = reply.result() == sent.reply->result() &&
                           reply.revision() == sent.reply->revision() &&
                           value_in(reply) == value_in(*sent.reply);
      expect(is_same, "session", sent.request, reply,
             "the first answer was " + shown_reply(*sent.reply));
    } else {
      apply(sent, reply);
      sent.reply = reply;
      sent.key->is_being_written = false;
      revision_ = std::max(revision_, reply.revision());
      // Each revision has taken an entry.
      session_.used_at =
          std::max(session_.used_at, session_.id + reply.revision() - session_.opened_at_revision);
      if (const auto finished = std::exchange(session_.finishing, {})) dead_.keep(*finished);
    }
  }

  // The model of the map.
  void apply(const Sent& sent, const ClientReply& reply) {
    const wire::Command& command = sent.request.command();
    const MaybeValue before = sent.key->newest();
    const MaybeValue guess = command.has_expected() ? MaybeValue(command.expected()) : std::nullopt;
    const bool mismatches = command.kind() == wire::Command::COMPARE_AND_SWAP && guess != before;
    const bool is_right = mismatches
                              ? reply.result() == ClientReply::MISMATCH && value_in(reply) == before
                              : reply.result() == ClientReply::OK;
    expect(is_right, "own-keys", sent.request, reply, "the key had " + shown_value(before));
    MaybeValue after = command.value();
    if (command.kind() == wire::Command::APPEND) after = before.value_or("") + command.value();
    if (command.kind() == wire::Command::DELETE) after.reset();
    const bool changes = !mismatches && (before || after);
    expect_revision(sent.revision_before + (changes ? 1 : 0), sent.request, reply);
    if (changes) sent.key->values[reply.revision()] = after;
  }

  // The outcome of its open commands is unknown, so new keys take the place of theirs.
  void give_up_session() {
    dead_.keep(command_request(wire::Command::PUT, "dead", session_.id, session_.next));
    for (OwnKey& key : keys_) {
      if (key.is_being_written) key = new_key();
    }
  }

  // Reads each key twice: from what the server has, and linearizably.
  void read(Yield& yield, const Server& server, std::size_t first, std::size_t count) {
    std::vector<const OwnKey*> asked;
    std::vector<ClientRequest> requests;
    for (std::size_t i = first; i < std::min(first + count, keys_.size()); ++i) {
      for (const bool from_here : {true, false}) {
        if (keys_[i].is_being_written || (from_here && !has_own_disks())) continue;
        asked.push_back(&keys_[i]);
        wire::Get& get = *requests.emplace_back(empty_request()).mutable_get();
        get.set_key(keys_[i].name);
        get.set_serializable(from_here);
      }
    }
    const std::uint64_t shown_here = shown_by_[server.node];
    const std::uint64_t shown_anywhere = revision_;
    const std::vector<ClientReply> replies = ask(yield, server, requests);
    for (std::size_t i = 0; i < replies.size(); ++i) {
      const ClientReply& reply = replies[i];
      if (!is_final_reply(reply)) continue;
      const MaybeValue& value = asked[i]->at(reply.revision());
      expect(reply.result() == ClientReply::OK && value_in(reply) == value, "own-keys", requests[i],
             reply, "at that revision the key had " + shown_value(value));
      expect_revision(requests[i].get().serializable() ? shown_here : shown_anywhere, requests[i],
                      reply);
      revision_ = std::max(revision_, reply.revision());
    }
  }

  void send_dead(Yield& yield, const ClientRequest& request, const Server& server) {
    const ClientReply reply = ask(yield, server, {request}).front();
    if (!is_final_reply(reply)) return;
    context_.world.trace.reached(kDeadRefused);
    expect(reply.result() == ClientReply::SESSION_UNKNOWN, "session", request, reply,
           "the session has expired, or has finished this command");
  }

  void send_invalid(Yield& yield, const Server& server) {
    const std::vector<ClientRequest> requests = invalid_commands(one_in(100));
    const std::vector<ClientReply> replies = ask(yield, server, requests);
    for (std::size_t i = 0; i < replies.size(); ++i) {
      // An overloaded node sheds a command before it examines it.
      if (replies[i].result() == ClientReply::UNSPECIFIED ||
          replies[i].result() == ClientReply::OVERLOADED)
        continue;
      expect(replies[i].result() == ClientReply::INVALID && !replies[i].detail().empty(),
             "invalid-request", requests[i], replies[i],
             "it must refuse invalid request " + std::to_string(i + 1) + " with a reason");
    }
  }

  std::vector<ClientReply> ask(Yield& yield, const Server& server,
                               std::vector<ClientRequest> requests) {
    asked_ = server.node;
    // A request that was forwarded once must not be forwarded again.
    if (!requests.empty() && one_in(8)) {
      requests.front().set_is_forwarded(true);
      requests.front().set_forward_to(leader().node.value);
    }
    std::vector<ClientReply> replies =
        exchange_frames(yield, context_, server, std::move(requests));
    for (const ClientReply& reply : replies) {
      shown_by_[asked_] = std::max(shown_by_[asked_], reply.revision());
    }
    return replies;
  }

  std::vector<ClientReply> ask_leader(Yield& yield, std::vector<ClientRequest> requests) {
    std::vector<ClientReply> replies = ask(yield, leader(), std::move(requests));
    if (std::ranges::none_of(replies, is_final_reply)) {
      leader_ = client::leader_in(replies.front(), context_.servers).value_or(leader_ + 1);
    }
    return replies;
  }

  void expect(bool holds, const char* property, const ClientRequest& request,
              const ClientReply& reply, const std::string& rule) {
    if (holds) return;
    context_.recorder.object(property, name_of(asked_) + " answers " + shown_request(request) +
                                           " by " + shown_reply(reply) + ", but " + rule);
  }

  void expect_revision(std::uint64_t least, const ClientRequest& request,
                       const ClientReply& reply) {
    expect(reply.revision() >= least, "own-keys", request, reply,
           "after earlier answers, the revision must be at least " + std::to_string(least));
  }

  // A node that is cut off cannot notice that it has a wrong disk, and serves what that has.
  bool has_own_disks() const {
    return std::ranges::none_of(context_.scenario.faults, [](const Fault& fault) {
      return fault.kind == FaultKind::kOtherDisk || fault.kind == FaultKind::kSiblingDisk ||
             fault.kind == FaultKind::kOldCopy;
    });
  }

  OwnKey new_key() {
    Bytes name = key_name(++names_) + "-c" + std::to_string(context_.slot.id) + "." +
                 std::to_string(context_.world.incarnation.value);
    if (names_ == kCommandsInBurst) name.resize(kLongestKey, '-');
    return {name};
  }

  bool has_session() const { return session_.id != 0 && !session_.was_refused; }
  bool is_idle_too_long(std::uint64_t used_at, std::uint64_t index) const {
    return idle_entries_ != 0 && index > used_at + idle_entries_;
  }
  const Server& leader() const { return context_.servers[leader_ % context_.servers.size()]; }

  std::vector<OwnKey> keys_;
  const std::uint64_t idle_entries_;
  DeadHandles<ClientRequest> dead_;
  Session session_;
  std::uint64_t unused_session_ = 0;
  std::uint64_t revision_ = 0;                // the highest that any server has shown
  std::map<NodeId, std::uint64_t> shown_by_;  // the same for each server
  std::size_t leader_ = 0;
  NodeId asked_;
  std::uint64_t names_ = 0;
};

}  // namespace

std::unique_ptr<Node> make_own_keys_client(ClientContext context) {
  return std::make_unique<OwnKeysClient>(context);
}

}  // namespace plumbline::scenarios
