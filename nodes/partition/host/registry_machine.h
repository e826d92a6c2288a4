#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "nodes/machine/machine.h"
#include "nodes/partition/placement/registry.h"
#include "nodes/replica/member_guard.h"

namespace plumbline::partition {

inline constexpr std::uint32_t kRegistryVersion = 1;

// The registry behind the log of its group. Answers and reads are as in machine.h.
class RegistryMachine final : public machine::Machine, public replica::MemberGuard {
 public:
  using Guard = std::function<void(const raft::ChangeMembers&, replica::Done)>;

  // Without a guard, it refuses each change of the members.
  explicit RegistryMachine(std::function<void()> on_change, Guard guard = {})
      : on_change_(std::move(on_change)), guard_(std::move(guard)) {}

  void change_members(const raft::ChangeMembers& change, replica::Done done) const override {
    if (!guard_) return done({.how = replica::Ended::kInvalid});
    guard_(change, std::move(done));
  }

  const placement::Registry& registry() const { return registry_; }

  Status load(Yield& yield, LogIndex index, machine::Snapshot& from) override;
  void begin() override { on_change_(); }
  std::optional<std::string> refusal(BytesView command) const override;
  Result<machine::Answer> apply(Yield& yield, LogIndex index, BytesView command) override;
  void read(BytesView /*request*/, Answered done) override {
    done(machine::Answer{.outcome = machine::Outcome::kInvalid});
  }
  Revision revision() const override { return Revision(registry_.state().last_number()); }
  std::uint64_t digest() const override { return digest_; }
  Result<std::shared_ptr<machine::Capture>> capture(Yield& yield) override;
  std::uint64_t capture_bytes() const override;

 private:
  std::function<void()> on_change_;
  Guard guard_;
  placement::Registry registry_;
  std::uint64_t digest_ = 0;
  mutable std::optional<std::uint64_t> bytes_;  // nothing: not counted since the last change
};

}  // namespace plumbline::partition
