#pragma once

#include <map>
#include <memory>

#include "nodes/etcd/mvcc/layout.h"
#include "nodes/etcd/mvcc/memory_backend.h"
#include "nodes/etcd/state/engine_backend.h"
#include "nodes/fiber/fiber.h"
#include "tests/real/support.h"

// The backends of a store. Tests run on all of them.
namespace plumbline::mvcc::testing {

struct EngineInDirectory {
  EngineInDirectory() {
    real::AsioWorldOptions options;
    options.self = NodeId(1);
    options.directory = directory.path();
    world = std::move(*real::AsioWorld::open(loop, std::move(options), trace));
    // After a few writes it flushes and compacts.
    engine = std::move(*storage::Engine::open(Yield::never(), world->world(), "kv",
                                              {.flush_bytes = 1 << 10,
                                               .cache_bytes = 32 << 10,
                                               .table_bytes = 8 << 10,
                                               .group_of = group_in}));
  }

  real::TempDirectory directory;
  real::EventLoop loop;
  trace::NullSink trace;
  std::unique_ptr<real::AsioWorld> world;
  std::unique_ptr<storage::Engine> engine;
};

class DiskBackend final : private EngineInDirectory, public etcd::EngineBackend {
 public:
  DiskBackend() : EngineBackend(*engine) {}
  // As at the end of a batch.
  void commit() {
    EXPECT_TRUE(engine->status().ok()) << engine->status().error().message();
    EXPECT_TRUE(engine->commit(Yield::never()).ok());
  }
};

inline std::map<Bytes, Bytes> records_of(const Backend& backend) {
  std::map<Bytes, Bytes> records;
  const auto cursor = backend.cursor();
  for (cursor->seek(""); cursor->valid(); cursor->next()) {
    records.emplace(cursor->key(), cursor->value());
  }
  return records;
}

}  // namespace plumbline::mvcc::testing
