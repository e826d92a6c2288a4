#include "nodes/service/startup/waiting_port.h"

#include <utility>

#include "nodes/world/address.h"

namespace plumbline::startup {

WaitingPort::WaitingPort(World& world, const std::string& store, NodeId node,
                         const Address& for_peers)
    : world_(world),
      front_(world, store),
      reception_{.first_bytes = wire::kFrameHeaderBytes,
                 .serve = std::bind_front(&WaitingPort::serve, this)} {
  status_.set_node(node.value);
  status_.set_role("waiting");
  status_.set_store(store);
  status_.set_waits_for("its directory is empty, and it has not asked its peers yet");
  status_.set_may_have_cluster(true);
  wire::NodeAddresses& own = *status_.add_nodes();
  own.set_node(node.value);
  own.set_for_nodes(text_of(for_peers));
  front_.grpc().shut_down();  // its clients go to another server
  const auto why = [this] { return "this node waits for its cluster: " + status_.waits_for(); };
  front_.refuse_while(why);
  front_.hold_while(why, {});
}

Status WaitingPort::open(const replica::ReplicaOptions& options,
                         const std::vector<Address>& join_to) {
  auto listener = world_.streams.listen(options.client_address);
  if (!listener) return listener.error();
  listener_ = std::move(*listener);
  status_.set_latest_protocol(options.protocol);
  status_.set_cluster(options.log.identity.cluster);
  for (const Address& one : join_to) status_.add_join_to(text_of(one));
  clients_ = std::make_shared<Clients>(Clients::Limits{.connections = options.clients_max},
                                       options.notice);
  accepting_ = world_.tasks.spawn("accept", [this](Yield& yield) {
    accept_clients(yield, world_, *listener_, *clients_, reception_);
  });
  return {};
}

void WaitingPort::set_reason(const Error& why) {
  status_.set_waits_for(why.detail);
  status_.set_needs_identity(why.advice == AdviceAction::kExpectCluster);
  status_.set_may_have_cluster(why.advice != AdviceAction::kInit &&
                               why.advice != AdviceAction::kRepeatInit);
}

void WaitingPort::close() {
  world_.tasks.cancel(accepting_);
  listener_.reset();
  front_.shut_down();
}

void WaitingPort::serve(std::unique_ptr<Stream> stream, Bytes received,
                        replica::Connection::Place place) {
  if (received.back() != 0)
    return front_.serve(std::move(stream), std::move(received), std::move(place));
  const auto answer = [this](const std::shared_ptr<replica::Connection>& client, BytesView bytes) {
    wire::ClientRequest request;
    const bool asks = request.ParseFromString(Bytes(bytes)) && request.has_status();
    wire::ClientReply reply = replica::reply_to(
        request.id(), asks ? wire::ClientReply::OK : wire::ClientReply::NOT_LEADER);
    if (asks) *reply.mutable_status() = status_;
    client->reply(std::move(reply));
  };
  replica::Connection::serve(world_, std::move(stream), answer, std::move(place),
                             std::move(received));
}

}  // namespace plumbline::startup
