#include <algorithm>
#include <charconv>
#include <optional>
#include <string>
#include <utility>

#include "checker/history/operation.h"
#include "network/http1/client.h"
#include "nodes/base/base64.h"
#include "nodes/base/json/json.h"
#include "nodes/base/percent.h"
#include "nodes/base/retry.h"
#include "nodes/ring/quorum/merger.h"
#include "scenarios/cluster/cluster.h"
#include "scenarios/stores/ring/node_status.h"
#include "scenarios/stores/ring/workloads.h"
#include "scenarios/workload/client_loop.h"

namespace plumbline::scenarios {
namespace {

using checker::Function;
using checker::Outcome;
using checker::Value;
using nlohmann::json;
using Fate = http1::Reply::Fate;

// A client that sends each operation to another node of the ring.
class RingClient : public ClientLoop {
 protected:
  // `reads_at` is the path before the key.
  RingClient(ClientContext context, const char* reads_at)
      : ClientLoop(context),
        servers_(ring_servers(context.scenario, context.servers)),
        reads_at_(reads_at) {}

  virtual void change(Yield& yield, const std::string& key, std::uint64_t n) = 0;
  // The result of a read for the history.
  virtual Value result_of(const std::optional<Bytes>& value) const = 0;

  // Without a value, it deletes the key.
  Outcome write(Yield& yield, Function function, const std::string& key, const Value& argument,
                const std::optional<Bytes>& value) {
    const std::size_t index =
        context_.recorder.invoked(context_.slot.id, function, key, {argument});
    http1::Request request{.method = "DELETE", .path = "/kv/" + encode_percent(key)};
    if (value) {
      const json object = {{"key", key}, {"value", encode_base64(*value)}};
      request = {.method = "POST", .path = "/kv", .body = dump_json(object)};
    }
    return record(index, ask(yield, request), {});
  }

 private:
  void operate(Yield& yield, std::uint64_t n) override {
    const std::string key = pick_key(n);
    server_ = context_.random.below(key_for("workload.server", n), servers_.size());
    const auto reads = static_cast<std::uint64_t>(context_.slot.spec.read_ppm);
    if (context_.random.chance(key_for("workload.kind", n), reads)) return read(yield, key);
    change(yield, key, n);
  }

  void read_back(Yield& yield, const std::string& key) override { read(yield, key); }

  void read(Yield& yield, const std::string& key) {
    const std::size_t index = context_.recorder.invoked(context_.slot.id, Function::kRead, key, {});
    const http1::Reply reply =
        ask(yield, {.method = "GET", .path = reads_at_ + encode_percent(key)});
    std::optional<Bytes> value;
    if (reply.status == 200) {
      const json object = parse_json_text(reply.body);
      value = decode_base64(object.is_object() ? object.value("value", "") : "").value_or("");
    }
    record(index, reply, {result_of(value)});
  }

  // Asks one node after the other until one may have received it and done something.
  http1::Reply ask(Yield& yield, http1::Request request) {
    request.headers = ring_headers(context_.scenario);
    const WorkloadSpec& spec = context_.slot.spec;
    const Retry retry{.server = server_,
                      .servers = servers_.size(),
                      .may_repeat = request.method == "GET",
                      .deadline = context_.world.clock.now() + milliseconds(spec.timeout_ms),
                      .patience = milliseconds(spec.attempt_ms.low)};
    http1::Reply reply;
    retry.run(yield, context_.world, [&](Instant limit) -> Retry::Attempt {
      const Server& server = servers_[server_];
      reply = http1::ask(yield, context_.world, server.address, request, limit);
      asked_ = server.node;
      if (reply.fate == Fate::kNotSent || reply.status == 503) return {Retry::kFailed};
      if (reply.fate == Fate::kAnswered) return {Retry::kAnswered};
      // This client leaves a silent node only to repeat a request.
      return {Retry::kUnknown, retry.may_repeat ? std::nullopt : std::optional(server_)};
    });
    return reply;
  }

  Outcome record(std::size_t index, const http1::Reply& reply, const std::vector<Value>& results) {
    checker::Operation answer;
    const bool is_refused = reply.status == 503 || reply.status == 507;
    const bool failed =
        reply.fate == Fate::kNotSent || (reply.fate == Fate::kAnswered && is_refused);
    const bool done = reply.fate == Fate::kAnswered && (reply.status == 200 || reply.status == 404);
    answer.outcome = failed ? Outcome::kFail : done ? Outcome::kOk : Outcome::kUnknown;
    if (done) answer.results = results;
    answer.set_server(name_of(asked_));
    if (!done) answer.set_note(reply.body);
    context_.recorder.answered(index, answer);
    return answer.outcome;
  }

  const std::span<const Server> servers_;
  const std::string reads_at_;
  std::size_t server_ = 0;  // position of the one to ask next
  NodeId asked_;            // last
};

// Each key is a linearizable register, with unique values. A delete is recorded as a write of no
// value.
class PairClient : public RingClient {
 public:
  PairClient(ClientContext context, const char* reads_at) : RingClient(context, reads_at) {}

 private:
  void change(Yield& yield, const std::string& key, std::uint64_t n) override {
    if (context_.random.below(key_for("workload.deletes", n), 3) == 0) {
      write(yield, Function::kWrite, key, Value(), std::nullopt);
    } else {
      write(yield, Function::kWrite, key, unique_value(n), text_of(unique_value(n)));
    }
  }

  // With padding, so that copies differ in size; the same number always alike.
  std::string text_of(std::int64_t number) const {
    const auto padding = context_.slot.padding().size_for(static_cast<std::uint64_t>(number));
    return std::to_string(number) + std::string(padding, '.');
  }

  // What text_of() never made becomes a value that nobody has written, so that the checker sees it.
  Value result_of(const std::optional<Bytes>& text) const override {
    constexpr std::int64_t kNobodysValue = INT64_MIN;
    if (!text) return {};
    std::int64_t number = 0;
    std::from_chars(text->data(), text->data() + text->size(), number);
    return *text == text_of(number) ? number : kNobodysValue;
  }
};

// A read repairs its key. Without the last reads, the comparison of the copies shows what hints
// and repair have achieved alone.
class BulkClient final : public PairClient {
 public:
  explicit BulkClient(ClientContext context) : PairClient(context, "/kv/") {}

 private:
  void read_back(Yield& /*yield*/, const std::string& /*key*/) override {}
};

// Needs the option "counter". A later write of the client's total includes an unknown one.
class RingCounterClient final : public RingClient {
 public:
  explicit RingCounterClient(ClientContext context) : RingClient(context, "/kv/") {}

 private:
  void change(Yield& yield, const std::string& key, std::uint64_t /*n*/) override {
    std::int64_t& total = context_.slot.last_seen[key];
    const Bytes part = "c" + std::to_string(context_.slot.id) + "=" + std::to_string(++total);
    if (write(yield, Function::kAdd, key, 1, part) == Outcome::kFail) --total;
  }

  Value result_of(const std::optional<Bytes>& value) const override {
    return static_cast<std::int64_t>(quorum::CounterMerger::total_of(value.value_or("")));
  }
};

}  // namespace

std::unique_ptr<Node> make_pair_client(ClientContext context) {
  return std::make_unique<PairClient>(context, "/kv/");
}

std::unique_ptr<Node> make_bulk_client(ClientContext context) {
  return std::make_unique<BulkClient>(context);
}

std::unique_ptr<Node> make_one_copy_client(ClientContext context) {
  return std::make_unique<PairClient>(context, "/copies/");
}

std::unique_ptr<Node> make_ring_counter_client(ClientContext context) {
  return std::make_unique<RingCounterClient>(context);
}

}  // namespace plumbline::scenarios
