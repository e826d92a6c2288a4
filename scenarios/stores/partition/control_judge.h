#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <variant>

#include "nodes/partition/client/connections.h"
#include "nodes/partition/placement/registry.h"
#include "scenarios/stores/partition/reference.h"

namespace plumbline::scenarios::reference {

using ControlRequest =
    std::variant<mkv::ListPartRequest, mkv::AddPartitionRequest, mkv::RmPartRequest,
                 mkv::SplitRequest, mkv::MergeRequest, mkv::MoveRequest, mkv::PromoteRequest,
                 mkv::DrainRequest, mkv::ResetRequest, mkv::SnapshotRequest>;
const char* method_of(const ControlRequest& request);

// Judges answers of the control service by the states that the registry has had since the call. A
// refusal must fit one of them. After a success, one must admit the change, and a later one show
// it.
class ControlJudge {
 public:
  // Each change of the registry raises its last number, or ends a job. So this orders its states.
  using Age = std::pair<std::uint64_t, int>;

  explicit ControlJudge(Fail fail) : fail_(std::move(fail)) {}

  // Takes the copy of any node. Copies of the same age must be equal.
  void observe(const placement::Registry& registry);
  Age now() const { return states_.rbegin()->first; }
  // REQUIRES: the request is well formed, and the nodes that it names are members.
  void check(const ControlRequest& request, Age since, const http2::Reply& reply) const;

 private:
  bool explains_success(const ControlRequest& request, Age since, const Bytes& response) const;

  Fail fail_;
  std::map<Age, mkv::RegistryState> states_{{Age(), mkv::RegistryState()}};
};

}  // namespace plumbline::scenarios::reference
