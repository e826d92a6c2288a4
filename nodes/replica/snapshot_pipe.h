#pragma once

#include <cstdint>
#include <optional>

#include "nodes/fiber/sync.h"
#include "nodes/machine/machine.h"
#include "nodes/world/world.h"

namespace plumbline::replica {

// A snapshot that one fiber loads while another receives it. It holds one piece at a time, so a
// slow disk delays the answers to the sender.
class SnapshotPipe final : public machine::Snapshot {
 public:
  SnapshotPipe(World& world, std::uint64_t bytes) : world_(world), bytes_(bytes) {}

  // For the loader. Errors: kNotFound after abandon(), or if no piece has come for a long time.
  // REQUIRES: it reads each byte once, in order.
  std::uint64_t bytes() const override { return bytes_; }
  Result<Bytes> read(Yield& yield, std::uint64_t offset, std::size_t most) override;
  void end(const Status& loaded);

  // For the receiver. Returns when the loader has taken the piece, or with its error.
  Status write(Yield& yield, BytesView piece);
  // Returns the result of the loader, when that has ended.
  Status finish(Yield& yield);
  void abandon();

 private:
  World& world_;
  const std::uint64_t bytes_;
  std::uint64_t taken_ = 0;
  Bytes piece_;
  bool is_abandoned_ = false;
  std::optional<Status> result_;
  fiber::Event for_loader_;
  fiber::Event for_receiver_;
};

}  // namespace plumbline::replica
