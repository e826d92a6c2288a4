#pragma once

#include <memory>
#include <optional>
#include <string>

#include "nodes/machine/machine.h"

namespace plumbline::scenarios {

// Stands for a machine with files of its own, where only its log is asked for: it says up to which
// entry those files would survive a loss of power. tests/nodes/etcd checks that they do.
class KeptState final : public machine::Machine {
 public:
  explicit KeptState(LogIndex durable) : durable_(durable) {}

  std::optional<LogIndex> durable() const override { return durable_; }
  Status load(Yield& /*yield*/, LogIndex /*index*/, machine::Snapshot& /*from*/) override {
    return none();
  }
  std::optional<std::string> refusal(BytesView /*command*/) const override { return none().detail; }
  Result<machine::Answer> apply(Yield& /*yield*/, LogIndex /*index*/,
                                BytesView /*command*/) override {
    return none();
  }
  void read(BytesView /*request*/, Answered done) override { done(none()); }
  Revision revision() const override { return {}; }
  std::uint64_t digest() const override { return 0; }
  Result<std::shared_ptr<machine::Capture>> capture(Yield& /*yield*/) override { return none(); }
  std::uint64_t capture_bytes() const override { return 0; }

 private:
  static Error none() { return {Errc::kInvalid, "it has no state"}; }

  LogIndex durable_;
};

}  // namespace plumbline::scenarios
