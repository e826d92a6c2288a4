#include "nodes/etcd/node.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "nodes/etcd/maintenance/alarms.h"
#include "nodes/etcd/state/disk_machine.h"
#include "nodes/etcd/state/memory_machine.h"
#include "nodes/replica/store.h"

namespace plumbline::etcd {

static std::unique_ptr<machine::Machine> make_machine(World& world, const Options& options,
                                                      const std::shared_ptr<LiveState>& live) {
  if (!options.engine) return std::make_unique<MemoryMachine>(world, live, options.slicing);
  auto disk = std::make_unique<DiskMachine>(world, Node::kDirectory, *options.engine, live,
                                            options.slicing);
  disk->limit_key_index(options.key_index_bytes);
  return disk;
}

class NodeStore final : public replica::Store {
 public:
  NodeStore(World& world, Options options) : world_(world), options_(std::move(options)) {}

  Traits traits() override {
    return {.name = "mvcc",
            .state_folders = {Node::kDirectory},
            .gives_reasons = true,
            .checks_rights = true,
            .speaks_http = true};
  }

  // The live state must not outlive the node, because it holds snapshots of the engine.
  replica::MakeMachine machines() override {
    const std::weak_ptr<LiveState> live = live_;
    return [&world = world_, options = options_, live] {
      return make_machine(world, options, live.lock());
    };
  }

  void attach(replica::Replica& replica) override {
    service_.emplace(world_, *replica.group(replica.options().group), live_, options_);
    service_->front().attach(replica);
  }

  Blob encode_command(replica::Command&& command) const override {
    return Blob(encode({Method::kMapCommand, replica::encode(std::move(command)).view()}));
  }
  Bytes encode_read(Bytes&& key) const override { return encode({Method::kMapRead, key}); }

  bool frees_space(BytesView command) const override {
    const std::optional<Request> request = decode(command);
    if (!request) return false;
    if (request->method == Method::kMapCommand)
      return replica::map_command_frees_space(request->message);
    return !may_add_data(*request);
  }

  std::string reason_of(const machine::Answer& answer) const override {
    return answer.value && !answer.value->empty() ? status_of(answer).message : std::string();
  }

  Result<Bytes> authorize(const Stream& client, BytesView token, replica::Subject about) override {
    return service_->guard().authorize(client, token, about);
  }

  void serve_http(replica::HttpClient client) override { client.hand_to(*service_); }

  Service& service() { return *service_; }

 private:
  World& world_;
  const Options options_;
  std::shared_ptr<LiveState> live_ = std::make_shared<LiveState>(world_.clock, options_.watches);
  std::optional<Service> service_;
};

Node::Node(World& world, replica::ReplicaOptions replica, const Options& options)
    : StoreNode(world, {std::move(replica)}, options) {}

Node::~Node() = default;

Service& Node::service() { return own_store().service(); }

}  // namespace plumbline::etcd
