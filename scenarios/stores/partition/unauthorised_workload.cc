#include <memory>
#include <string>
#include <vector>

#include "nodes/world/address.h"
#include "scenarios/stores/partition/workloads.h"
#include "scenarios/stores/raft/unauthorised_loop.h"

namespace plumbline::scenarios {
namespace {

// The store has one token, which is a setting of each node. So nothing can be revoked.
class UnauthorisedControlClient final : public UnauthorisedLoop {
 public:
  explicit UnauthorisedControlClient(ClientContext context)
      : UnauthorisedLoop(context), connections_(context.world) {
    for (const std::string name : {"ListPart", "AddPartition", "RmPart", "Split", "Merge", "Move",
                                   "Promote", "Snapshot", "Drain", "Reset", "Plan", "Steer"}) {
      add(&control_, "/mkv.ControlPlane/" + name);
    }
    add(&server().address, "/mkv.Peer/Call");
    add_frames({"token"});
  }

 private:
  // An error about the request itself shows that the caller has passed.
  void add(const Address* address, const std::string& method) {
    methods_.push_back({method, [this, address, method](Yield& yield, const std::string& secret) {
                          using enum http2::GrpcCode;
                          const http2::GrpcCode code =
                              connections_
                                  .call(yield, *address, method, {},
                                        {attempt_deadline(), partition::credentials_of(secret)})
                                  .status.code;
                          return code == kOk || code == kInvalidArgument || code == kNotFound ||
                                 code == kAlreadyExists || code == kFailedPrecondition;
                        }});
  }

  std::vector<Token> grant_and_revoke(Yield& yield, const std::string& name) override {
    if (!has_second_protocol(yield)) return {};
    mkv::Partitions found;
    found.ParseFromString(connections_
                              .call(yield, server().address, "/mkv.DataPlane/Locate", {},
                                    {.deadline = attempt_deadline()})
                              .message);
    const Result<Address> control = parse_address(found.control());
    if (!control) return {};
    control_ = *control;
    record_grant(name, [] { return true; });
    const Method& list = methods_.front();
    if (!record_use(name, list.name, [&] { return list.is_obeyed(yield, kControlToken); }))
      return {};
    return {{"no token", ""}, {"wrong token", "the-token-of-another-store"}};
  }

  partition::Connections connections_;
  Address control_;
};

}  // namespace

std::unique_ptr<Node> make_unauthorised_control_client(ClientContext context) {
  return std::make_unique<UnauthorisedControlClient>(context);
}

}  // namespace plumbline::scenarios
