#include "scenarios/stores/controller/api/client.h"

#include <functional>
#include <list>
#include <utility>

#include "scenarios/stores/controller/api/judged_cache.h"
#include "scenarios/stores/controller/api/operations.h"
#include "scenarios/workload/choosing_loop.h"

namespace plumbline::scenarios::api {
namespace {

constexpr Duration kLookEvery = milliseconds(50);
// After the last fault, for what a member or a cache does by itself. A fault may stay, so a cache
// may first have to notice that its member is cut off, and try the others.
constexpr Duration kSettlesWithin = seconds(15);
constexpr Duration kShortHistoryMax = seconds(3);
constexpr std::int64_t kLongestWaitMs = 300'000;

class Client final : public ChoosingLoop {
 public:
  explicit Client(ClientContext context) : ChoosingLoop(context) {
    for (const Server& server : context.servers) {
      context.world.tasks.spawn("stream", [this, server](Yield& yield) { follow(yield, server); });
    }
  }

 private:
  using Operation = std::function<void(Caller&)>;
  struct Kind {
    std::uint64_t weight;
    Operation run;
  };
  // A long poll that only one write can end.
  struct Poll {
    Exchange exchange;
    NodeId node;
    Incarnation incarnation;
    bool is_due = false;
    bool has_ended = false;
  };

  Caller make_caller(Yield& yield, const char* purpose, std::uint64_t n) {
    const Key key = key_for(purpose, n).with(context_.world.incarnation);
    return {yield, context_, context_.random.bits(key)};
  }

  void run(Caller& caller, const Operation& operation) {
    try {
      operation(caller);
    } catch (const json::exception& error) {
      context_.recorder.object(kAnswers, "an answer of " + caller.server.address.host +
                                             " has the wrong form: " + shorten(error.what()));
    }
  }

  // Several operations may be under way, so that a member without a leader holds up no others.
  void operate(Yield& /*yield*/, std::uint64_t n) override {
    const std::uint64_t seed = context_.random.bits(key_for("api.operation", n));
    context_.world.tasks.spawn("operation", [this, seed, n](Yield& own) {
      Caller caller(own, context_, seed);
      std::uint64_t weights = 0;
      for (const Kind& kind : kinds_) weights += kind.weight;
      auto kind = kinds_.begin();
      for (std::uint64_t rest = caller.below(weights); rest >= kind->weight; ++kind)
        rest -= kind->weight;
      const bool needs_token = has_tokens_ && caller.model.now().tokens->size() < 3 && n % 3 == 0;
      run(caller, needs_token ? change_token : kind->run);
      // The next request comes at once, at a member that may not have the last write yet.
      if (!caller.was_served || !caller.one_in(4)) return;
      Caller next(own, context_, caller.bits());
      run(next, next.one_of({read_key, list_keys, write_key, list_spaces, read_history}));
    });
  }

  // Whichever member a fault cuts off, it probably serves a stream then.
  void follow(Yield& yield, const Server& server) {
    const std::uint64_t step = context_.servers.size();
    for (std::uint64_t n = server.node.value; !context_.faults_over; n += step) {
      Caller caller = make_caller(yield, "api.stream", n);
      caller.server = server;
      caller.sleep(milliseconds(caller.one_of({200, 1500})));
      run(caller, [](Caller& own) { follow_stream(own, seconds(own.one_of({3, 30}))); });
    }
  }

  void use_cache(Caller& caller) {
    if (caches_.empty() || (!context_.faults_over && caller.one_in(10))) {
      if (!caches_.empty()) caches_.back().close();
      caches_.emplace_back(caller, caches_.empty() ? nullptr : &caches_.back());
    }
    caches_.back().use(caller);
  }

  // The write comes before, during or after the start of the poll, and at any member.
  void poll_for_write(Caller& caller) {
    const std::string space = caller.draw_space();
    const std::string key = "poll" + std::to_string(caller.bits());
    Poll& poll = polls_.emplace_back(
        Poll{{{audit_.options().admin_token}, {"GET", path_of("/v1/kv/", space)}}});
    const bool is_list = caller.one_in(2);
    poll.exchange.add_parameter(is_list ? "prefix" : "key", is_list ? key.substr(0, 12) : key);
    poll.exchange.add_parameter("since", caller.model.now().revision.value);
    poll.exchange.add_parameter("waitMs", kLongestWaitMs);
    poll.exchange.wait = milliseconds(kLongestWaitMs);
    context_.world.tasks.spawn("long-poll", [this, &poll, seed = caller.bits()](Yield& own) {
      Caller poller(own, context_, seed);
      poller.sleep(milliseconds(poller.one_of({0, 0, 2, 5, 10, 100, 2000})));
      poll.node = poller.server.node;
      poll.incarnation = audit_.simulation().incarnation(poll.node);
      poller.send(poll.exchange);
      poll.has_ended = true;
    });
    caller.sleep(milliseconds(caller.one_of({0, 0, 5, 100, 1000})));
    for (int n = 1; !write_as_administrator(caller, space, {key, namespaces::Value()}); ++n) {
      caller.sleep(milliseconds(300) * n);
      caller.server = context_.servers[caller.below(context_.servers.size())];
    }
    poll.is_due = true;
  }

  const Poll* find_sleeping_poll() const {
    const sim::Simulation& simulation = audit_.simulation();
    for (const Poll& poll : polls_) {
      if (!poll.is_due || poll.has_ended || !poll.node || !simulation.is_up(poll.node)) continue;
      if (simulation.is_paused(poll.node)) continue;
      if (simulation.incarnation(poll.node) == poll.incarnation) return &poll;
    }
    return nullptr;
  }

  // A poll may end early now and then, but not always.
  static void poll_in_vain(Caller& caller) {
    Exchange exchange{{caller.audit.options().admin_token}, {"GET", "/v1/kv/api"}};
    exchange.add_parameter(caller.one_of({"key", "prefix"}), "unwritten");
    exchange.add_parameter("since", caller.model.now().revision.value);
    exchange.add_parameter("waitMs", 300);
    exchange.wait = milliseconds(300);
    caller.was_served = caller.send(exchange) &&
                        caller.audit.simulation().now() - exchange.began > milliseconds(250);
  }

  // If the store never serves the operation, the run fails for lack of liveness.
  void insist(Yield& yield, const Operation& operation) {
    for (Duration pause = kLookEvery;; ++member_, pause = pause + kLookEvery) {
      Caller caller = make_caller(yield, "api.last", last_operations_++);
      caller.server = context_.servers[member_ % context_.servers.size()];
      run(caller, operation);
      if (caller.was_served || context_.recorder.objection()) return;
      caller.sleep(pause);
    }
  }

  // Each member shows its keys, and gets old sessions and every secret, revoked or not.
  void visit(Yield& yield, const Server& server) {
    Caller visitor = make_caller(yield, "api.visit", server.node.value);
    visitor.server = server;
    run(visitor, [&](Caller& caller) {
      list_all(caller, {audit_.options().admin_token, Needs::kRead, "api"});
      for (int i = 0; i < 2 && caller.was_served; ++i) repeat_old_write(caller);
      for (std::uint64_t i = 0; has_tokens_ && i < Caller::kSecrets && caller.was_served; ++i)
        list_all(caller, {Caller::secret(i), Needs::kRead, "apj"});
    });
  }

  void end(Yield& yield) override {
    const Model& model = audit_.model();
    const std::string space = caches_.empty() ? "api" : caches_.back().space();
    insist(yield, [&](Caller& caller) {
      write_as_administrator(caller, space, {"last", namespaces::Value()});
    });
    const Revision written = model.last_change(space, model.now().revision);
    const Instant limit = context_.world.clock.now() + kSettlesWithin;
    const auto settles = [&](const std::function<bool()>& holds) {
      while (!holds() && context_.world.clock.now() < limit) sleep(yield, kLookEvery);
      return holds();
    };
    Recorder& recorder = context_.recorder;
    if (!settles([&] { return caches_.empty() || !caches_.back().lacks(written); }))
      recorder.object(kCaches, "a cache stays behind, although a majority serves clients");
    if (!settles([&] { return find_sleeping_poll() == nullptr; }))
      recorder.object(kStreams,
                      describe(find_sleeping_poll()->exchange.request) + " misses a write");
    if (!settles([&] { return is_history_short(written); }))
      recorder.object(kMembers, "the history stays longer or older than its limits allow");
    for (const Server& server : context_.servers) visit(yield, server);
    for (const auto operation : {read_key, read_history, read_usage, list_spaces, list_tokens,
                                 write_batch, open_session, poll_in_vain})
      insist(yield, operation);
    insist(yield, [this](Caller& caller) { use_cache(caller); });
    insist(yield, [](Caller& caller) { follow_stream(caller, seconds(3)); });
  }

  bool is_history_short(Revision written) const {
    const controller::Options& options = audit_.options();
    const Model& model = audit_.model();
    return model.history_bytes() <= options.history_bytes + options.history_bytes / 100 &&
           (options.history_age > kShortHistoryMax || model.now().forgotten >= written);
  }

  Audit& audit_ = *audit_of(context_);
  const bool has_tokens_ = !audit_.options().admin_token.empty();
  const std::vector<Kind> kinds_ = {
      {50, write_key},
      {14, write_batch},
      {4, write_many_keys},
      {2, open_session},
      {12, repeat_old_write},
      {has_tokens_ ? 14U : 1U, change_token},
      {22, read_key},
      {3, read_by_grpc_over_http1},
      {14, list_keys},
      {10, read_history},
      {4, read_usage},
      {4, list_spaces},
      {2, list_tokens},
      {1, download_backup},
      {10, send_invalid_request},
      {2, send_as_page},
      {has_tokens_ ? 2U : 0U, send_as_operator},
      {3, end_session_of_cache},
      {6, [](Caller& caller) { follow_stream(caller, milliseconds(600)); }},
      {20, [this](Caller& caller) { use_cache(caller); }},
      {5, [this](Caller& caller) { poll_for_write(caller); }}};
  std::list<JudgedCache> caches_;  // all but the last one are closed
  std::list<Poll> polls_;
  std::size_t member_ = context_.slot.id;
  std::uint64_t last_operations_ = 0;
};

}  // namespace

std::unique_ptr<Node> make_client(ClientContext context) {
  if (audit_of(context) != nullptr) return std::make_unique<Client>(context);
  context.slot.done = true;
  return std::make_unique<Node>();
}

}  // namespace plumbline::scenarios::api
