// A changed backup is refused, and leaves nothing. If its pages have the right hashes again, it may
// be restored instead, and the store then serves it or reports damage.
//
// A backup is larger than an input, so the input describes changes to one. Its first byte is 's' to
// seal the pages, 'c' to cut the file at the last change, or 'r' if the rest is the file itself.
// Each change has a page, two bytes for the distance from the end of that page, and the new byte.

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>

#include "nodes/base/little_endian.h"
#include "nodes/controller/restore.h"
#include "nodes/storage/sqlite_pages.h"
#include "tests/fuzz/one_controller.h"

namespace {

using namespace plumbline;
using storage::kSqlitePageBytes;

Bytes make_backup() {
  fuzz::OneController store;
  for (const std::size_t bytes : {1, 900, 5'000, 900}) {
    store.ask("PUT", "/v1/kv/a/" + std::to_string(bytes),
              R"({"ttl":100,"value":")" + Bytes(bytes, 'v') + "\"}");
  }
  store.ask("POST", "/v1/sessions");
  return store.ask("GET", "/v1/backup").body;
}

Bytes change(Bytes file, BytesView input) {
  if (input.starts_with('r')) return Bytes(input.substr(1));
  std::size_t at = file.size();
  for (std::size_t i = 1; i + 4 <= input.size(); i += 4) {
    const std::size_t page = number_at<std::uint8_t>(input, i) * kSqlitePageBytes % file.size();
    at = page + kSqlitePageBytes - 1 - number_at<std::uint16_t>(input, i + 1) % kSqlitePageBytes;
    file[at] = input[i + 3];
    if (input.starts_with('s')) storage::seal_page(page, &file[page]);
  }
  if (input.starts_with('c')) file.resize(at);
  return file;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  GTEST_FLAG_SET(break_on_failure, true);
  static const Bytes kGood = make_backup();
  const BytesView input(reinterpret_cast<const char*>(data), size);
  const Bytes file = change(kGood, input);
  Result<Revision> restored = Errc::kCrashed;
  fuzz::OneController store([&](World& world, const replica::ReplicaOptions& options) {
    restored = controller::restore_store(world, options, *machine::copied(file));
  });
  const http1::Reply list = store.ask("GET", "/v1/kv/a");
  if (!restored) {
    EXPECT_TRUE(file != kGood && restored.error().code == Errc::kInvalid)
        << restored.error().message();
    EXPECT_EQ(list.body, "[]");
    return 0;
  }
  EXPECT_TRUE(file == kGood || input.starts_with('s'));
  const int put = store.ask("PUT", "/v1/kv/a/1", R"({"value":"new"})").status;
  const bool halted = !store.cluster.simulation.halted(fuzz::OneController::kNode).empty();
  EXPECT_TRUE(halted ? file != kGood : list.status == 200 && put == 200) << list.body;
  return 0;
}
