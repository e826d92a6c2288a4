#include <memory>
#include <string>
#include <vector>

#include "network/forward/messages.pb.h"
#include "network/http1/client.h"
#include "network/http2/client.h"
#include "nodes/replica/options.h"
#include "nodes/replica/reply.h"
#include "scenarios/stores/raft/unauthorised_loop.h"
#include "scenarios/stores/ring/node_status.h"
#include "scenarios/stores/ring/workloads.h"

namespace plumbline::scenarios {
namespace {

// The discovery has one key, which is a setting of each member. So nothing can be revoked. An error
// about the request itself shows that the caller has passed.
class UnauthorisedDiscoveryClient final : public UnauthorisedLoop {
 public:
  explicit UnauthorisedDiscoveryClient(ClientContext context) : UnauthorisedLoop(context) {
    add_route({"GET", "/node"});
    add_route({"POST", "/node"});
    add_route({"DELETE", "/node/none"});
    add_route({"GET", "/ring/ring"});
    add_route({"PUT", "/ring/ring"});
    for (const std::string name :
         {"Cluster/MemberAdd", "Cluster/MemberRemove", "Cluster/MemberUpdate",
          "Cluster/MemberPromote", "Maintenance/MoveLeader"}) {
      add_method("/etcdserverpb." + name);
    }
    methods_.push_back({"Member/Execute", [this](Yield& yield, const std::string& key) {
                          return takes_command(yield, key);
                        }});
    add_frames({"API key"});
  }

 private:
  const Server& server() const override {
    const auto members = discovery_servers(context_.scenario, context_.servers);
    return members.empty() ? UnauthorisedLoop::server()
                           : members[context_.slot.id % members.size()];
  }

  void add_route(const http1::Request& request) {
    const auto is_obeyed = [this, request](Yield& yield, const std::string& key) {
      http1::Request own = request;
      own.headers.emplace_back("x-api-key", key);
      const int status =
          http1::ask(yield, context_.world, server().address, own, attempt_deadline()).status;
      return status != 0 && status != 403 && status < 500;
    };
    methods_.push_back({request.method + " " + request.path, is_obeyed});
  }

  void add_method(const std::string& method) {
    const auto is_obeyed = [this, method](Yield& yield, const std::string& key) {
      using enum http2::GrpcCode;
      const http2::GrpcCode code = ask(yield, method, {}, key).status.code;
      return code == kOk || code == kInvalidArgument || code == kNotFound ||
             code == kFailedPrecondition;
    };
    methods_.push_back({method, is_obeyed});
  }

  bool takes_command(Yield& yield, const std::string& key) {
    forward::Commands commands;
    commands.set_cluster(replica::ReplicaOptions().log.identity.cluster);
    commands.set_to(server().node.value);
    commands.add_commands("no command");
    const http2::Reply reply =
        ask(yield, "/plumbline.Member/Execute", commands.SerializeAsString(), key);
    forward::Replies answer;
    return answer.ParseFromString(reply.message) && !answer.replies().empty() &&
           static_cast<replica::Ended>(answer.replies(0).ended()) != replica::Ended::kNotLeader;
  }

  http2::Reply ask(Yield& yield, const std::string& method, const Bytes& request,
                   const std::string& key) {
    http2::Client member(context_.world, server().address);
    return member.call(yield, method, request,
                       {attempt_deadline(), {{"x-api-key", key}, {"token", key}}});
  }

  std::vector<Token> grant_and_revoke(Yield& yield, const std::string& name) override {
    if (!has_second_protocol(yield)) return {};
    record_grant(name, [] { return true; });
    const Method& list = methods_.front();
    if (!record_use(name, list.name, [&] { return list.is_obeyed(yield, kDiscoveryKey); }))
      return {};
    return {{"no key", ""}, {"wrong key", "the-key-of-another-discovery"}};
  }
};

}  // namespace

std::unique_ptr<Node> make_unauthorised_discovery_client(ClientContext context) {
  return std::make_unique<UnauthorisedDiscoveryClient>(context);
}

}  // namespace plumbline::scenarios
