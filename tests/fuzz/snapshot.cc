// `plumbd replica --restore` refuses each file that no member has sent, and leaves no store. The
// input is the file itself, or if it begins with 's', the file without its padding and SHA-256.

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "nodes/etcd/maintenance/backup.h"
#include "nodes/etcd/node.h"
#include "nodes/replica/first_log.h"
#include "tests/nodes/etcd/sealed.h"
#include "tests/nodes/replica/cluster.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace plumbline;
  GTEST_FLAG_SET(break_on_failure, true);
  const Bytes input(reinterpret_cast<const char*>(data), size);
  const Bytes file = input.starts_with('s') ? etcd::test::sealed(input.substr(1)) : input;
  const auto make = [&](World& world, std::vector<replica::ReplicaOptions> groups) {
    const auto restored = etcd::restore_store(world, groups.front(), {}, *machine::copied(file));
    EXPECT_TRUE(!restored && restored.error().code == Errc::kInvalid);
    EXPECT_TRUE(replica::check_has_no_log(world.disk).ok());
    return std::make_unique<etcd::Node>(world, groups.front(), etcd::Options{.engine = {}});
  };
  replica::test::Cluster({.nodes = 1, .make = make}).elect();
  return 0;
}
