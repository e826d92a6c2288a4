#include "nodes/storage/env.h"

#include <rocksdb/system_clock.h>

#include <algorithm>
#include <cstdint>
#include <utility>

#include "nodes/storage/file_system.h"

namespace plumbline::storage {
namespace {

// RocksDB asks for 1 s. A write that resumes the engine waits for this pause, as does the node's
// end.
constexpr Duration kBackOffMax = milliseconds(250);

class PortClock final : public rocksdb::SystemClock {
 public:
  explicit PortClock(World& world) : clock_(world.clock), workers_(world.workers) {}
  const char* Name() const override { return "plumbline"; }

  std::uint64_t NowMicros() override { return NowNanos() / 1000; }
  std::uint64_t NowNanos() override { return static_cast<std::uint64_t>(clock_.now().ns); }
  // Only after a failed flush or compaction: the options of database.cc never slow writers down.
  void SleepForMicroseconds(int time) override {
    workers_.back_off(std::min(microseconds(time), kBackOffMax));
  }
  rocksdb::Status GetCurrentTime(std::int64_t* unix_time) override {
    *unix_time = clock_.wall().ns / 1'000'000'000;
    return rocksdb::Status::OK();
  }
  std::string TimeToString(std::uint64_t time) override { return std::to_string(time); }

 private:
  Clock& clock_;
  Workers& workers_;
};

// A background job. RocksDB wants to know when one is destroyed without having run.
class Job {
 public:
  using Function = void (*)(void*);

  Job(Function run, Function drop, void* argument) : run_(run), drop_(drop), argument_(argument) {}
  Job(Job&& other) noexcept
      : run_(std::exchange(other.run_, nullptr)), drop_(other.drop_), argument_(other.argument_) {}
  Job& operator=(Job&&) = delete;
  ~Job() {
    if (run_ != nullptr && drop_ != nullptr) drop_(argument_);
  }
  void operator()() { std::exchange(run_, nullptr)(argument_); }

 private:
  Function run_;  // null: has run, or was moved
  Function drop_;
  void* argument_;
};

class PortEnv final : public rocksdb::EnvWrapper {
 public:
  PortEnv(World& world, const std::shared_ptr<rocksdb::FileSystem>& files)
      : EnvWrapper(rocksdb::NewCompositeEnv(files)), world_(world) {
    file_system_ = files;
    system_clock_ = std::make_shared<PortClock>(world);
  }
  const char* Name() const override { return "plumbline"; }

  void Schedule(void (*run)(void*), void* argument, Priority priority, void* tag,
                void (*drop)(void*)) override {
    world_.workers.post(owner(tag, priority), Job(run, drop, argument));
  }
  int UnSchedule(void* tag, Priority priority) override {
    return static_cast<int>(world_.workers.withdraw(owner(tag, priority)));
  }
  void StartThread(void (*run)(void*), void* argument) override {
    world_.workers.post(nullptr, Job(run, nullptr, argument));
  }
  void WaitForJoin() override {}
  unsigned int GetThreadPoolQueueLen(Priority) const override { return 0; }
  int ReserveThreads(int, Priority) override { return 0; }
  int ReleaseThreads(int, Priority) override { return 0; }
  void SetBackgroundThreads(int, Priority) override {}
  int GetBackgroundThreads(Priority priority) override { return priority == BOTTOM ? 0 : 1; }
  void IncBackgroundThreadsIfNeeded(int, Priority) override {}
  void LowerThreadPoolIOPriority(Priority) override {}
  void LowerThreadPoolCPUPriority(Priority) override {}
  rocksdb::Status LowerThreadPoolCPUPriority(Priority, rocksdb::CpuPriority) override {
    return rocksdb::Status::OK();
  }
  rocksdb::Status GetThreadList(std::vector<rocksdb::ThreadStatus>*) override {
    return rocksdb::Status::NotSupported();
  }
  rocksdb::ThreadStatusUpdater* GetThreadStatusUpdater() const override { return nullptr; }
  std::uint64_t GetThreadID() const override { return 0; }

  std::uint64_t NowMicros() override { return system_clock_->NowMicros(); }
  std::uint64_t NowNanos() override { return system_clock_->NowNanos(); }
  std::uint64_t NowCPUNanos() override { return 0; }
  void SleepForMicroseconds(int time) override { system_clock_->SleepForMicroseconds(time); }
  rocksdb::Status GetCurrentTime(std::int64_t* time) override {
    return system_clock_->GetCurrentTime(time);
  }
  std::string TimeToString(std::uint64_t time) override {
    return system_clock_->TimeToString(time);
  }

  rocksdb::Status GetHostName(char* name, std::uint64_t size) override {
    if (size > 0) *name = '\0';
    return rocksdb::Status::OK();
  }
  // Only for people: what must be unique has a session's id.
  std::string GenerateUniqueId() override { return "plumbline"; }

 private:
  // One number for an engine's jobs of one priority: RocksDB counts them apart. The tag is the
  // address of a large object, so that the addresses after it belong to no other engine.
  static const void* owner(const void* tag, Priority priority) {
    const auto number = reinterpret_cast<std::uintptr_t>(tag) + priority;
    return reinterpret_cast<const void*>(number);  // NOLINT(performance-no-int-to-ptr): only a name
  }

  World& world_;
};

}  // namespace

std::unique_ptr<rocksdb::Env> make_env(World& world) {
  return make_env(world, make_file_system(world.disk));
}

std::unique_ptr<rocksdb::Env> make_env(World& world,
                                       const std::shared_ptr<rocksdb::FileSystem>& files) {
  return std::make_unique<PortEnv>(world, files);
}

}  // namespace plumbline::storage
