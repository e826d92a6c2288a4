#pragma once

#include <cstddef>
#include <list>
#include <optional>

#include "nodes/base/bytes.h"
#include "nodes/etcd/gateway/schema.h"
#include "nodes/etcd/gateway/wire.h"

namespace plumbline::gateway {

// Appends a message as etcd writes it: fields have the names of the .proto file, and are left out
// if they are zero; numbers of 64 bits are strings, bytes are Base64, and enums are names. False
// when the bytes are no message.
bool append_json(Bytes& json, const Type& type, BytesView message);

// The same for a caller that asks for each piece, and so can have it made on a worker.
class JsonWriter {
 public:
  // REQUIRES: the message outlives this.
  JsonWriter(const Type& type, BytesView message) { open_.push_back({type, message}); }

  // Appends until `json` has about `bytes`. False when the bytes are no message.
  bool append(Bytes& json, std::size_t bytes);
  bool is_done() const { return open_.empty(); }

 private:
  struct Object {
    const Type& type;
    BytesView message;
    std::size_t next_field = 0;
    bool has_members = false;
    std::optional<BytesView> rest_of_list = {};  // of the field before the next
    Bytes merged = {};                           // the value of that field, if it has parts
  };

  bool append_member(Bytes& json, Object& object);
  void append_element(Bytes& json, Object& object, const char* separator);
  void begin_value(Bytes& json, const Field& field, const Piece& piece);
  void append_base64(Bytes& json);

  std::list<Object> open_;  // the innermost last
  BytesView unencoded_;     // the rest of an open string
};

// Appends one value of the field. REQUIRES: it is no message.
void append_scalar(Bytes& json, const Field& field, const Piece& piece);

}  // namespace plumbline::gateway
