#include "nodes/etcd/gateway/schema.h"

#include <map>

#include "network/etcd/descriptors.h"
#include "nodes/base/assert.h"
#include "nodes/etcd/gateway/wire.h"

namespace plumbline::gateway {
namespace {

using Types = std::map<std::string, Type>;

// The numbers of fields in google/protobuf/descriptor.proto.
constexpr std::uint64_t kName = 1;  // of a message, a field, an enum and its values
constexpr std::uint64_t kSetFiles = 1;
constexpr std::uint64_t kFilePackage = 2;
constexpr std::uint64_t kFileMessages = 4;
constexpr std::uint64_t kFileEnums = 5;
constexpr std::uint64_t kMessageFields = 2;
constexpr std::uint64_t kMessageMessages = 3;
constexpr std::uint64_t kMessageEnums = 4;
constexpr std::uint64_t kFieldNumber = 3;
constexpr std::uint64_t kFieldLabel = 4;
constexpr std::uint64_t kFieldType = 5;
constexpr std::uint64_t kFieldTypeName = 6;
constexpr std::uint64_t kFieldOneof = 9;
constexpr std::uint64_t kFieldCamelName = 10;
constexpr std::uint64_t kEnumValues = 2;
constexpr std::uint64_t kValueNumber = 2;
constexpr std::uint64_t kLabelRepeated = 3;

std::vector<Piece> all_in(BytesView descriptor, std::uint64_t field) {
  std::vector<Piece> pieces = split_message(descriptor).value_or(std::vector<Piece>());
  std::erase_if(pieces, [&](const Piece& piece) { return piece.field != field; });
  return pieces;
}

Piece one_in(BytesView descriptor, std::uint64_t field) {
  const std::vector<Piece> pieces = all_in(descriptor, field);
  return pieces.empty() ? Piece() : pieces.back();
}

std::string full_name(const std::string& scope, BytesView descriptor) {
  return scope + "." + std::string(one_in(descriptor, kName).bytes);
}

// Repeated numbers are packed in responses, which to_json() does not read; only requests have any.
Field read_field(Types& types, BytesView descriptor) {
  using enum Field::Kind;
  Field field{.name = one_in(descriptor, kName).bytes,
              .camel_name = one_in(descriptor, kFieldCamelName).bytes,
              .number = one_in(descriptor, kFieldNumber).number,
              .kind = static_cast<Field::Kind>(one_in(descriptor, kFieldType).number),
              .is_repeated = one_in(descriptor, kFieldLabel).number == kLabelRepeated,
              .is_in_oneof = !all_in(descriptor, kFieldOneof).empty()};
  const Field::Kind kind = field.kind;
  if (kind == kMessage || kind == kEnum) {
    field.type = &types[std::string(one_in(descriptor, kFieldTypeName).bytes.substr(1))];
  } else {
    PLUMB_ASSERT(kind == kInt64 || kind == kUint64 || kind == kUint32 || kind == kBool ||
                     kind == kString || kind == kBytes,
                 "the gateway does not know the type of a field");
  }
  return field;
}

void read_enum(Types& types, const std::string& scope, BytesView descriptor) {
  Type& type = types[full_name(scope, descriptor)];
  for (const Piece& value : all_in(descriptor, kEnumValues)) {
    type.values.emplace_back(one_in(value.bytes, kName).bytes,
                             one_in(value.bytes, kValueNumber).number);
  }
}

void read_message(Types& types, const std::string& scope, BytesView descriptor) {
  const std::string name = full_name(scope, descriptor);
  Type& type = types[name];
  for (const Piece& one : all_in(descriptor, kMessageFields)) {
    type.fields.push_back(read_field(types, one.bytes));
  }
  for (const Piece& one : all_in(descriptor, kMessageMessages))
    read_message(types, name, one.bytes);
  for (const Piece& one : all_in(descriptor, kMessageEnums)) read_enum(types, name, one.bytes);
}

Types read_types() {
  Types types;
  for (const Piece& file : all_in(etcd_descriptors(), kSetFiles)) {
    const std::string package(one_in(file.bytes, kFilePackage).bytes);
    for (const Piece& one : all_in(file.bytes, kFileMessages)) {
      read_message(types, package, one.bytes);
    }
    for (const Piece& one : all_in(file.bytes, kFileEnums)) read_enum(types, package, one.bytes);
  }
  // messages.proto declares events as bytes, so that watchers can share their encoding.
  for (Field& field : types["etcdserverpb.WatchResponse"].fields) {
    if (field.name != "events") continue;
    field.kind = Field::Kind::kMessage;
    field.type = &types["etcdserverpb.Event"];
  }
  return types;
}

}  // namespace

const Type& type_named(const std::string& name) {
  static const Types kTypes = read_types();
  const auto found = kTypes.find(name);
  PLUMB_ASSERT(found != kTypes.end(), "unknown message " + name);
  return found->second;
}

}  // namespace plumbline::gateway
