#include "nodes/service/directory/identity.h"

#include <algorithm>
#include <cstdio>

#include "nodes/base/advice.h"
#include "nodes/base/crc32c.h"

namespace plumbline::directory {
namespace {

// Version 1 did not name the replica. Version 3 names the kind of store. A map is written as
// version 2, so that earlier releases can open it.
constexpr int kIdentityVersion = 3;
constexpr std::size_t kSumBytes = 9;

std::string sealed(const std::string& line) {
  char sum[kSumBytes + 1];
  std::snprintf(sum, sizeof sum, "%08x\n", crc32c(line));
  return line + sum;
}

}  // namespace

std::string encode(const Identity& identity) {
  const Owner& owner = identity.owner;
  const bool names_store = owner.store != Owner().store;
  return sealed("plumbline " + std::string(names_store ? "3" : "2") + " node " +
                std::to_string(owner.node.value) + " cluster " + std::to_string(owner.cluster) +
                " replica " + std::to_string(owner.replica.value) + " incarnation " +
                std::to_string(identity.incarnation.value) +
                (names_store ? " store " + owner.store : "") + " crc ");
}

Result<Identity> decode_identity(const std::string& text, const std::string& name) {
  const std::string line = text.substr(0, text.size() - std::min(kSumBytes, text.size()));
  const bool is_sealed = sealed(line) == text;
  int version = 0;
  unsigned node = 0;
  unsigned replica = 0;
  unsigned long long cluster = 0;
  unsigned incarnation = 0;
  char store[16] = "map";
  int fields = std::sscanf(text.c_str(),
                           "plumbline %d node %u cluster %llu replica %u incarnation %u store %15s",
                           &version, &node, &cluster, &replica, &incarnation, store);
  if (fields >= 1 && is_sealed && version > kIdentityVersion) {
    return Error{Errc::kInvalid, name + " has version " + std::to_string(version) +
                                     "; this program reads versions up to " +
                                     std::to_string(kIdentityVersion)};
  }
  if (version == 1) {
    fields = 1 + std::sscanf(text.c_str(), "plumbline 1 node %u cluster %llu incarnation %u", &node,
                             &cluster, &incarnation);
  }
  // Each version has added one field.
  if (fields - 3 != version || !is_sealed) {
    return Error{.code = Errc::kCorrupt,
                 .detail = name + " is damaged",
                 .advice = AdviceAction::kRemoveIdentityFile};
  }
  return Identity{{NodeId(node), ReplicaId(replica), cluster, store}, Incarnation(incarnation)};
}

}  // namespace plumbline::directory
