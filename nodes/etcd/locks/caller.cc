#include "nodes/etcd/locks/caller.h"

#include <optional>
#include <utility>

#include "nodes/base/marks.h"

namespace plumbline::locks {
namespace {

constexpr Duration kAfterFailedWatch = milliseconds(100);

// False if the watch has ended before `take` was satisfied.
bool take_events(Yield& yield, http2::ClientCall& watch, const Caller::TakeEvent& take) {
  while (const std::optional<Bytes> message = watch.read_or_rest(yield)) {
    etcdserverpb::WatchResponse response;
    if (!response.ParseFromString(*message) || response.canceled()) return false;
    for (const Bytes& bytes : response.events()) {
      etcdserverpb::Event event;
      if (!event.ParseFromString(bytes)) return false;
      if (!take(response.header(), event)) return true;
    }
  }
  return false;
}

}  // namespace

Caller::Caller(World& world, http2::LocalClient& server, const http2::ServerCall& call)
    : world_(world), server_(server), call_(call) {
  if (const std::string* const token = http2::find(call.metadata(), "token")) {
    options_.metadata.emplace_back("token", *token);
  }
}

http2::Reply Caller::call(Yield& yield, const std::string& method, Bytes request) {
  marks::may_stall(yield, "lock.before_call");
  return server_.call(yield, "/etcdserverpb." + method, std::move(request), options_);
}

void Caller::begin_watch(Yield& yield, const std::vector<KeyRange>& ranges, std::int64_t after) {
  http2::CallOptions options = options_;
  // Otherwise a member that is cut off would let its clients wait for ever.
  options.metadata.emplace_back("hasleader", "true");
  marks::may_stall(yield, "lock.before_watch");
  watch_ = server_.begin(yield, "/etcdserverpb.Watch/Watch", options);
  for (const KeyRange& keys : ranges) {
    etcdserverpb::WatchRequest request;
    request.mutable_create_request()->set_key(keys.key);
    request.mutable_create_request()->set_range_end(keys.end);
    request.mutable_create_request()->set_start_revision(after + 1);
    watch_->write(yield, request.SerializeAsString());
  }
}

void Caller::follow_watch(Yield& yield, const TakeEvent& take) {
  if (watch_ == nullptr) return;
  const bool is_done = has_left() || take_events(yield, *watch_, take);
  if (yield.rests()) {
    // The client may have left while `take` was suspended.
    if (!call_.rest_until_over(yield)) watch_->cancel();
    return;
  }
  watch_ = nullptr;
  if (!is_done) world_.tasks.sleep_until(yield, world_.clock.now() + kAfterFailedWatch);
}

}  // namespace plumbline::locks
