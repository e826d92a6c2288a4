// Streams of one namespace or of all, by HTTP and gRPC. Each event is judged when it arrives.

#include <algorithm>
#include <limits>
#include <optional>
#include <tuple>
#include <utility>

#include "network/http1/events.h"
#include "nodes/base/parse_number.h"
#include "scenarios/stores/controller/api/operations.h"
#include "scenarios/stores/controller/grpc_requests.h"

namespace plumbline::scenarios::api {
namespace {

constexpr std::size_t kEventBytesMax = 8 << 20;
// A member ends its streams when it has reached no leader for 5 s. The rest is for the network.
constexpr Duration kHeartbeatAgeMax = seconds(7);
constexpr Duration kHeartbeatsApart = milliseconds(700);

bool comes_before(const Version* a, const Version* b) {
  return std::tie(a->revision, a->key) < std::tie(b->revision, b->key);
}

class StreamJudge {
 public:
  StreamJudge(Caller& caller, const Exchange& exchange, const WatchRequest& watch)
      : caller_(caller), exchange_(exchange), watch_(watch), at_(watch.since) {}

  void take(const http1::ServerEvent& event) {
    if (event.name == "reset") return reset();
    if (watch_.state && !at_ && !is_reset_) return fail("does not begin with a reset");
    const bool is_synced = event.name == "synced";
    if (!is_synced) add(parse_json_or_throw(event.data));
    const auto id = parse_number<std::uint64_t>(event.id.value_or(""));
    if (id) complete(Revision(*id), is_synced);
    if (is_synced && !id) fail("has an event synced without an id");
    if (is_synced && id) check_freshness(Revision(*id));
  }

  // After the reader has paused, old heartbeats may wait for it.
  void note_pause() { is_prompt_ = false; }

 private:
  void fail(const std::string& problem, const char* property = kStreams) {
    caller_.object(property, exchange_, problem);
  }

  void reset() {
    const Revision at = is_reset_ ? opened_ : at_.value_or(opened_);
    const bool is_first = !synced_at_ && !is_reset_ && (watch_.since ? at > opened_ : watch_.state);
    if (!is_first && at >= model_.now().forgotten)
      fail("is reset, although the history has all after revision " + std::to_string(at.value));
    if (is_first) at_.reset();
    is_reset_ = true;
    received_.clear();
  }

  void add(json data) {
    const Revision revision(data.at("revision").get<std::uint64_t>());
    const Version* const version =
        model_.last_version(data.at("namespace"), data.at("key"), revision);
    const auto name = [&] { return "revision " + std::to_string(revision.value); };
    for (const char* const member : {"namespace", "key", "revision"}) data.erase(member);
    if (!version || version->revision != revision || data != value_to_json(version->value))
      return fail("has a change that " + name() + " has not made: " + shorten(dump_json(data)));
    if (!caller_.audit.was_allowed(exchange_.from, exchange_.claim, revision))
      fail("shows " + name() + ", at which its token had lost the right", kRights);
    received_.push_back(version);
  }

  void complete(Revision id, bool is_synced) {
    // Without `since`, the member chooses where the stream begins.
    const Revision first = received_.empty() ? id : received_.front()->revision.previous();
    const Revision from = at_.value_or(std::max(opened_, first));
    const std::string span = std::to_string(from.value) + " to " + std::to_string(id.value);
    if (id < from || id > model_.now().revision) fail("goes from revision " + span);
    if (is_reset_) {
      if (received_ != (watch_.state ? model_.list(watch_.space, id) : Versions()))
        fail("has sent other keys than revision " + std::to_string(id.value) + " has");
    } else if (!has_changes(from, id, /*may_skip=*/is_synced && synced_at_)) {
      fail("has not sent exactly the changes from revision " + span);
    }
    at_ = id;
    is_reset_ = false;
    received_.clear();
  }

  bool has_changes(Revision from, Revision to, bool may_skip) const {
    Versions changes = model_.changes(watch_.space, from, to);
    std::erase_if(changes, [&](const Version* change) {
      const bool is_replaced = change->next != nullptr && change->next->revision <= to;
      return may_skip && is_replaced &&
             !std::ranges::binary_search(received_, change, comes_before);
    });
    return changes == received_;
  }

  // This also holds during faults. A pause of the member can delay one heartbeat for any time, but
  // the member asks the leader for the next one only afterwards.
  void check_freshness(Revision id) {
    const TrueTime now = caller_.audit.simulation().now();
    Index known = exchange_.from;
    if (synced_at_ && is_prompt_ && now - *synced_at_ >= kHeartbeatsApart) {
      const TrueTime asked = std::min(*synced_at_ - kHeartbeatsApart, now - kHeartbeatAgeMax);
      known = std::max(known, caller_.audit.committed_at(asked));
    }
    if (id < model_.at(known).revision) {
      fail("calls revision " + std::to_string(id.value) + " current, but a later one is " +
           std::to_string((now - caller_.audit.entry(known).committed).ns / 1'000'000) + " ms old");
    }
    if (!caller_.audit.was_allowed(known, exchange_.claim))
      fail("goes on, although its token lacks the right", kRights);
    caller_.was_served = synced_at_.has_value();
    synced_at_ = now;
  }

  using Versions = std::vector<const Version*>;
  Caller& caller_;
  const Model& model_ = caller_.model;
  const Exchange& exchange_;
  const WatchRequest& watch_;
  const Revision opened_ = model_.at(exchange_.from).revision;
  std::optional<Revision> at_;  // the last id
  Versions received_;           // after it
  bool is_reset_ = false;
  std::optional<TrueTime> synced_at_;
  bool is_prompt_ = caller_.context.slot.spec.stall_ppm.low == 0;
};

WatchRequest draw_watch(Caller& caller, Exchange& exchange) {
  Claim& claim = exchange.claim;
  if (caller.one_in(2)) claim.space.clear();
  claim.secret = caller.draw_secret(claim);
  WatchRequest watch{claim.space, caller.one_in(2)};
  if (!watch.space.empty()) exchange.add_parameter("namespace", watch.space);
  if (watch.state) exchange.add_parameter("state", 1);
  if (caller.one_in(3)) return watch;
  watch.since = caller.draw_revision();
  exchange.add_parameter("since", watch.since->value);
  if (exchange.by_grpc || caller.one_in(2)) return watch;
  // EventSource reconnects with its first query, so the header counts.
  const bool is_foreign = caller.one_in(8);
  watch.since =
      is_foreign ? Revision(std::numeric_limits<std::uint64_t>::max()) : caller.draw_revision();
  exchange.request.headers = {
      {"Accept", "text/event-stream"},
      {"Last-Event-ID", is_foreign ? "other" : std::to_string(watch.since->value)}};
  return watch;
}

void watch_by_http(Caller& caller, Exchange& exchange, Instant end, const TakeEvent& take) {
  http1::Client client(caller.context.world, caller.server.address);
  exchange.reply = client.begin(caller.yield, exchange.request, caller.deadline());
  http1::EventReader reader(kEventBytesMax);
  while (exchange.reply.status == 200) {
    const Bytes bytes = client.read_decoded(caller.yield, end);
    if (bytes.empty()) return;
    reader.receive(bytes);
    while (const auto event = reader.next()) {
      if (!take(*event)) return;
    }
  }
}

}  // namespace

void follow_stream(Caller& caller, Duration time) {
  World& world = caller.context.world;
  Exchange exchange{caller.draw_claim(Needs::kRead), {"GET", "/v1/stream"}, caller.one_in(3)};
  const WatchRequest watch = draw_watch(caller, exchange);
  caller.prepare(exchange);
  StreamJudge judge(caller, exchange, watch);
  const bool is_last = caller.context.faults_over;
  int pauses = !is_last && caller.one_in(3) ? 3 : 0;
  const Instant end = world.clock.now() + time;
  const TakeEvent take = [&](const http1::ServerEvent& event) {
    judge.take(event);
    if (pauses > 0 && caller.one_in(10)) {
      --pauses;
      judge.note_pause();
      caller.sleep(time / 4);
    }
    return world.clock.now() < end && !(is_last && caller.was_served);
  };
  if (exchange.by_grpc) {
    exchange.reply.status = watch_by_grpc(caller.yield, world, caller.server.address, watch,
                                          {end, exchange.request.headers}, take);
  } else {
    watch_by_http(caller, exchange, end, take);
  }
  const int status = exchange.reply.status;
  caller.audit.check_refusal(exchange.from, exchange.claim, exchange.request, status);
  if (status / 100 == 4 && status != 401 && status != 403)
    caller.object(kStreams, exchange, "is refused, although it is valid");
}

}  // namespace plumbline::scenarios::api
