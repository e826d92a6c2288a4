// Whatever an event stream has, the revision of a cache decreases only by a reset, and what the
// client learns does not depend on how the bytes were cut.

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <vector>

#include "nodes/controller/cache_client/stream_reader.h"

namespace {

using namespace plumbline;

struct Learned {
  std::vector<cache::Change> announced;
  std::vector<cache::Change> keys;
  Revision revision;
  bool failed = false;

  friend bool operator==(const Learned&, const Learned&) = default;
};

Learned read_in_pieces(BytesView stream, std::size_t piece) {
  Learned learned;
  cache::Cache cache;
  client::StreamReader reader(cache);
  for (std::size_t at = 0; at < stream.size() && !reader.failed(); at += piece) {
    reader.receive(stream.substr(at, piece));
    while (const auto updates = reader.next()) {
      learned.announced.insert(learned.announced.end(), updates->begin(), updates->end());
      EXPECT_TRUE(cache.view().revision() >= learned.revision ||
                  stream.find("reset") != stream.npos);
      learned.revision = cache.view().revision();
    }
  }
  learned.keys = cache.view().read_all();
  learned.failed = reader.failed();
  return learned;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  GTEST_FLAG_SET(break_on_failure, true);
  const BytesView stream(reinterpret_cast<const char*>(data), size);
  EXPECT_TRUE(read_in_pieces(stream, size) == read_in_pieces(stream, 1 + size % 7));
  return 0;
}
