#include "nodes/map/node.h"

#include <memory>
#include <utility>

#include "nodes/replica/store.h"

namespace plumbline::map {

// The map's name, machine and commands are the defaults of ReplicaOptions. They are read from
// there, because a program that is built on plumbd's process may have replaced them.
class NodeStore final : public replica::Store {
 public:
  explicit NodeStore(replica::ReplicaOptions options) : options_(std::move(options)) {}

  Traits traits() override {
    return {options_.store, options_.state_folders, options_.rewritten_bytes_max};
  }
  replica::MakeMachine machines() override { return options_.make_machine; }

  Blob encode_command(replica::Command&& command) const override {
    return options_.encode_command(std::move(command));
  }
  Bytes encode_read(Bytes&& key) const override { return options_.encode_read(std::move(key)); }
  bool frees_space(BytesView command) const override {
    return options_.frees_space ? options_.frees_space(command) : Store::frees_space(command);
  }

 private:
  const replica::ReplicaOptions options_;
};

Node::Node(World& world, replica::ReplicaOptions replica)
    : Node(world, std::vector{std::move(replica)}) {}

Node::Node(World& world, const std::vector<replica::ReplicaOptions>& groups)
    : StoreNode(world, std::make_unique<NodeStore>(groups.at(0)), groups) {}

Node::~Node() = default;

}  // namespace plumbline::map
