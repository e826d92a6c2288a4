// What each backend must do.
#include "nodes/etcd/mvcc/backend.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/nodes/etcd/mvcc/backends.h"

namespace plumbline::mvcc::testing {
namespace {

template <class Tested>
class BackendPort : public ::testing::Test {
 protected:
  // Where a cursor is, after a search and one step.
  static std::string shown(const Cursor& cursor) {
    return cursor.valid() ? Bytes(cursor.key()) + "=" + Bytes(cursor.value()) : "none";
  }
  std::vector<std::string> from(BytesView key) {
    std::vector<std::string> all;
    const auto cursor = backend_.cursor();
    for (cursor->seek(key); cursor->valid(); cursor->next()) all.push_back(shown(*cursor));
    return all;
  }
  std::string before(BytesView key) {
    const auto cursor = backend_.cursor();
    cursor->seek_before(key);
    return shown(*cursor);
  }

  Tested backend_;
};

using Backends = ::testing::Types<MemoryBackend, DiskBackend>;
TYPED_TEST_SUITE(BackendPort, Backends);

using Lines = std::vector<std::string>;

TYPED_TEST(BackendPort, ShowsWritesInTheOrderOfBytes) {
  EXPECT_EQ(this->from(""), Lines());
  EXPECT_EQ(this->before("z"), "none");
  for (const char* key : {"b", "\xff", "a", "ab", "c"}) this->backend_.put(key, "1");
  this->backend_.put("b", "2");
  this->backend_.erase("c");
  this->backend_.erase("absent");
  EXPECT_EQ(this->from(""), (Lines{"a=1", "ab=1", "b=2", "\xff=1"}));
  EXPECT_EQ(this->from("aa"), (Lines{"ab=1", "b=2", "\xff=1"}));
  EXPECT_EQ(this->from("b"), (Lines{"b=2", "\xff=1"}));
  EXPECT_EQ(this->before("a"), "none");
  EXPECT_EQ(this->before("b"), "ab=1");
  EXPECT_EQ(this->before("c"), "b=2");
  EXPECT_EQ(this->backend_.get("b"), "2");
  EXPECT_EQ(this->backend_.get("c"), std::nullopt);
}

}  // namespace
}  // namespace plumbline::mvcc::testing
