#include "nodes/partition/client/client.h"

#include <algorithm>
#include <utility>

#include "nodes/base/assert.h"
#include "nodes/base/hash.h"
#include "nodes/base/hex.h"
#include "nodes/base/host.h"
#include "nodes/base/retry.h"
#include "nodes/world/address.h"

namespace plumbline::partition {
namespace {

using Fate = Outcome::Fate;
using http2::GrpcCode;

constexpr Duration kFirstPause = milliseconds(2);
constexpr Duration kReachAgainAfter = seconds(10);
constexpr int kDoublingsMax = 5;
constexpr Duration kLongestPause = kFirstPause * (1 << kDoublingsMax);

// Pauses differ, so that two transactions do not refuse each other again and again.
Duration pause_after(World& world, int failures) {
  const std::uint64_t longest = kFirstPause.ns << std::min(failures, kDoublingsMax);
  const std::uint64_t drawn = combine(mix(world.self.value), world.clock.now().ns);
  return nanoseconds(static_cast<std::int64_t>(drawn % longest));
}

// network/partition/messages.proto says so.
bool has_done_nothing(const http2::Reply& reply) {
  return reply.unprocessed || reply.status.code == GrpcCode::kInvalidArgument ||
         reply.status.code == GrpcCode::kResourceExhausted;
}

// A loopback address of another machine could lead to another store on this one.
Result<Address> control_address(const std::string& announced, const Address& server) {
  Result<Address> address = parse_address(announced);
  if (!address) return address;
  if (is_any_host(address->host)) address->host = server.host;
  if (!is_loopback_host(address->host) || is_loopback_host(server.host)) return address;
  return Error{
      Errc::kRefused,
      server.host + " has its control service on " + announced +
          "; name the node by a loopback address on its machine, or change --listen-control"};
}

const char* reason_of(const mkv::Response& response) {
  if (response.status() == mkv::TRY_AGAIN)
    return "another transaction holds a key, or a partition cannot vote";
  return response.has_partition() && response.partition().id() == 0 ? "no partition has the key"
                                                                    : "no node serves the key";
}

}  // namespace

Client::Client(World& world, Options options)
    : world_(world), options_(std::move(options)), connections_(world) {
  PLUMB_ASSERT(!options_.servers.empty());
}

Outcome Client::upsert(Yield& yield, const mkv::UpsertRequest& request, Instant deadline) {
  const Bytes key = request.items().empty() ? Bytes() : request.items(0).key();
  return call(yield, "/mkv.DataPlane/Upsert", key, request.SerializeAsString(), Effect::kWrites,
              deadline);
}

Outcome Client::get(Yield& yield, const Bytes& key, Instant deadline) {
  mkv::GetRequest request;
  request.set_key(key);
  return call(yield, "/mkv.DataPlane/Get", key, request.SerializeAsString(), Effect::kReads,
              deadline);
}

Outcome Client::remove(Yield& yield, const mkv::RemoveRequest& request, Instant deadline) {
  return call(yield, "/mkv.DataPlane/Remove", request.key(), request.SerializeAsString(),
              Effect::kWrites, deadline);
}

Outcome Client::txn(Yield& yield, const mkv::TxnRequest& request, Instant deadline) {
  const auto& all = request.operations();
  const bool writes = std::any_of(all.begin(), all.end(), [](const mkv::Operation& one) {
    return one.kind() != mkv::Operation::GET;
  });
  return call(yield, "/mkv.DataPlane/Txn", all.empty() ? Bytes() : all[0].key(),
              request.SerializeAsString(), writes ? Effect::kWrites : Effect::kReads, deadline);
}

Outcome Client::scan(Yield& yield, const mkv::ScanRequest& request, Instant deadline) {
  return call(yield, "/mkv.DataPlane/Scan", request.start(), request.SerializeAsString(),
              Effect::kReads, deadline);
}

Outcome Client::binlog(Yield& yield, const mkv::BinlogRequest& request, Instant deadline) {
  return call(yield, "/mkv.DataPlane/Binlog", request.key(), request.SerializeAsString(),
              Effect::kReads, deadline);
}

std::optional<mkv::Partitions> Client::locate(Yield& yield, const Bytes& key, Instant deadline) {
  mkv::GetRequest request;
  request.set_key(key);
  const Retry retry{.server = next_,
                    .deadline = deadline,
                    .patience = options_.attempt,
                    .patience_grows = true,
                    .pause = [&](int failures) { return pause_after(world_, failures); },
                    .reserve = kLongestPause};
  mkv::Partitions found;
  const Retry::Verdict ended = retry.run(yield, world_, [&](Instant limit) -> Retry::Attempt {
    const http2::Reply reply =
        send(yield, any_server(), "/mkv.DataPlane/Locate", request.SerializeAsString(), limit);
    const bool is_read = reply.status.ok() && found.ParseFromString(reply.message) &&
                         is_of_own_store(any_server(), found.store(), found.is_on_purpose());
    return {is_read && !found.partitions().empty() ? Retry::kAnswered : Retry::kFailed};
  });
  return ended == Retry::kAnswered ? std::optional(std::move(found)) : std::nullopt;
}

std::vector<mkv::Partition> Client::list(Yield& yield, Instant deadline) {
  std::vector<mkv::Partition> all = list_ranges(yield, deadline);
  std::erase_if(all, [](const mkv::Partition& one) { return one.id() == 0; });
  return all;
}

std::vector<mkv::Partition> Client::list_ranges(Yield& yield, Instant deadline) {
  std::vector<mkv::Partition> all;
  Bytes key;
  while (const auto page = locate(yield, key, deadline)) {
    for (const mkv::Partition& one : page->partitions()) {
      map_.take(one);
      all.push_back(one);
      key = one.end();
    }
    is_planner_paused_ = page->is_planner_paused();
    if (key.empty()) break;
  }
  return all;
}

http2::Reply Client::control(Yield& yield, const std::string& method, const Bytes& request,
                             Instant deadline) {
  http2::Reply reply{
      .status = {GrpcCode::kUnavailable, "no node of a partitioned store has answered"},
      .unprocessed = true};
  const Retry retry{.server = next_,
                    .deadline = deadline,
                    .pause = [&](int) { return pause_after(world_, kDoublingsMax); },
                    .reserve = kLongestPause};
  std::size_t unreached = 0;
  retry.run(yield, world_, [&](Instant) -> Retry::Attempt {
    if (unreached == 2 * options_.servers.size()) return {Retry::kRefused};
    // A late key makes the answer short.
    const auto found = locate(yield, "\xff", deadline);
    if (!found) return {Retry::kRefused};
    if (const Result<Address> address = control_address(found->control(), any_server()); !address) {
      reply = {.status = {GrpcCode::kUnavailable, address.error().detail}, .unprocessed = true};
    } else {
      reply = connections_.call(yield, *address, "/mkv.ControlPlane/" + method, request,
                                {deadline, credentials_of(options_.token)});
    }
    if (reply.status.ok()) return {Retry::kAnswered};
    unreached += reply.unprocessed ? 1 : 0;
    const bool has_failed = reply.unprocessed || reply.status.code == GrpcCode::kResourceExhausted;
    // The next server is the one after that which locate() has found.
    return {has_failed ? Retry::kFailed : Retry::kUnknown, next_ + 1};
  });
  return reply;
}

// Without a leader, the replicas of the partition take turns with the servers of the options.
Address Client::best_server_for(BytesView key) const {
  const mkv::Partition* const partition = map_.find(key);
  if (partition == nullptr) return any_server();
  if (const auto leader = parse_address(placement::address_of_leader(*partition))) return *leader;
  const std::size_t known = options_.servers.size();
  const std::size_t turn = next_ % (known + partition->nodes().size());
  if (turn < known) return options_.servers[turn];
  const auto replica = parse_address(partition->nodes(static_cast<int>(turn - known)).address());
  return replica ? *replica : any_server();
}

Address Client::server_for(BytesView key) const {
  const Address best = best_server_for(key);
  return out_of_reach_.contains(text_of(best)) ? any_server() : best;
}

StorePin::Named Client::position_of(const Address& server) const {
  const auto found = std::ranges::find(options_.servers, server);
  if (found == options_.servers.end()) return std::nullopt;
  return static_cast<std::size_t>(found - options_.servers.begin());
}

http2::Reply Client::send(Yield& yield, const Address& server, const char* method,
                          const Bytes& request, Instant deadline) {
  const StorePin::Named named = position_of(server);
  http2::CallOptions options{deadline, {{kStoreField, hex16(pin_.required_at(named))}}};
  if (named && !out_of_reach_.empty()) options.metadata.emplace_back(kForwardField, "true");
  http2::Reply reply = connections_.call(yield, server, method, request, options);
  const Instant now = world_.clock.now();
  std::erase_if(out_of_reach_, [now](const auto& one) { return one.second < now; });
  if (reply.unprocessed) pin_.note_silence(named);
  if (reply.unprocessed && !named) out_of_reach_[text_of(server)] = now + kReachAgainAfter;
  return reply;
}

bool Client::is_of_own_store(const Address& server, std::uint64_t store, bool is_on_purpose) {
  const std::uint64_t before = pin_.store();
  const bool counts = pin_.receive(position_of(server), store, is_on_purpose);
  if (before != 0 && before != pin_.store()) map_ = {};
  return counts;
}

Outcome Client::ask(Yield& yield, const Address& server, const char* method, const Bytes& request,
                    Instant deadline) {
  Outcome outcome{.server = server};
  const http2::Reply reply = send(yield, server, method, request, deadline);
  if (!reply.status.ok() || !outcome.response.ParseFromString(reply.message)) {
    outcome.fate = has_done_nothing(reply) ? Fate::kFailed : Fate::kUnknown;
    outcome.detail = reply.status.message;
    outcome.is_invalid = reply.status.code == GrpcCode::kInvalidArgument;
    outcome.is_overloaded = reply.status.code == GrpcCode::kResourceExhausted;
    return outcome;
  }
  outcome.store = outcome.response.store();
  if (!is_of_own_store(server, outcome.store, outcome.response.is_on_purpose()))
    return {.response = {}, .detail = text_of(server) + " has another store", .server = server};
  outcome.response.clear_store();
  outcome.response.clear_is_on_purpose();
  if (outcome.response.has_partition()) map_.take(outcome.response.partition());
  if (outcome.response.status() == mkv::BAD_NODE || outcome.response.status() == mkv::TRY_AGAIN) {
    outcome.detail = reason_of(outcome.response);
  } else {
    outcome.fate = Fate::kAnswered;
    pin_.note_service();
    last_served_ = {server, world_.clock.now()};
  }
  return outcome;
}

Outcome Client::call(Yield& yield, const char* method, const Bytes& key, const Bytes& request,
                     Effect effect, Instant deadline) {
  bool knows_another = false;
  const auto pause = [&](int failures) -> std::optional<Duration> {
    if (knows_another && failures == 0) return std::nullopt;
    return pause_after(world_, knows_another ? failures / 4 : failures);
  };
  const Retry retry{.server = next_,
                    .may_repeat = effect == Effect::kReads,
                    .deadline = deadline,
                    .patience = options_.attempt,
                    .patience_grows = true,
                    .pause = pause,
                    .reserve = kLongestPause};
  Outcome outcome;
  retry.run(yield, world_, [&](Instant limit) -> Retry::Attempt {
    const Instant began = world_.clock.now();
    outcome = ask(yield, server_for(key), method, request, limit);
    if (outcome.fate == Fate::kAnswered) return {Retry::kAnswered};
    if (outcome.is_invalid) return {Retry::kRefused};
    const auto verdict = outcome.fate == Fate::kUnknown ? Retry::kUnknown : Retry::kFailed;
    knows_another = server_for(key) != outcome.server;
    // Nodes may disagree on the replicas. If the turn stayed, two could name each other for good.
    const mkv::Partition* const known = map_.find(key);
    if (knows_another && known != nullptr && known->leader() == 0) return {verdict};
    if (knows_another || outcome.response.status() == mkv::TRY_AGAIN) return {verdict, next_};
    // A leader that serves other calls is only busy. A search for it would add to the load.
    const bool is_busy = (outcome.fate == Fate::kUnknown || outcome.is_overloaded) &&
                         last_served_.first == outcome.server && last_served_.second > began;
    if (!is_busy) map_.forget_leader(key);
    return {verdict, std::nullopt, outcome.is_overloaded};
  });
  return outcome;
}

}  // namespace plumbline::partition
