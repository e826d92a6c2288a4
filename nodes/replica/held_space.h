#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "nodes/world/world.h"

namespace plumbline::replica {

// The disk of a node, which holds on to the space of a state that the node has given up. The files
// of that state wait in the folder `held`, and their space counts as free. When a call of the node
// finds no space, they shrink by what it needs, and the call is repeated. So another program on the
// volume gets next to nothing of that space before the node is rebuilt.
//
// Invariants
//  - Nothing reads a held file, and no other file of the node shares its content.
//  - Only resume() and take() change this object, before the node has opened its state. So workers
//    may use the disk.
//  - It lives until the jobs of its world are gone, because ports outlive their node.
class HeldSpace final : public Disk,
                        public std::enable_shared_from_this<HeldSpace>,
                        private Workers {
 public:
  static constexpr const char* kDirectory = "held";

  static std::shared_ptr<HeldSpace> make(World& world);

  // With this disk.
  World& world() { return world_; }
  // At a start: goes on with what an earlier start has held.
  void resume(Yield& yield);
  // Durably moves these files and folders there, with `prefix` before their names. If the disk is
  // too full even for that, it cuts some of them, and returns kNoSpace.
  Status take(Yield& yield, const std::vector<std::string>& names, const std::string& prefix);
  // Adds up to this much of the space that is free now, for the next start.
  void take_free(Yield& yield, std::uint64_t bytes);
  // The node is rebuilt.
  Status release_all(Yield& yield);

  Result<std::unique_ptr<File>> open(Yield& yield, std::string_view path, OpenMode mode) override;
  Status remove(Yield& yield, std::string_view path) override;
  Status rename(Yield& yield, std::string_view from, std::string_view to) override;
  Status link(Yield& yield, std::string_view from, std::string_view to) override;
  Status make_directory(Yield& yield, std::string_view path) override;
  Status sync_directory(Yield& yield, std::string_view path) override {
    return disk_.sync_directory(yield, path);
  }
  Result<std::vector<std::string>> list(Yield& yield, std::string_view path) override {
    return disk_.list(yield, path);
  }
  std::uint64_t free_bytes(Yield& yield) override;
  std::uint64_t used_bytes(Yield& yield) override { return disk_.used_bytes(yield); }

 private:
  class GrowingFile;

  explicit HeldSpace(World& world);

  template <class Call>
  auto with_space(Yield& yield, std::uint64_t bytes, const Call& call);

  void run(Yield& yield, UniqueFunction<void()> call) override;
  void post(const void* owner, UniqueFunction<void()> job) override;
  std::size_t withdraw(const void* owner) override { return workers_.withdraw(owner); }
  void back_off(Duration time) override { workers_.back_off(time); }
  bool run_for_client(Yield& yield, ClientWork kind, const Cancellation& cancellation,
                      UniqueFunction<void()> call) override;

  Disk& disk_;
  Workers& workers_;
  World world_;
  bool holds_ = false;
  std::uint64_t bytes_max_ = 0;  // It has held this much at the start.
};

}  // namespace plumbline::replica
