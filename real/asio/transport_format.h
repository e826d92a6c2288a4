#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "nodes/base/bytes.h"
#include "nodes/base/ids.h"

namespace plumbline::real {

// What crosses a connection between two nodes; all numbers little-endian.
//
//   hello  = magic(4) version(4) cluster(8) from(4) incarnation(4) to(4) crc32c(4)        32 bytes
//   frame  = length(4) crc32c(4) payload(length)
//
// Who dials says hello first; who answers checks it and says hello back, and from then on only the
// dialler sends, one frame per message. The checksum of a frame covers its length field too, so
// that a run of zeros is no frame.
//
// If the highest bit of `incarnation` is set, the sender has a store, and the other bits are the
// lowest ones of its identity.
//
// Those other bits matter only between two nodes of one number. In any other hello of a store's
// node, they name its kind of store. Releases before 0.6.0 name none, and are refused for that.
//
// With kStreamMagic in both hellos no frames follow: the node that answers serves the rest of the
// connection as that of a client. With TLS between nodes, all of this is inside of it.
constexpr std::uint32_t kHelloMagic = 0x31424c50;   // "PLB1"
constexpr std::uint32_t kStreamMagic = 0x31534c50;  // "PLS1"
constexpr std::uint32_t kTransportVersion = 1;
constexpr std::size_t kHelloBytes = 32;
constexpr std::size_t kFrameHeaderBytes = 8;
constexpr std::size_t kFrameBytesMax = 64u << 20;

struct Hello {
  std::uint64_t cluster = 0;
  NodeId from;
  Incarnation incarnation;
  NodeId to;
  bool opens_stream = false;
  std::uint64_t store = 0;  // not zero: it is sent in place of the incarnation
  std::string_view kind = {};  // of store; empty: not known
};

Bytes encode_hello(const Hello& hello);
// Nothing for other bytes, other versions, a wrong checksum. REQUIRES: kHelloBytes bytes.
std::optional<Hello> decode_hello(BytesView bytes);
// As far as a decoded hello shows. Each hello is of the store zero.
bool is_of_store(const Hello& hello, std::uint64_t store);

// The rest of a sentence that begins with "is", if the sender has another kind of store.
std::optional<std::string> find_other_kind(const Hello& hello, std::string_view own);
// The same if the sender's release is too old to run in one cluster with this one. `plumbd init`
// of a hash ring names no kind either, but it neither listens nor sends frames.
std::optional<std::string> find_old_release(const Hello& hello, std::string_view own_kind);

void append_frame(Bytes& out, BytesView payload);

// Cuts a stream of bytes into frames.
class FrameReader {
 public:
  enum class Next { kFrame, kNeedsMore, kMalformed };

  // Room for bytes that arrive; committed() says how many did. Ends the life of frames seen before.
  std::span<char> room();
  void committed(std::size_t bytes) { filled_ += bytes; }
  // With kFrame, frame() is valid until room() is called. After kMalformed there is nothing more to
  // read.
  Next next();
  BytesView frame() const { return frame_; }

 private:
  Bytes buffer_;
  std::size_t taken_ = 0;   // read up to here
  std::size_t filled_ = 0;  // bytes that arrived
  BytesView frame_;
};

}  // namespace plumbline::real
