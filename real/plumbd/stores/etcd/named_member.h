#pragma once

#include <memory>
#include <string>
#include <vector>

#include "network/etcd/cluster.pb.h"
#include "nodes/base/result.h"
#include "real/asio/cipher.h"

// A member that is started with the flags of etcd has a name and peer URLs, and no numbers. It gets
// these once: as a first member from --initial-cluster, and otherwise from the leader.
namespace plumbline::process {

struct ReplicaSettings;

struct Naming {
  // The number is zero until the leader has given one.
  membership::Membership membership;
  // From --initial-cluster, those of the other members.
  std::vector<std::string> other_urls;
  bool forces_new_cluster = false;
};

// The first members get their numbers in the order of their URLs. The number of the cluster is a
// hash of these URLs and the token. REQUIRES: a seat has this name.
membership::Membership found_cluster(const std::string& name, std::vector<membership::Seat> seats,
                                     const std::string& token);

// Sets all that follows from `membership`: numbers, first members and addresses.
void take_seat(const membership::Membership& membership, ReplicaSettings& settings);

// For a member that `etcdctl member add` has added: listens at its peer URL until the leader sends
// a roster there, and takes its seat. `ciphers`: of its peers, or null. Errors: a line for the
// operator.
Status await_seat(ReplicaSettings& settings, const std::shared_ptr<real::Ciphers>& ciphers);

// The line for a member that has started before, and has an empty data directory now.
std::string lost_data_line(const std::string& name, std::uint32_t number);

}  // namespace plumbline::process
