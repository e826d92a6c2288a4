#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "scenarios/spec/timeouts.h"
#include "scenarios/stores/partition/audit.h"
#include "scenarios/stores/partition/workloads.h"
#include "scenarios/workload/choosing_loop.h"
#include "scenarios/workload/dead_handles.h"

namespace plumbline::scenarios {
namespace {

using reference::DataCall;

// The limits of the manual.
constexpr std::size_t kLongestKey = 4096;
constexpr std::size_t kLongestRequest = 1 << 20;
constexpr std::size_t kMostOperations = 128;
constexpr double kLongestTtl = 1e9;

constexpr std::int64_t kLongValue = 100'000;
constexpr std::size_t kHotKeys = 4;
constexpr std::array kTtls{0.0000001, 0.002, 0.05, 0.3, 0.3, 2.0, kLongestTtl};
constexpr std::array kNumbers{"1", "-7", "9223372036854775807", "-9223372036854775808", "1x", ""};
// Members of a JSON object, around the fields that the stages of partition-admin edit.
constexpr std::array kJsonMembers{
    R"("secret":1)",        R"( "secret" : {"a":[1,"}"]} )",       R"("s\u0065cret":"\\")",
    R"("origin":"client")", R"("inner":{"secret":2,"origin":[]})", R"("te:xt":"\",\"secret\":{")",
    R"("secrets":[[],{}])"};

// Calls `use` with the request of the call, and with the function of the client that sends it.
auto with_request(const DataCall& call, const auto& use) {
  using partition::Client;
  if (call.method == "Scan") return use(call.scan, &Client::scan);
  if (call.method == "Binlog") return use(call.binlog, &Client::binlog);
  if (call.method == "Txn") {
    mkv::TxnRequest txn;
    *txn.mutable_operations() = call.operations;
    return use(txn, &Client::txn);
  }
  if (call.method == "Upsert") {
    mkv::UpsertRequest upsert;
    // An item has the first fields of an operation.
    for (const mkv::Operation& one : call.operations)
      upsert.add_items()->ParseFromString(one.SerializeAsString());
    return use(upsert, &Client::upsert);
  }
  // Without an etag, this is also the encoding of a GetRequest.
  mkv::RemoveRequest remove;
  remove.set_key(call.operations[0].key());
  if (call.operations[0].has_etag()) remove.set_etag(call.operations[0].etag());
  return use(remove, &Client::remove);
}

// Sends each form of each call of the data service: by a current map, by an outdated one, or to any
// node. It comes back with old etags and cursors.
class RequestsClient final : public ChoosingLoop {
 public:
  explicit RequestsClient(ClientContext context)
      : ChoosingLoop(context),
        store_(context.world, client_options(context)),
        outdated_(context.world, client_options(context)),
        connections_(context.world),
        old_reads_(context, 3) {}

 private:
  void operate(Yield& yield, std::uint64_t n) override {
    name_ = std::to_string(unique_value(n));
    if (context_.slot.spec.value_bytes.low > kLongValue && n % 8 == 0)
      return use_long_values(yield);
    switch (n < 2 ? 0 : below(20)) {
      case 0:
      case 1: return send_anyhow(yield, draw_upsert(1 + below(keys())));
      case 2:
      case 3:
      case 4: return send_anyhow(yield, draw_upsert(1 + below(2)));
      case 5:
      case 6: return send_anyhow(yield, draw_single("Get", mkv::Operation::GET));
      case 7: return send_anyhow(yield, draw_single("Remove", mkv::Operation::REMOVE));
      case 8:
      case 9:
      case 10: return scan(yield);
      case 11:
      case 12: return follow_binlog(yield);
      case 13: return send_anyhow(yield, draw_malformed());
      case 14:
        return old_reads_.try_one(
            key_for("partition.old_read", n),
            [&](DataCall call, const Server& at) { send(yield, std::move(call), store_, &at); });
      default:
        return send_anyhow(yield,
                           draw_txn(one_in(25) ? kMostOperations : 1 + below(one_in(4) ? 24 : 4)));
    }
  }

  void end(Yield& yield) override {
    for (const mkv::Partition& one : locate(yield)) {
      DataCall call{"Scan"};
      call.scan.set_start(one.start());
      call.scan.set_max_count(UINT32_MAX);
      send(yield, call, outdated_);
    }
    old_reads_.try_all(
        [&](DataCall call, const Server& at) { send(yield, std::move(call), store_, &at); });
    commit_across_partitions(yield);
  }

  // A store that aborts all such transactions breaks no other rule. Here it fails to recover.
  void commit_across_partitions(Yield& yield) {
    DataCall call{"Txn"};
    for (const std::size_t number : {std::size_t{0}, keys() - 1}) {
      mkv::Operation& one = *call.operations.Add();
      one.set_kind(mkv::Operation::REMOVE);
      one.set_key(judged_key(number));
    }
    partition::Outcome outcome;
    while (outcome.fate != partition::Outcome::Fate::kAnswered && !outcome.is_invalid)
      outcome = send(yield, call, store_);
  }

  std::size_t keys() const { return static_cast<std::size_t>(context_.slot.spec.keys.low); }

  Bytes draw_key() {
    Bytes key = judged_key(one_in(2) ? below(kHotKeys) * keys() / kHotKeys : below(keys()));
    if (one_in(12)) key += one_in(2) ? '\0' : '\xff';
    if (one_in(300)) key.resize(kLongestKey, 'k');
    return key;
  }

  Bytes draw_object(std::size_t count) {
    if (one_in(20)) return " { } ";
    Bytes object = "{";
    for (std::size_t left = below(3); left > 0; --left) object += pick(kJsonMembers) + Bytes(",");
    const auto most = static_cast<std::size_t>(context_.slot.spec.value_bytes.low) / count;
    const Padding padding = context_.slot.padding();
    const std::size_t size =
        padding.is_uneven ? padding.size_for(below(UINT64_MAX)) : most - below(most / 4 + 1);
    object += R"("by":")" + name_ + Bytes(size, '.') + '"';
    return object + (one_in(3) ? Bytes(",") + pick(kJsonMembers) : "") + "}";
  }

  // In a long request, few operations are unusual, because one would refuse all of them.
  mkv::Operation draw_operation(mkv::Operation::Kind kind, const Bytes& key, std::size_t count) {
    mkv::Operation one;
    one.set_kind(kind);
    one.set_key(key);
    if (one_in(4 * count)) one.set_etag(one_in(4) ? 0 : known_[key].etag());
    if (kind == mkv::Operation::GET || kind == mkv::Operation::REMOVE) return one;
    if (one_in(3)) one.set_ttl_seconds(pick(kTtls));
    if (kind == mkv::Operation::CALL) one.set_function(one_in(2) ? "add" : "append");
    if (one.function() == "add" || one_in(8 * count)) {
      one.set_value(pick(kNumbers));
    } else {
      one.set_value(draw_object(count));
      if (one_in(12 * count)) one.mutable_value()->append(one_in(2) ? Bytes(1, '\0') : "\xff");
    }
    return one;
  }

  DataCall draw_single(const char* method, mkv::Operation::Kind kind) {
    DataCall call{method};
    *call.operations.Add() = draw_operation(kind, draw_key(), 1);
    if (kind == mkv::Operation::GET) call.operations[0].clear_etag();
    return call;
  }

  DataCall draw_upsert(std::size_t count) {
    DataCall call{"Upsert"};
    std::set<Bytes> taken;
    const std::size_t first = below(keys());
    for (std::size_t i = 0; i < count; ++i) {
      const Bytes key = count <= 2 ? draw_key() : judged_key((first + i) % keys());
      if (taken.insert(key).second)
        *call.operations.Add() = draw_operation(mkv::Operation::PUT, key, count);
    }
    return call;
  }

  DataCall draw_txn(std::size_t count) {
    DataCall call{"Txn"};
    const bool only_reads = one_in(4);
    Bytes key = draw_key();
    for (std::size_t i = 0; i < count; ++i) {
      if (!one_in(3)) key = draw_key();
      auto kind = static_cast<mkv::Operation::Kind>(below(mkv::Operation::CALL));
      if (one_in(2 * count)) kind = mkv::Operation::CALL;
      mkv::Operation& one = *call.operations.Add();
      one = draw_operation(only_reads ? mkv::Operation::GET : kind, key, count);
      if (one_in(4 * count)) one.set_equals(known_[key].value());
    }
    return call;
  }

  DataCall draw_malformed() {
    DataCall call = draw_upsert(2);
    call.is_malformed = true;
    if (one_in(2)) call.method = "Txn";
    mkv::Operation& last = *call.operations.rbegin();
    switch (below(9)) {
      case 0: call.operations.Clear(); break;
      case 1: last.mutable_key()->resize(one_in(2) ? 0 : kLongestKey + 1); break;
      case 2: {
        const auto size_of = [](const auto& request, auto) { return request.ByteSizeLong(); };
        last.mutable_value()->resize(kLongestRequest);
        last.mutable_value()->resize(2 * kLongestRequest + 1 - with_request(call, size_of));
        break;
      }
      case 3:
        last.set_ttl_seconds(
            pick(std::array{-0.5, kLongestTtl + 1, std::numeric_limits<double>::quiet_NaN()}));
        break;
      case 4:
        call.method = "Upsert";
        *call.operations.Add() = last;
        break;
      case 5:
        call.method = "Txn";
        last.set_kind(static_cast<mkv::Operation::Kind>(mkv::Operation::CALL + below(2)));
        break;
      case 6:
        call.method = "Txn";
        last.clear_value();
        while (static_cast<std::size_t>(call.operations.size()) <= kMostOperations)
          *call.operations.Add() = last;
        break;
      default:
        call.method = "Scan";
        call.scan.set_start(last.key());
        call.scan.set_max_count(static_cast<std::uint32_t>(below(2)));
        if (call.scan.max_count() > 0) call.scan.set_end(last.key());
    }
    return call;
  }

  // A batch divides the bytes among its items, so long values need requests of their own.
  void use_long_values(Yield& yield) {
    for (std::size_t number = 0; number < keys(); ++number) {
      DataCall call{"Upsert"};
      mkv::Operation& put = *call.operations.Add();
      put.set_key(judged_key(number));
      put.set_value(draw_object(1));
      if (one_in(4)) put.set_ttl_seconds(pick(kTtls));
      send(yield, call, store_);
    }
    for (const std::size_t count : {6 * keys(), 3 * keys(), keys()})
      send(yield, draw_txn(std::min(count, kMostOperations)), store_);
  }

  void scan(Yield& yield) {
    DataCall call{"Scan"};
    if (!one_in(6)) call.scan.set_start(draw_key());
    if (const Bytes end = draw_key(); end > call.scan.start()) call.scan.set_end(end);
    call.scan.set_max_count(static_cast<std::uint32_t>(1 + below(one_in(2) ? 3 : keys())));
    for (std::size_t pages = 1 + below(4); pages > 0; --pages) {
      call.scan.set_start(send(yield, call, store_).response.next());
      if (call.scan.start().empty()) return;
    }
    old_reads_.keep(call);
  }

  std::vector<mkv::Partition> locate(Yield& yield) {
    std::vector<mkv::Partition> all = store_.list(yield, deadline());
    for (const mkv::Partition& one : all) {
      if (judge() != nullptr) judge()->check_route(one);
    }
    return all;
  }

  // Reads on from the cursor, and then at the edges of what is kept.
  void follow_binlog(Yield& yield) {
    DataCall call{"Binlog"};
    if (!cursor_ || one_in(4)) {
      const std::vector<mkv::Partition> all = locate(yield);
      if (all.empty()) return;
      const mkv::Partition& one = pick(all);
      cursor_.emplace().set_partition(one.id());
      cursor_->set_key(one_in(4) ? draw_key() : one.start());
    }
    call.binlog = *std::exchange(cursor_, std::nullopt);
    const mkv::Response response = send(yield, call, store_).response;
    if (response.changes().empty()) return;
    cursor_.emplace(call.binlog).set_position(response.changes().rbegin()->position() + 1);
    call.binlog.set_position(one_in(2) ? response.changes(0).position() - below(2)
                                       : response.position() + below(3));
    old_reads_.keep(call);
    send_anyhow(yield, call);
  }

  reference::DataJudge* judge() const {
    return audit_of(context_) == nullptr ? nullptr : audit_of(context_)->data();
  }

  void send_anyhow(Yield& yield, DataCall call) {
    if (call.method == "Get") old_reads_.keep(call);
    const Server* const server = one_in(4) ? &pick(context_.servers) : nullptr;
    send(yield, std::move(call), one_in(12) ? outdated_ : store_, server);
  }

  // With a server, it makes one attempt there.
  partition::Outcome send(Yield& yield, DataCall call, partition::Client& client,
                          const Server* server = nullptr) {
    reference::DataJudge::Ticket ticket;
    partition::Outcome outcome = with_request(call, [&](const auto& request, auto function) {
      call.is_malformed |= request.ByteSizeLong() > kLongestRequest;
      if (judge() != nullptr) ticket = judge()->invoke(call);
      if (server != nullptr) return ask(yield, *server, call.method, request.SerializeAsString());
      return call.method == "Get" ? client.get(yield, call.operations[0].key(), deadline())
                                  : (client.*function)(yield, request, deadline());
    });
    if (judge() != nullptr) judge()->answer(ticket, outcome);
    if (outcome.response.status() != mkv::SUCCESS) return outcome;
    for (const mkv::Row& row : outcome.response.rows()) known_[row.key()] = row;
    for (const mkv::Operation& one : call.operations) {
      if (one.kind() == mkv::Operation::PUT) known_[one.key()].set_value(one.value());
      if (one.kind() != mkv::Operation::GET || call.method == "Get")
        known_[one.key()].set_etag(outcome.response.etag());
    }
    check_etag(call, outcome.response.etag());
    return outcome;
  }

  // This needs no model, so it also holds for partitions without a log, which may lose values.
  void check_etag(const DataCall& call, std::uint64_t etag) {
    if (context_.scenario.option("resets") != 0) return;
    for (const mkv::Operation& one : call.operations) {
      if (one.kind() != mkv::Operation::PUT || etag > last_etags_[one.key()]) continue;
      context_.recorder.object("rising timestamps", placement::quote(one.key()) +
                                                        " gets the etag " + std::to_string(etag) +
                                                        " after " +
                                                        std::to_string(last_etags_[one.key()]));
    }
    for (const mkv::Operation& one : call.operations) {
      if (one.kind() == mkv::Operation::PUT) last_etags_[one.key()] = etag;
    }
  }

  partition::Outcome ask(Yield& yield, const Server& server, const std::string& method,
                         Bytes request) {
    using enum partition::Outcome::Fate;
    const Duration sending = sending_time(context_.scenario, request.size());
    const http2::Reply reply =
        connections_.call(yield, server.address, "/mkv.DataPlane/" + method, std::move(request),
                          {.deadline = after_ms(context_.slot.spec.attempt_ms.low) + sending});
    partition::Outcome outcome;
    outcome.server = server.address;
    outcome.detail = reply.status.message;
    outcome.is_invalid = reply.status.code == http2::GrpcCode::kInvalidArgument;
    if (reply.status.ok() && outcome.response.ParseFromString(reply.message)) {
      const mkv::Status status = outcome.response.status();
      outcome.fate = status == mkv::BAD_NODE || status == mkv::TRY_AGAIN ? kFailed : kAnswered;
    } else if (!reply.unprocessed && !outcome.is_invalid &&
               reply.status.code != http2::GrpcCode::kResourceExhausted) {
      outcome.fate = kUnknown;
    }
    return outcome;
  }

  partition::Client store_;
  partition::Client outdated_;  // seldom used, so its map is old
  partition::Connections connections_;
  DeadHandles<DataCall> old_reads_;
  std::map<Bytes, mkv::Row> known_;
  std::map<Bytes, std::uint64_t> last_etags_;  // of its own writes
  std::optional<mkv::BinlogRequest> cursor_;
  std::string name_;  // of the present operation
};

}  // namespace

std::unique_ptr<Node> make_partition_requests_client(ClientContext context) {
  return std::make_unique<RequestsClient>(context);
}

}  // namespace plumbline::scenarios
