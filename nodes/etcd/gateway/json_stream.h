#pragma once

#include <cstddef>
#include <vector>

#include "nodes/base/bytes.h"
#include "nodes/etcd/gateway/schema.h"
#include "nodes/etcd/gateway/wire.h"

namespace plumbline::gateway {

// As append_json(), for a message that arrives in parts and is never in memory at once.
// REQUIRES: the message is as Protobuf writes it: each field occurs once, and a list has no gaps.
class JsonStream {
 public:
  JsonStream(const Type& type, std::size_t length) : open_{{&type, length}} {}

  // Parts may end anywhere. False when the bytes are no such message.
  bool append(Bytes& json, BytesView part);
  bool is_done() const { return open_.empty(); }

 private:
  struct Object {
    const Type* type;
    std::size_t end;              // in the message
    const Field* last = nullptr;  // that was written
  };
  enum class Step { kDone, kNeedsBytes, kFailed };

  Step append_next(Bytes& json, BytesView& bytes);
  Step append_field(Bytes& json, BytesView& bytes);
  void append_name(Bytes& json, const Field& field);

  std::vector<Object> open_;  // the innermost last
  std::size_t position_ = 0;  // of unconverted_
  Bytes unconverted_;
  std::size_t base64_left_ = 0;  // of an open string
};

}  // namespace plumbline::gateway
