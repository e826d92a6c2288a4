#include "scenarios/stores/repairs/system.h"

#include "scenarios/stores/repairs/workloads.h"

namespace plumbline::repairs {

scenarios::System with_repairs(scenarios::System store) {
  if (!store.has_raft_settings) return store;
  store.workloads.push_back(
      {"steady",
       "fills its keys with random bytes, and then overwrites eight of them. In the simulator, a "
       "member behind a narrow link must catch up meanwhile",
       make_steady_writer});
  store.workloads.push_back(
      {"visitor",
       "in the simulator: keeps a stream open at each member, and calls those that lag, which must "
       "send it away. Needs another workload that writes",
       make_visitor});
  return store;
}

}  // namespace plumbline::repairs
