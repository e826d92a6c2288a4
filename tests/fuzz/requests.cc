// Whatever requests etcd's clients send, review() refuses those that no state can execute, and
// reads change nothing. No bytes are a valid token, and no signed claims crash their reader.

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>

#include "nodes/base/base64.h"
#include "nodes/etcd/auth/tokens.h"
#include "nodes/etcd/mvcc/memory_backend.h"
#include "nodes/etcd/outline.h"
#include "nodes/etcd/requests.h"
#include "nodes/service/access/secrets.h"

namespace plumbline::etcd {
namespace {

constexpr std::array kMethods = {Method::kRange,       Method::kPut,        Method::kDeleteRange,
                                 Method::kTxn,         Method::kCompact,    Method::kLeaseGrant,
                                 Method::kLeaseRevoke, Method::kLeaseLeases};

void require(bool holds, const char* what) {
  if (holds) return;
  std::fprintf(stderr, "does not hold: %s\n", what);
  std::abort();
}

std::size_t take_byte(BytesView& input) {
  if (input.empty()) return 0;
  const auto byte = static_cast<unsigned char>(input.front());
  input.remove_prefix(1);
  return byte;
}

void check(mvcc::Store& store, const mvcc::Backend& records, const Request& request) {
  const std::uint64_t digest = store.digest();
  const Revision revision = store.revision();
  const Review reviewed = review(request);
  const std::optional<machine::Answer> answer = execute(store, request, /*bytes_max=*/300);
  const auto fills = [&](BytesView outline) {
    return fill_outline(records, store.compacted(), outline, {1 << 20, 1 << 20}).index() == 0;
  };
  fills(request.message);
  require(!answer || !is_outline(*answer) || fills(*answer->value), "an outline can be filled");
  require(answer.has_value() == !reviewed.refusal, "a request is refused before the log, or never");
  if (!answer || reviewed.read_only || !status_of(*answer).ok()) {
    require(store.digest() == digest, "reads and refused requests change nothing");
  }
  require(store.revision() == revision || store.revision() == revision.next(),
          "a request makes at most one revision");
}

struct StoppedClock : Clock {
  Instant now() const override { return {}; }
  WallTime wall() const override { return {}; }
};

void check_token(const Bytes& input) {
  const StoppedClock clock;
  const AccountOptions options;
  const Bytes key = "key";
  Tokens tokens(clock, options);
  require(!tokens.verify(key, input), "a token needs the key");
  const Bytes text = "e30." + encode_base64(input);
  tokens.verify(key, text + "." + encode_base64(access::sign(key, text)));
}

}  // namespace
}  // namespace plumbline::etcd

// The input says for each request its method, its length and its bytes.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace plumbline;
  BytesView input(reinterpret_cast<const char*>(data), size);
  etcd::check_token(Bytes(input));
  mvcc::MemoryBackend state;
  mvcc::Store store(state);
  while (!input.empty()) {
    const etcd::Method method = etcd::kMethods.at(etcd::take_byte(input) % etcd::kMethods.size());
    const std::size_t length = etcd::take_byte(input);
    const BytesView message = input.substr(0, length);
    input.remove_prefix(message.size());
    etcd::check(store, state, {method, message});
  }
  return 0;
}
