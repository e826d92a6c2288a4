#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "nodes/base/result.h"
#include "nodes/world/notice.h"
#include "real/asio/cipher.h"
#include "real/tls/context.h"
#include "real/tls/options.h"

namespace plumbline::tls {

// All TLS of one node. It outlives restarts of the node within its process.
//
// Errors have a line for the operator.
class NodeTls {
 public:
  // Checks the options and reads their files. `calls_servers`: the node connects to other servers
  // than its peers. `notice` may be absent. Errors: kInvalid.
  static Result<NodeTls> open(const Options& options, bool calls_servers, const TakeNotice& notice);

  // Finds or makes the automatic certificates, in the node's data directory, which must be locked.
  // The node is reached at `hosts`. Until this call, such certificates exist only in memory.
  Status make_certificates(const std::string& directory, const std::vector<std::string>& hosts);
  real::Encryption encryption() const;
  // For later connections. If one file is bad, all stay as they were. Reports what it has done.
  void read_again();
  // To be called regularly. Reads changed files, and warns of certificates that expire soon.
  // Returns the seconds until each file's certificate expires, by its flag; then 0.
  std::map<std::string, std::uint64_t> check_certificates();

 private:
  struct Automatic {
    std::shared_ptr<Context> context;
    const char* folder;
  };

  std::vector<Context*> contexts() const;

  TakeNotice notice_;
  std::shared_ptr<Context> clients_;
  std::shared_ptr<Context> peers_;
  std::shared_ptr<Context> servers_;
  bool servers_share_files_ = false;  // with clients_, which then reports on them
  std::vector<Automatic> missing_;    // their certificates
  std::set<std::string> warnings_;    // of the last check
};

// For the calls of a new node to the client ports of members. A node without a client certificate
// uses that of its peer port, if the member agrees. `notice` gets the reasons of failed handshakes.
// Errors: kInvalid.
Result<std::shared_ptr<real::Ciphers>> ciphers_for_join(const Options& options,
                                                        const TakeNotice& notice = {});

}  // namespace plumbline::tls
