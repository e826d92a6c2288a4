#pragma once

#include <string>
#include <vector>

#include "nodes/storage/engine.h"
#include "scenarios/system/system.h"

// Sizes of caches, steps and pages, which a swarm with `variety_ppm` draws.
namespace plumbline::scenarios {

inline Option size_option(const char* name, const std::string& what, Range varied) {
  return {name, "in the simulator, unless 0: " + what, 0, {0, 1 << 30}, varied};
}

// A program may build a scenario that has only the options of an earlier version.
inline bool has_size(const Scenario& drawn, const char* name) {
  return drawn.options.contains(name) && drawn.option(name) != 0;
}

template <class Size>
void take_size(const Scenario& drawn, const char* name, Size& size) {
  if (has_size(drawn, name)) size = static_cast<Size>(drawn.option(name));
}

inline void add_engine_sizes(std::vector<Option>& options) {
  options.insert(
      options.end(),
      {size_option("flush_bytes", "the size of the engine's memtable", {2 << 10, 128 << 10}),
       size_option("block_cache_bytes", "the size of its cache", {1, 16 << 10}),
       size_option("table_bytes", "the size of one of its tables", {2 << 10, 32 << 10}),
       size_option("open_tables", "the number of tables that it keeps open", {1, 4})});
}

inline storage::EngineOptions with_engine_sizes(const Scenario& drawn,
                                                storage::EngineOptions engine) {
  take_size(drawn, "flush_bytes", engine.flush_bytes);
  take_size(drawn, "block_cache_bytes", engine.cache_bytes);
  take_size(drawn, "table_bytes", engine.table_bytes);
  take_size(drawn, "open_tables", engine.open_tables_max);
  return engine;
}

}  // namespace plumbline::scenarios
