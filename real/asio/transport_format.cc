#include "real/asio/transport_format.h"

#include <algorithm>
#include <array>
#include <utility>

#include "nodes/base/assert.h"
#include "nodes/base/crc32c.h"
#include "nodes/base/little_endian.h"

namespace plumbline::real {
namespace {

constexpr std::size_t kRoomBytes = 64 * 1024;
constexpr std::uint32_t kNamesStore = 1U << 31;
// A kind is sent as this number plus its position, so new ones go to the end.
constexpr std::uint32_t kFirstKind = 0x4b1d'0000;
constexpr std::array<std::string_view, 6> kKindsInHello = {"map",       "mvcc", "controller",
                                                           "partition", "ring", "discovery"};

std::uint32_t incarnation_field(const Hello& hello) {
  const std::uint32_t has_store = hello.store != 0 ? kNamesStore : 0;
  const auto* const kind = std::ranges::find(kKindsInHello, hello.kind);
  if (kind != kKindsInHello.end() && hello.from != hello.to)
    return has_store | (kFirstKind + static_cast<std::uint32_t>(kind - kKindsInHello.begin()));
  return has_store != 0 ? has_store | static_cast<std::uint32_t>(hello.store)
                        : hello.incarnation.value;
}

template <class Number>
Number take(BytesView& bytes) {
  const auto number = load<Number>(bytes.data());
  bytes.remove_prefix(sizeof number);
  return number;
}

}  // namespace

Bytes encode_hello(const Hello& hello) {
  Bytes out;
  append_number(out, hello.opens_stream ? kStreamMagic : kHelloMagic);
  append_number(out, kTransportVersion);
  append_number(out, hello.cluster);
  append_number(out, hello.from.value);
  append_number(out, incarnation_field(hello));
  append_number(out, hello.to.value);
  append_number(out, crc32c(out));
  PLUMB_ASSERT(out.size() == kHelloBytes);
  return out;
}

std::optional<Hello> decode_hello(BytesView bytes) {
  PLUMB_ASSERT(bytes.size() == kHelloBytes);
  const std::uint32_t sum = crc32c(bytes.substr(0, kHelloBytes - sizeof(std::uint32_t)));
  const auto magic = take<std::uint32_t>(bytes);
  if (magic != kHelloMagic && magic != kStreamMagic) return std::nullopt;
  if (take<std::uint32_t>(bytes) != kTransportVersion) return std::nullopt;
  Hello hello;
  hello.opens_stream = magic == kStreamMagic;
  hello.cluster = take<std::uint64_t>(bytes);
  hello.from = take<NodeId>(bytes);
  hello.incarnation = take<Incarnation>(bytes);
  const std::uint32_t kind = (hello.incarnation.value & ~kNamesStore) - kFirstKind;
  if ((hello.incarnation.value & kNamesStore) != 0)
    hello.store = std::exchange(hello.incarnation, {}).value;
  hello.to = take<NodeId>(bytes);
  if (kind < kKindsInHello.size() && hello.from != hello.to) {
    hello.kind = kKindsInHello.at(kind);
    hello.incarnation = {};
  }
  if (take<std::uint32_t>(bytes) != sum) return std::nullopt;
  return hello;
}

bool is_of_store(const Hello& hello, std::uint64_t store) {
  return store == 0 || hello.store == (static_cast<std::uint32_t>(store) | kNamesStore);
}

std::optional<std::string> find_other_kind(const Hello& hello, std::string_view own) {
  if (hello.kind.empty() || own.empty() || hello.kind == own) return std::nullopt;
  return "a node of the kind " + std::string(hello.kind) + ", not " + std::string(own) +
         "; correct the command or the addresses of one of them";
}

std::optional<std::string> find_old_release(const Hello& hello, std::string_view own_kind) {
  const bool is_store = std::ranges::find(kKindsInHello, own_kind) != kKindsInHello.end();
  if (!is_store || !hello.kind.empty() || hello.from == hello.to) return std::nullopt;
  return "a node of a release before 0.6.0; stop all nodes and upgrade them together, or first "
         "upgrade one at a time to 0.6.0";
}

void append_frame(Bytes& out, BytesView payload) {
  PLUMB_ASSERT(payload.size() <= kFrameBytesMax,
               "message of " + std::to_string(payload.size()) + " bytes");
  const std::size_t start = out.size();
  append_number(out, static_cast<std::uint32_t>(payload.size()));
  const std::uint32_t sum = crc32c(payload, crc32c(BytesView(out).substr(start)));
  append_number(out, sum);
  out.append(payload);
}

std::span<char> FrameReader::room() {
  // A busy peer gets more of each turn of the loop than all clients together.
  constexpr std::size_t kBusyRoomBytes = 1 << 20;
  if (filled_ == buffer_.size() && filled_ < kBusyRoomBytes) buffer_.resize(2 * filled_);
  if (taken_ != 0) std::copy(buffer_.data() + taken_, buffer_.data() + filled_, buffer_.data());
  filled_ -= taken_;
  taken_ = 0;
  // Doubling, never what a header asks for: memory is spent on bytes that came, not on a claim.
  const std::size_t wanted = filled_ + std::max(filled_, kRoomBytes);
  if (buffer_.size() < wanted) buffer_.resize(wanted);
  return {buffer_.data() + filled_, buffer_.size() - filled_};
}

FrameReader::Next FrameReader::next() {
  BytesView rest = BytesView(buffer_).substr(taken_, filled_ - taken_);
  if (rest.size() < kFrameHeaderBytes) return Next::kNeedsMore;
  const std::uint32_t length_sum = crc32c(rest.substr(0, sizeof(std::uint32_t)));
  const auto length = take<std::uint32_t>(rest);
  const auto sum = take<std::uint32_t>(rest);
  if (length > kFrameBytesMax) return Next::kMalformed;
  if (rest.size() < length) return Next::kNeedsMore;
  frame_ = rest.substr(0, length);
  if (crc32c(frame_, length_sum) != sum) return Next::kMalformed;
  taken_ += kFrameHeaderBytes + length;
  return Next::kFrame;
}

}  // namespace plumbline::real
