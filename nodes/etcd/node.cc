#include "nodes/etcd/node.h"

#include <memory>
#include <utility>

#include "nodes/etcd/maintenance/alarms.h"
#include "nodes/etcd/state/disk_machine.h"
#include "nodes/etcd/state/memory_machine.h"

namespace plumbline::etcd {
namespace {

// A copy of the result may outlive the node, but the live state must not: it holds snapshots of the
// engine.
replica::MakeMachine machines(World& world, const std::optional<storage::EngineOptions>& engine,
                              const std::weak_ptr<LiveState>& live) {
  if (!engine) return [live] { return std::make_unique<MemoryMachine>(live.lock()); };
  return [&world, engine = *engine, live] {
    return std::make_unique<DiskMachine>(world, Node::kDirectory, engine, live.lock());
  };
}

bool removes_data(BytesView command) {
  const std::optional<Request> request = decode(command);
  if (!request) return false;
  switch (request->method) {
    case Method::kMapCommand: return replica::map_command_frees_space(request->message);
    case Method::kTxn: return !may_add_data(*request);
    case Method::kDeleteRange:
    case Method::kCompact:
    case Method::kSweep:
    case Method::kLeaseRevoke:
    case Method::kLeaseExpire: return true;
    default: return false;
  }
}

// `service` does not exist yet.
replica::ReplicaOptions with_store(replica::ReplicaOptions options, const Options& store,
                                   replica::MakeMachine make_machine, Service* service) {
  options.store = "mvcc";
  options.state_folders = {Node::kDirectory};
  options.frees_space = removes_data;
  if (store.engine) options.rewritten_bytes_max = store.engine->rewritten_bytes_max();
  options.make_machine = std::move(make_machine);
  options.encode_command = [](replica::Command command) {
    return Blob(encode({Method::kMapCommand, replica::encode(std::move(command)).view()}));
  };
  options.encode_read = [](const Bytes& key) { return encode({Method::kMapRead, key}); };
  options.authorize = [service](const Stream& client, BytesView token, replica::Subject subject) {
    return service->guard().authorize(client, token, subject);
  };
  options.reason_of = [](const machine::Answer& answer) {
    return answer.value && !answer.value->empty() ? status_of(answer).message : std::string();
  };
  options.serve_http = [service](std::unique_ptr<Stream> stream, Bytes received,
                                 Service::Place place) {
    service->serve(std::move(stream), std::move(received), std::move(place));
  };
  return options;
}

}  // namespace

// Clients are served when the log is recovered, long after the constructor.
Node::Node(World& world, replica::ReplicaOptions replica, const Options& options,
           const std::shared_ptr<LiveState>& live)
    : Replica(world, with_store(std::move(replica), options, machines(world, options.engine, live),
                                &service_)),
      service_(world, *group(this->options().group), live, options) {}

}  // namespace plumbline::etcd
