// Requests that no state allows, and requests just within a limit. None of them changes a key.

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "network/etcd/admin.pb.h"
#include "scenarios/stores/etcd/clients/judging_loop.h"
#include "scenarios/stores/etcd/settings.h"
#include "scenarios/stores/etcd/workloads/workloads.h"

namespace plumbline::scenarios {
namespace {

namespace pb = etcdserverpb;

// Predicts the answers to the requests on one stream of watchers.
class WatcherTable {
 public:
  explicit WatcherTable(std::size_t bytes) : free_bytes_(bytes) {}

  static std::string describe(const pb::WatchResponse& response) {
    return std::to_string(response.watch_id()) + (response.created() ? " created" : "") +
           (response.canceled() ? " canceled" : "");
  }

  void create(const pb::WatchCreateRequest& request) {
    std::int64_t id = request.watch_id();
    const std::size_t bytes = kBytesOfWatcher + request.key().size() + request.range_end().size();
    const bool is_empty = !request.range_end().empty() && request.range_end() <= request.key();
    if (is_empty || request.start_revision() < 0 || (id != 0 && bytes_.contains(id)) ||
        bytes > free_bytes_) {
      answers.emplace_back("-1 created canceled");
      return;
    }
    if (id == 0) {
      while (bytes_.contains(next_id_)) ++next_id_;
      id = next_id_++;
    }
    free_bytes_ -= bytes_[id] = bytes;
    if (request.progress_notify()) reported.insert(id);
    answers.push_back(std::to_string(id) + " created");
  }

  void cancel(std::int64_t id) {
    const auto watcher = bytes_.extract(id);
    if (!watcher) return;
    free_bytes_ += watcher.mapped();
    reported.erase(id);
    answers.push_back(std::to_string(id) + " canceled");
  }

  static constexpr std::size_t kBytesOfWatcher = 64;
  std::deque<std::string> answers;
  std::set<std::int64_t> reported;  // watchers that want reports of progress

 private:
  std::size_t free_bytes_;
  std::map<std::int64_t, std::size_t> bytes_;
  std::int64_t next_id_ = 0;
};

class LimitsClient : public JudgingLoop {
 public:
  explicit LimitsClient(ClientContext context)
      : JudgingLoop(context), limits_(with_drawn_limits(context.scenario)) {}

 private:
  static constexpr const char* kProperty = "mvcc-refusal";
  static constexpr const char* kWatchers = "watch-requests";

  bool has_small_limits() const { return context_.scenario.option("limits") != 0; }

  void act(Yield& yield) override {
    move_to_any_server();
    switch (roll(10)) {
      case 0: return send_long_txn(yield);
      case 1: return send_large_request(yield);
      case 2: return send_bad_json(yield);
      case 3:
      case 4: return static_cast<void>(run_watchers(yield, {}));
      case 5: return send_no_message(yield);
      case 6: return send_invalid_change(yield);
      case 7: return ask_for_downgrade(yield);
      default: return send_invalid(yield);
    }
  }

  void end(Yield& yield) override {
    if (!has_small_limits()) return;
    expect_repeatedly(yield, kWatchers, "sends no reports of progress", [&] {
      next_operation();
      return run_watchers(yield, limits_.progress_interval * 3);
    });
  }

  // An empty `error`: the request is valid.
  void send(Yield& yield, const std::string& method, const auto& request,
            const std::string& error) {
    const CallResult result =
        call_here(yield, "/etcdserverpb.KV/" + method, request.SerializeAsString());
    const bool is_decided =
        result.fate == CallResult::Fate::kOk || result.fate == CallResult::Fate::kRefused;
    if (!is_decided || is_about_rights(result.problem)) return;
    const std::string due = error.empty() ? "" : "etcdserver: " + error;
    expect(
        result.problem == due && (due.empty() || result.code == http2::GrpcCode::kInvalidArgument),
        kProperty,
        "has answered " + method + " with the error \"" + result.problem + "\" instead of \"" +
            due + '"');
  }

  pb::RequestOp& add_to_any_branch(pb::TxnRequest& txn) {
    return one_in(2) ? *txn.add_success() : *txn.add_failure();
  }

  // Returns the error.
  std::string make_invalid(pb::RequestOp& operation) {
    switch (const std::int64_t kind = roll(9)) {
      case 0: operation.mutable_request_range()->set_range_end(key(0)); break;
      case 1: operation.mutable_request_put()->set_value("no key"); break;
      case 2: operation.mutable_request_delete_range()->set_range_end(key(0)); break;
      case 3: operation.mutable_request_txn()->add_compare(); break;
      case 4:
      case 5: {
        pb::PutRequest& put = *operation.mutable_request_put();
        put.set_key(key(0));
        put.set_value("both");
        put.set_lease(unique_number());
        if (kind == 4) {
          put.set_ignore_value(true);
        } else {
          put.set_ignore_lease(true);
        }
        return kind == 4 ? "value is provided" : "lease is provided";
      }
      case 6:
      case 7: {
        pb::RangeRequest& range = *operation.mutable_request_range();
        range.set_key(key(0));
        if (kind == 6) {
          range.set_sort_order(static_cast<pb::RangeRequest::SortOrder>(3));
        } else {
          range.set_sort_target(static_cast<pb::RangeRequest::SortTarget>(5));
        }
        return "invalid sort option";
      }
      default: return "key not found";
    }
    return "key is not provided";
  }

  void send_invalid(Yield& yield) {
    pb::TxnRequest txn;
    pb::RequestOp* one = &add_to_any_branch(txn);
    if (one_in(2)) one = &add_to_any_branch(*one->mutable_request_txn());
    const std::string error = make_invalid(*one);
    send(yield, "Txn", txn, error);
    if (one->has_request_range()) send(yield, "Range", one->request_range(), error);
    if (one->has_request_put()) send(yield, "Put", one->request_put(), error);
    if (one->has_request_delete_range())
      send(yield, "DeleteRange", one->request_delete_range(), error);
  }

  // A nested transaction has the room that the longest list of the outer one leaves.
  void send_long_txn(Yield& yield) {
    const std::int64_t excess = roll(2);
    std::size_t length = limits_.requests.txn_operations + excess;
    pb::TxnRequest txn;
    pb::TxnRequest* inner = &txn;
    for (auto depth = roll(3); depth > 0; --depth, --length)
      inner = add_to_any_branch(*inner).mutable_request_txn();
    for (const std::int64_t list = roll(3); length > 0; --length) {
      if (list == 0) inner->add_compare()->set_key(key(0));
      if (list == 1) inner->add_success()->mutable_request_range()->set_key(key(0));
      if (list == 2) inner->add_failure()->mutable_request_range()->set_key(key(0));
    }
    send(yield, "Txn", txn, excess != 0 ? "too many operations in txn request" : "");
  }

  void send_large_request(Yield& yield) {
    if (!has_small_limits()) return;
    constexpr std::size_t kTagAndLengthBytes = 3;
    const std::int64_t excess = roll(2);
    pb::DeleteRangeRequest request;
    request.set_key(key(0));
    request.mutable_key()->resize(limits_.requests.bytes + excess - kTagAndLengthBytes, '.');
    send(yield, "DeleteRange", request, excess != 0 ? "request is too large" : "");
  }

  void send_invalid_change(Yield& yield) {
    static constexpr const char* kUrls[] = {"n1:2380", "http://n1", "http://n1:0", "ftp://n1:2380"};
    const std::int64_t kind = roll(4);
    // The requests to remove and to promote have the same first field. Member 1 is a voter or gone.
    pb::MemberUpdateRequest request;
    request.set_id(kind == 0 ? (1ULL << 32) + 1 : 1);
    if (kind == 2) request.add_peerurls(kUrls[roll(std::size(kUrls))]);
    const std::string method = kind == 0 ? "Remove" : kind == 1 ? "Promote" : "Update";
    expect(!ask_here<pb::MemberUpdateResponse>(yield, "Cluster/Member" + method, request),
           kProperty, "has accepted an invalid Member" + method);
  }

  void ask_for_downgrade(Yield& yield) {
    const CallResult result = call_here(yield, "/etcdserverpb.Maintenance/Downgrade", "");
    expect(result.fate != CallResult::Fate::kOk, kProperty, "has accepted a downgrade");
  }

  void send_no_message(Yield& yield) {
    static constexpr const char* kMethods[] = {"/etcdserverpb.KV/Range",
                                               "/etcdserverpb.KV/RangeStream",
                                               "/etcdserverpb.KV/Put",
                                               "/etcdserverpb.KV/Txn",
                                               "/etcdserverpb.KV/Compact",
                                               "/etcdserverpb.Watch/Watch",
                                               "/etcdserverpb.Maintenance/HashKV",
                                               "/etcdserverpb.Maintenance/Alarm",
                                               "/etcdserverpb.Cluster/MemberList",
                                               "/dkv.v0.KVStore/Put"};
    const std::string method = kMethods[roll(std::size(kMethods))];
    const http2::Reply reply = http2::Client(context_.world, server().address)
                                   .call(yield, method, "\x0a\x7f", call_options());
    expect(!reply.status.ok(), kProperty, "has accepted half of a message for " + method);
  }

  void send_bad_json(Yield& yield) {
    struct Case {
      const char* path;
      std::string body;
      int status = 400;
    };
    const std::string begun = R"({"key":"YQ==",)";
    const Case cases[] = {
        {"/v3/kv/range", begun},
        {"/v3/kv/range", "[]"},
        {"/v3/kv/range", R"({"key":"a"})"},
        {"/v3/kv/range", R"({"key":["YQ=="]})"},
        {"/v3/kv/range", begun + R"("limit":1.5})"},
        {"/v3/kv/range", begun + R"("limit":true})"},
        {"/v3/kv/range", begun + R"("limit":{}})"},
        {"/v3/kv/range", begun + R"("limit":"9223372036854775808"})"},
        {"/v3/kv/range", begun + R"("keys_only":1})"},
        {"/v3/kv/range", begun + R"("sort_order":"UP"})"},
        {"/v3/kv/range", begun + R"("later":)" + Bytes(128, '[') + Bytes(128, ']') + "}"},
        {"/v3/kv/txn", R"({"compare":{"key":"YQ=="}})"},
        {"/v3/maintenance/alarm", R"({"memberID":-1})"},
        {"/v3/kv/nothing", "{}", 404},
        {"/v3/maintenance/status", "{}", 403},
        {"/v0/kv", begun + R"("value":7})"},
        {"/v0/kv", begun + R"("value":"*"})"},
        {"/v0/kv", "{}"},
        {"/v0/kv", "{}", 403},
    };
    const Case& one = cases[roll(std::size(cases))];
    http1::Request request{.method = "POST", .path = one.path, .body = one.body};
    if (one.status == 403) request.headers.emplace_back("origin", "http://page.example");
    const http1::Reply reply = fetch_here(yield, request);
    const int status = reply.status;
    if (status == 0 || status == 408 || status == 503 || is_about_rights(reply.body)) return;
    expect(status == one.status, kProperty,
           "has answered " + one.body + " at " + one.path + " with " + std::to_string(status));
  }

  pb::WatchRequest any_watch_request(WatcherTable& table) {
    pb::WatchRequest request;
    if (one_in(3)) {
      request.mutable_cancel_request()->set_watch_id(roll(4));
      table.cancel(request.cancel_request().watch_id());
      return request;
    }
    pb::WatchCreateRequest& create = *request.mutable_create_request();
    create.set_watch_id(one_in(2) ? 0 : roll(4));
    create.set_progress_notify(one_in(2));
    create.set_key(key(0));
    // Four of these fill a stream with small limits exactly.
    create.mutable_key()->resize(512 - WatcherTable::kBytesOfWatcher, '.');
    if (one_in(8)) create.set_range_end(one_in(2) ? create.key() : key(0));
    if (one_in(8)) create.set_start_revision(-1 - roll(2));
    table.create(create);
    return request;
  }

  // Watches a key that never changes. Returns false if a report was due within `wait`, but missing.
  bool run_watchers(Yield& yield, Duration wait) {
    const auto stream =
        open_stream(yield, context_.world, server().address, "/etcdserverpb.Watch/Watch",
                    call_options(wait), wait == Duration() ? store_.client().json_style() : 0);
    WatcherTable table(limits_.watches.stream_bytes);
    // A wait for reports needs a watcher that wants them.
    for (int sent = 0; sent < (wait != Duration() && table.reported.empty() ? 200 : 12); ++sent)
      stream->write(yield, any_watch_request(table).SerializeAsString());
    sleep(yield, wait);
    pb::WatchRequest last;
    last.mutable_progress_request();
    stream->write(yield, last.SerializeAsString());
    table.answers.emplace_back("-1");
    std::set<std::int64_t> missing = table.reported;
    for (pb::WatchResponse response; !table.answers.empty();) {
      const std::optional<Bytes> message = stream->read(yield);
      if (!message || !response.ParseFromString(*message)) return true;
      if (response.compact_revision() != 0 || is_about_rights(response.cancel_reason()))
        return true;
      expect(response.events().empty(), kWatchers, "has sent events of a key that never changes");
      if (!response.created() && !response.canceled() && response.watch_id() >= 0) {
        expect(table.answers.size() > 1 || table.reported.contains(response.watch_id()), kWatchers,
               "has reported progress to a watcher that wants none");
        missing.erase(response.watch_id());
        continue;
      }
      const std::string answer = WatcherTable::describe(response);
      expect(answer == table.answers.front(), kWatchers,
             "has answered \"watcher " + answer + "\" instead of \"" + table.answers.front() + '"');
      table.answers.pop_front();
    }
    return missing.empty();
  }

  const etcd::Options limits_;
};

}  // namespace

std::unique_ptr<Node> make_limits_client(ClientContext context) {
  return std::make_unique<LimitsClient>(context);
}

}  // namespace plumbline::scenarios
