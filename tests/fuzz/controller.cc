// The input is the head of a request to the controller, an empty line, and its body. A refused
// request changes nothing, and after any request the store lists its keys as JSON.

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>

#include "tests/fuzz/one_controller.h"

namespace {

using namespace plumbline;

// With the right length, which a mutation of the body would hardly keep.
Bytes to_request(BytesView input) {
  const std::size_t end = input.find("\n\n");
  const Bytes body(end == input.npos ? "" : input.substr(end + 2));
  Bytes request;
  for (const char c : input.substr(0, end)) request += c == '\n' ? "\r\n" : Bytes(1, c);
  return request + "\r\ncontent-length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  GTEST_FLAG_SET(break_on_failure, true);
  const Bytes request = to_request({reinterpret_cast<const char*>(data), size});
  Bytes answer;
  fuzz::OneController store;
  EXPECT_EQ(store.ask("PUT", "/v1/kv/a/k", R"({"value":"1","type":"int"})").status, 200);
  const Address server = store.cluster.server(fuzz::OneController::kNode).address;
  // A stream or a long poll does not end, so the time is limited.
  store.cluster.start_client([&](Yield& yield, World& world) {
    const auto stream = std::move(*world.streams.connect(yield, server));
    static_cast<void>(stream->write(yield, request));  // the server may refuse it early
    for (Bytes piece(1'000, '\0');;) {
      const Result<std::size_t> count = stream->read(yield, piece);
      if (!count || *count == 0) return;
      answer.append(piece, 0, *count);
    }
  });
  store.cluster.simulation.run_for(seconds(1));
  EXPECT_FALSE(answer.starts_with("HTTP/1.1 500")) << answer;
  const http1::Reply list = store.ask("GET", "/v1/kv/a");
  EXPECT_EQ(list.status, 200);
  EXPECT_TRUE(nlohmann::json::accept(list.body)) << list.body;
  if (answer.starts_with("HTTP/1.1 4") && answer.find("HTTP/1.1 2") == answer.npos) {
    EXPECT_EQ(list.header("plum-revision"), "1") << answer;
  }
  return 0;
}
