#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "nodes/service/startup/member.h"
#include "real/asio/cipher.h"
#include "real/tls/options.h"

// --join-to. Errors are a line for the operator.
namespace plumbline::process {

// Where a running store serves clients.
struct Contacts {
  std::vector<Address> servers;
  bool has_tls = false;
};
// A server without a scheme has TLS if this node has it for its clients.
Result<Contacts> parse_contacts(const std::vector<std::string>& texts, const tls::Options& own);

// Refuses an address for peers that the store could not use.
Status check_own_address(const Address& own, const Contacts& contacts);

// Runs `attempt` as a client, before the node has a world. After kRefused it is repeated, for up to
// `patience`. First it checks that the node can listen at `listens`, because a member that never
// starts would have to be removed by hand. `serve` may open the node's port for clients meanwhile,
// and returns what its tasks need.
using ServeMeanwhile = std::function<Result<std::shared_ptr<void>>(World&)>;
Status ask_store(const Contacts& contacts, const tls::Options& own,
                 const std::vector<Address>& listens, Duration patience,
                 const std::function<Status(Yield&, World&)>& attempt,
                 const ServeMeanwhile& serve = {});

struct Joining {
  Contacts contacts;
  NodeId node;            // zero: any number
  bool has_data = false;  // the node has started before
  std::string token = {};
};

struct ReplicaSettings;
// It refers to the settings.
startup::Plan plan_of(ReplicaSettings& settings);

class WaitingFile;

// What plumbd offers to a member before that has its directory.
class JoiningHost : public startup::Host {
 public:
  explicit JoiningHost(const ReplicaSettings& settings);

  std::optional<directory::Contents> read_directory() override;
  Status run_outside(Purpose purpose, const Task& task) override;
  void report_waiting(const std::string& line) override;
  void leave_status(const wire::Status& status) override;
  std::optional<wire::Status> read_waiting_status() override;

 protected:
  // Of the node's own ports.
  virtual Result<real::Encryption> encryption() { return real::Encryption(); }

 private:
  const ReplicaSettings& given_;
  std::shared_ptr<WaitingFile> waiting_;
};

}  // namespace plumbline::process
