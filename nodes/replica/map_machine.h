#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "nodes/machine/machine.h"
#include "nodes/replica/state_machine.h"

namespace plumbline::replica {

using MakeMachine = std::function<std::unique_ptr<machine::Machine>()>;

// Why no map could execute the encoded command, for a person. None: it may enter the log.
std::optional<std::string> refusal_of_command(BytesView command);
// It deletes a key, or opens the session that a client needs for that.
bool map_command_frees_space(BytesView command);

// The machine of a group that asks for no other: a map in memory (state_machine.h). Its commands
// are encoded Commands, its reads ask for a key.
class MapMachine final : public machine::Machine {
 public:
  const StateMachine& map() const { return map_; }
  // The values as they are now, for as long as the result lives. Snapshots go on meanwhile.
  using Frozen = machine::FrozenMap<Bytes, Bytes>;
  std::shared_ptr<Frozen> freeze();

  Status load(Yield& yield, LogIndex index, machine::Snapshot& from) override;
  std::optional<std::string> refusal(BytesView command) const override {
    return refusal_of_command(command);
  }
  Result<Answer> apply(Yield& yield, LogIndex index, BytesView command) override;
  void read(BytesView request, Answered done) override;
  Revision revision() const override { return map_.revision(); }
  std::uint64_t digest() const override { return map_.digest(); }
  Result<std::shared_ptr<machine::Capture>> capture(Yield& yield) override;
  std::uint64_t capture_bytes() const override { return map_.encoded_bytes(); }

 private:
  StateMachine map_;
  std::vector<std::weak_ptr<Frozen>> frozen_;
};

std::unique_ptr<machine::Machine> make_map();

}  // namespace plumbline::replica
