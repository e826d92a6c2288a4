#include "scenarios/stores/etcd/clients/refereed_loop.h"

#include <utility>

#include "nodes/base/assert.h"
#include "nodes/base/hash.h"
#include "scenarios/stores/etcd/clients/judged_calls.h"

namespace plumbline::scenarios {
namespace {

referee::Referee& referee_of(const ClientContext& context) {
  referee::Referee* const found = referee::Referee::of(context.recorder);
  PLUMB_ASSERT(found != nullptr,
               "the workload " + context.slot.spec.kind + " runs only with `plumbline sim`");
  return *found;
}

}  // namespace

RefereedLoop::Request::Request(const std::string& method,
                               const google::protobuf::MessageLite& message)
    : path(method.starts_with('/') ? method : "/etcdserverpb." + method),
      bytes(message.SerializeAsString()) {}

RefereedLoop::RefereedLoop(ClientContext context)
    : ChoosingLoop(context),
      referee_(referee_of(context)),
      client_(context.world, store_client_options(context)),
      position_(context.slot.id) {
  client_.move_to(position_);
}

void RefereedLoop::operate(Yield& yield, std::uint64_t /*n*/) {
  if (one_in(8)) client_.move_to(++position_);
  act(yield);
}

Duration RefereedLoop::up_to(Duration most) {
  return {static_cast<std::int64_t>(below(static_cast<std::uint64_t>(most.ns)))};
}

Bytes RefereedLoop::draw_key() {
  const Bytes key = referee::kRefereedKeys + ("r" + std::to_string(below(4)));
  return one_in(4) ? key + pick({'\0', 'a'}) : key;
}

KeyRange RefereedLoop::draw_range() {
  KeyRange keys{draw_key(), {}};
  const std::uint64_t form = below(8);
  if (form < 3) {
    keys.end = draw_key();
    if (keys.end < keys.key && !one_in(8)) std::swap(keys.key, keys.end);
  } else if (form == 3) {
    keys.end = keys.key;
    ++keys.end.back();
  } else if (form == 4) {
    keys.end += '\0';
  }
  return keys;
}

// The count outlives a restart of the client.
std::int64_t RefereedLoop::unique_number() {
  return unique_value(static_cast<std::uint64_t>(++context_.slot.last_seen["unique number"]));
}

CallResult RefereedLoop::ask(Yield& yield, const Request& request, const Token& token) {
  CallResult result = ask_at(yield, server(), request, token);
  if (!is_ok(result) && result.fate != CallResult::Fate::kRefused) client_.move_to(++position_);
  return result;
}

CallResult RefereedLoop::ask_at(Yield& yield, const Server& member, const Request& request,
                                const Token& token) {
  return client_.attempt(yield, member, request.path, request.bytes, attempt_deadline(),
                         token ? http2::Metadata{{"token", *token}} : http2::Metadata());
}

void RefereedLoop::ask_all(const Request& request, const Token& token) {
  for (const Server& member : context_.servers) {
    in_background([=, this](Yield& yield) { ask_at(yield, member, request, token); });
  }
}

void RefereedLoop::ask_soon(const Request& request, const Token& token) {
  in_background([=, this, at = server(), pause = up_to(milliseconds(20))](Yield& yield) {
    sleep(yield, pause);
    ask_at(yield, at, request, token);
  });
}

void RefereedLoop::stream(const Server& member, std::vector<Request> requests, Duration pause,
                          const std::string& token) {
  in_background([=, this, requests = std::move(requests)](Yield& yield) {
    World& world = context_.world;
    const std::string& path = requests.front().path;
    const bool has_json_stream = path.ends_with("/Watch") || path.ends_with("/Observe");
    const Instant until = world.clock.now() + seconds(2);
    const auto call = open_judged_stream(yield, world, context_.recorder, member, path, {until},
                                         has_json_stream ? client_.json_style() : 0, token);
    for (const Request& request : requests) {
      sleep(yield, pause);
      call->write(yield, request.bytes);
      if (!has_json_stream && pause > Duration() && !call->read(yield)) return;
    }
    while (world.clock.now() < until && call->read(yield)) continue;
  });
}

void RefereedLoop::in_background(std::function<void(Yield&)> work) {
  ++in_background_;
  context_.world.tasks.spawn("workload.call", [this, work = std::move(work)](Yield& yield) {
    work(yield);
    --in_background_;
  });
}

void RefereedLoop::wait_for_background(Yield& yield) {
  while (in_background_ > 0) sleep(yield, milliseconds(50));
}

bool RefereedLoop::wait_until(Yield& yield, Duration patience, const std::function<bool()>& holds) {
  const Instant until = context_.world.clock.now() + patience;
  while (!holds() && context_.world.clock.now() < until) sleep(yield, milliseconds(20));
  return holds();
}

RefereedLoop::Request RefereedLoop::grant(std::int64_t lease, std::int64_t ttl) {
  etcdserverpb::LeaseGrantRequest request;
  request.set_id(lease);
  request.set_ttl(ttl);
  return {"Lease/LeaseGrant", request};
}

RefereedLoop::Request RefereedLoop::about_lease(const std::string& method, std::int64_t lease,
                                                bool with_keys) {
  etcdserverpb::LeaseTimeToLiveRequest request;  // the other two requests lack only `keys`
  request.set_id(lease);
  request.set_keys(with_keys);
  return {"Lease/" + method, request};
}

const referee::LeaseLife* RefereedLoop::find_lease(std::int64_t lease) const {
  return referee_.ledger().lease_at(lease, referee_.ledger().last);
}

}  // namespace plumbline::scenarios
