#include "checker/namespaces/checks.h"
#include "scenarios/stores/controller/controller_loop.h"
#include "scenarios/stores/controller/typed_number.h"
#include "scenarios/stores/controller/workloads.h"

namespace plumbline::scenarios {
namespace {

// R-plum-32, R-plum-33, R-plum-39, R-plum-43, R-plum-52: copies follow the controller.
class CacheClient final : public ControllerLoop {
 public:
  explicit CacheClient(ClientContext context) : ControllerLoop(context, "cached-key-value") {
    space_.subscribe();
    context.world.tasks.spawn("callbacks", [this](Yield& yield) { take_callbacks(yield); });
  }

 private:
  void operate(Yield& yield, std::uint64_t n) override {
    const std::string key = pick_key(n);
    const bool is_rare = draw("cache.rare", 5) == 0;
    if (!draw_read(n)) {
      put_number(yield, space_, key, is_rare ? std::nullopt : std::optional(padded_value(n)));
    } else if (is_rare) {
      http_.record(yield, Function::kGet, key, {}, key_request("GET", space_name(), key),
                   number_in);
    }
    get_number(yield, space_, key, cache_name());
  }

  // The subscriber calls the client, and in every third client it is slow.
  void take_callbacks(Yield& yield) {
    const std::string server = cache_name().append(checker::namespaces::kCallbackSuffix);
    for (;;) {
      for (const cache::Update& update : space_.next_updates(yield)) {
        observe(Function::kGet, update.key, {decode_number(update.value)}, update.revision, server);
        if (space_.view().find(update.key) != nullptr) space_.get(yield, update.key, deadline());
      }
      if (context_.slot.id % 3 == 0 && !context_.faults_over) sleep(yield, seconds(1));
    }
  }

  void end(Yield& yield) override {
    wait_for_caches(yield);
    for (const std::string& key : all_keys()) get_number(yield, space_, key, cache_name());
    sleep(yield, milliseconds(1));  // for the callbacks of what these reads have shown
  }

  client::CachedNamespace space_{context_.world, namespace_options()};
};

// R-plum-48: a client that sees a flag also sees the result that was written before it. Each key is
// a job with a result and a flag.
class HandOverClient final : public ControllerLoop {
 public:
  explicit HandOverClient(ClientContext context) : ControllerLoop(context, "cached-key-value") {}

 private:
  void operate(Yield& yield, std::uint64_t n) override {
    const std::string job = pick_key(n);
    if (!draw_read(n)) {
      if (!put_number(yield, space_, job + ".result", padded_value(n)).ok()) return;
      put_number(yield, space_, job + ".done", padded_value(n));
    } else if (get_number(yield, space_, job + ".done", cache_name()).value) {
      get_number(yield, space_, job + ".result", cache_name());
      put_number(yield, space_, job + ".done", std::nullopt);
    }
  }

  client::CachedNamespace space_{context_.world, namespace_options()};
};

// R-plum-36, R-plum-38, R-plum-44: a restarted client finds its flag and its progress. No other
// client writes them, so its reads must be linearizable, although its cache answers them.
class CrashClient final : public ControllerLoop {
 public:
  explicit CrashClient(ClientContext context) : ControllerLoop(context, "cached-key-value") {}

 private:
  void operate(Yield& yield, std::uint64_t n) override {
    if (!is_running_) {
      is_running_ = recover(yield) && put_number(yield, *space_, flag_, padded_value(n)).ok();
      return;
    }
    put_number(yield, *space_, progress_, padded_value(n));
    const std::uint64_t ending = draw("crash.ending", 8);
    if (ending == 0) put_number(yield, *space_, flag_, std::nullopt);
    is_running_ = ending > 1;
  }
  void end(Yield& yield) override { recover(yield); }

  bool recover(Yield& yield) {
    space_.emplace(context_.world, namespace_options());
    return get_number(yield, *space_, flag_, "").ok() &&
           get_number(yield, *space_, progress_, "").ok();
  }

  const std::string flag_ = key_name(context_.slot.id) + ".crashed";
  const std::string progress_ = key_name(context_.slot.id) + ".progress";
  std::optional<client::CachedNamespace> space_;
  bool is_running_ = false;
};

}  // namespace

std::unique_ptr<Node> make_cache_client(ClientContext context) {
  return std::make_unique<CacheClient>(context);
}

std::unique_ptr<Node> make_hand_over_client(ClientContext context) {
  return std::make_unique<HandOverClient>(context);
}

std::unique_ptr<Node> make_crash_client(ClientContext context) {
  return std::make_unique<CrashClient>(context);
}

}  // namespace plumbline::scenarios
