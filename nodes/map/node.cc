#include "nodes/map/node.h"

#include <memory>
#include <utility>

#include "nodes/map/backup.h"
#include "nodes/replica/store.h"
#include "nodes/service/raft_front/raft_front.h"

namespace plumbline::map {

// The map's name, machine and commands are the defaults of ReplicaOptions. They are read from
// there, because a program that is built on plumbd's process may have replaced them.
class NodeStore final : public replica::Store {
 public:
  NodeStore(World& world, replica::ReplicaOptions options,
            std::optional<service::FrontOptions> front)
      : world_(world), options_(std::move(options)), front_options_(std::move(front)) {}

  Traits traits() override {
    return {.name = options_.store,
            .state_folders = options_.state_folders,
            .rewritten_bytes_max = options_.rewritten_bytes_max,
            .speaks_http = front_options_.has_value(),
            .clients_connect_early = true};
  }
  replica::MakeMachine machines() override { return options_.make_machine; }

  void attach(replica::Replica& node) override {
    if (!front_options_) return;
    front_.emplace(world_, *node.group(options_.group), *front_options_).attach(node);
    // A program's own check of rights sees only frames, and this route would bypass it.
    if (!options_.authorize) add_backup_route(front_->http(), world_, *node.group(options_.group));
  }
  void serve_http(replica::HttpClient client) override { client.hand_to(*front_); }

  Blob encode_command(replica::Command&& command) const override {
    return options_.encode_command(std::move(command));
  }
  Bytes encode_read(Bytes&& key) const override { return options_.encode_read(std::move(key)); }
  bool frees_space(BytesView command) const override {
    return options_.frees_space ? options_.frees_space(command) : Store::frees_space(command);
  }

 private:
  World& world_;
  const replica::ReplicaOptions options_;
  const std::optional<service::FrontOptions> front_options_;
  std::optional<service::RaftFront> front_;
};

Node::Node(World& world, replica::ReplicaOptions replica)
    : Node(world, std::vector{std::move(replica)}) {}

Node::Node(World& world, const std::vector<replica::ReplicaOptions>& groups,
           std::optional<service::FrontOptions> front)
    : StoreNode(world, groups, groups.at(0), std::move(front)) {}

Node::~Node() = default;

}  // namespace plumbline::map
