// The store's other protocols, dkv.v0 and that of the map, show the same keys as etcd's API. Each
// operation has a new key of its own, so the client knows each answer in advance.

#include <memory>
#include <optional>
#include <string>

#include "network/etcd/dkv.pb.h"
#include "nodes/base/base64.h"
#include "nodes/base/json/json.h"
#include "nodes/client/kv_client.h"
#include "scenarios/stores/etcd/clients/judging_loop.h"
#include "scenarios/stores/etcd/workloads/workloads.h"

namespace plumbline::scenarios {
namespace {

class ProtocolsClient : public JudgingLoop {
 public:
  explicit ProtocolsClient(ClientContext context) : JudgingLoop(context) {}

 private:
  using Content = std::optional<Bytes>;  // of a key

  static constexpr const char* kProperty = "protocols-agree";

  void act(Yield& yield) override {
    name_ = key(0) + "/" + std::to_string(unique_number()) + "\xfb\xff\xfe";
    content_.reset();
    map_.emplace(context_.world, client::Options{.servers = context_.servers,
                                                 .session = one_in(2),
                                                 .name = std::to_string(unique_number()),
                                                 .forgets_session = true,
                                                 .token = store_.client().token()});
    for (int step = 0; step < 3 && change(yield, Bytes(put(0, step).value.text())); ++step) {
      move_to_any_server();
      read(yield);
    }
    ask(yield, {.kind = RequestKind::kDelete, .prev_kv = true, .keys = {name_, {}}});
  }

  // Returns false if the content is no longer known.
  bool change(Yield& yield, const Bytes& value) {
    const Instant limit = call_options(milliseconds(500)).deadline;
    switch (roll(7)) {
      case 0: return record(value, [&] { return map_->put(yield, name_, value, limit); });
      case 1:
        return record(content_.value_or("") + value,
                      [&] { return map_->append(yield, name_, value, limit); });
      case 2:
        return record(value,
                      [&] { return map_->compare_and_swap(yield, name_, content_, value, limit); });
      case 3: return record(std::nullopt, [&] { return map_->remove(yield, name_, limit); });
      case 4: {
        const Content wrong = content_ && one_in(2) ? Content() : Bytes();
        const client::Outcome swap = map_->compare_and_swap(yield, name_, wrong, value, limit);
        expect(swap.fate != client::Fate::kOk, kProperty, "has swapped a value that differs");
        if (swap.mismatch) check("a compare-and-swap", swap.value);
        // A late swap that expects no key would succeed after the delete, so it is recorded.
        if (swap.fate == client::Fate::kUnknown) return record(value, [&] { return swap; });
        return true;
      }
      default: return record(value, [&] { return put_by_dkv(yield, value); });
    }
  }

  // Records a change as the request of etcd's API that has the same effect.
  bool record(const Content& next, const std::function<client::Outcome()>& send) {
    const KvRequest request{.kind = next ? RequestKind::kPut : RequestKind::kDelete,
                            .keys = {name_, {}},
                            .value = next.value_or("")};
    const std::size_t index = context_.recorder.invoked(context_.slot.id, checker::Function::kKv,
                                                        "", {checker::mvcc::to_value(request)});
    const client::Outcome outcome = send();
    expect(!outcome.mismatch, kProperty, "has refused to swap the value that it has");
    CallResult result{.problem = outcome.detail};
    if (outcome.fate == client::Fate::kOk) result.fate = CallResult::Fate::kOk;
    if (outcome.fate == client::Fate::kFailed) result.fate = CallResult::Fate::kFailed;
    const checker::mvcc::KvResponse response{.kind = request.kind, .count = content_ ? 1 : 0};
    content_ = next;
    return store_.record(index, result, {checker::mvcc::to_value(response)},
                         static_cast<std::int64_t>(outcome.revision.value));
  }

  // The answer has no revision, so a read supplies it.
  client::Outcome put_by_dkv(Yield& yield, const Bytes& value) {
    if (one_in(2)) {
      dkv::v0::PutRequest request;
      request.set_key(name_);
      request.set_value(value);
      if (call_here(yield, "/dkv.v0.KVStore/Put", request.SerializeAsString()).fate !=
          CallResult::Fate::kOk)
        return {};
    } else {
      const Bytes body = R"({"key":")" + encode_base64(name_) + R"(","value":")" +
                         encode_base64(value) + R"(","later":{"key":1}})";
      const http1::Reply reply =
          fetch_here(yield, {.method = "POST", .path = "/v0/kv", .body = body});
      expect(reply.status != 400 || is_about_rights(reply.body), kProperty,
             "has refused a valid put with " + reply.body);
      if (reply.status != 200) return {};
    }
    etcdserverpb::RangeRequest request;
    request.set_key(name_);
    const auto found = ask_here<etcdserverpb::RangeResponse>(yield, "KV/Range", request);
    if (!found) return {};
    const bool is_there = found->kvs_size() == 1 && found->kvs(0).value() == value;
    expect(is_there, kProperty, "lacks the value " + value + ", which dkv.v0 has acknowledged");
    if (!is_there) return {};
    return {.fate = client::Fate::kOk,
            .revision = Revision(static_cast<std::uint64_t>(found->kvs(0).mod_revision()))};
  }

  void read(Yield& yield) {
    const std::int64_t kind = roll(3);
    if (kind == 0) return read_by_grpc(yield);
    if (kind == 1) return read_by_http(yield);
    const client::Outcome found = map_->get(yield, name_, call_options().deadline);
    if (found.fate == client::Fate::kOk) check("a read of the map", found.value);
  }

  void read_by_grpc(Yield& yield) {
    dkv::v0::GetRequest request;
    request.set_key(name_);
    const CallResult result = call_here(yield, "/dkv.v0.KVStore/Get", request.SerializeAsString());
    if (result.code == http2::GrpcCode::kNotFound) check("KVStore.Get", std::nullopt);
    dkv::v0::GetReply reply;
    if (result.fate != CallResult::Fate::kOk || !reply.ParseFromString(result.message)) return;
    expect(reply.key() == name_, kProperty, "has answered KVStore.Get with another key");
    check("KVStore.Get", reply.value());
  }

  void read_by_http(Yield& yield) {
    std::string path = "/v0/kv/key/";
    for (const char letter : encode_base64(name_))
      path += letter == '/' ? '_' : letter == '+' ? '-' : letter;
    const http1::Reply reply = fetch_here(yield, {.method = "GET", .path = path});
    if (reply.status == 404) check("GET " + path, std::nullopt);
    if (reply.status == 200)
      check("GET " + path, decode_base64(parse_json_text(reply.body).value("value", "")));
  }

  void check(const std::string& call, const Content& found) {
    expect(found == content_, kProperty,
           "has answered " + call + " with " + found.value_or("no key") + " instead of " +
               content_.value_or("no key"));
  }

  std::optional<client::KvClient> map_;
  std::string name_;
  Content content_;
};

}  // namespace

std::unique_ptr<Node> make_protocols_client(ClientContext context) {
  return std::make_unique<ProtocolsClient>(context);
}

}  // namespace plumbline::scenarios
