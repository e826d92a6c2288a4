// A node with two groups of different machines: group 1 has the map, group 2 counts. It takes the
// flags of plumbd.

#include <cstdio>
#include <memory>

#include "real/plumbd/replica_process.h"
#include "real/plumbd/signals.h"
#include "tests/nodes/replica/counter.h"

int main(int argc, char** argv) {
  using namespace plumbline;
  process::mind_signals();
  CLI::App app{"A node with a map and a counter."};
  process::ReplicaFlags flags;
  process::add_flags(*app.add_subcommand("replica"), flags);
  CLI11_PARSE(app, argc, argv);
  auto settings = process::understand(flags);
  if (!settings) {
    std::fprintf(stderr, "counterd: %s\n", settings.error().detail.c_str());
    return static_cast<int>(process::Exit::kUsage);
  }
  replica::ReplicaOptions counter = settings->options;
  counter.group = GroupId(2);
  counter.make_machine = [] { return std::make_unique<replica::test::Counter>(); };
  counter.snapshot_log_entries = 10;
  counter.raft.trailing_entries = 2;
  settings->other_groups.push_back(counter);
  return static_cast<int>(process::run_replica(*settings));
}
