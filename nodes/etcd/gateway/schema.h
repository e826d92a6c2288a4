#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace plumbline::gateway {

struct Type;

struct Field {
  // With the numbers of google.protobuf.FieldDescriptorProto.Type.
  enum class Kind : std::uint8_t {
    kInt64 = 3,
    kUint64 = 4,
    kBool = 8,
    kString = 9,
    kMessage = 11,
    kBytes = 12,
    kUint32 = 13,
    kEnum = 14,
  };

  std::string_view name;        // "range_end"
  std::string_view camel_name;  // "rangeEnd"
  std::uint64_t number = 0;
  Kind kind = Kind::kBytes;
  bool is_repeated = false;
  bool is_in_oneof = false;
  const Type* type = nullptr;  // of a message or an enum
};

// A message or an enum.
struct Type {
  std::vector<Field> fields;
  std::vector<std::pair<std::string_view, std::uint64_t>> values;
};

// By its full name, such as "etcdserverpb.PutRequest". REQUIRES: network/etcd/descriptors.h has it.
const Type& type_named(const std::string& name);

}  // namespace plumbline::gateway
