#include "tests/scenarios/stores/etcd/proto_fields.h"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

#include <vector>

#include "network/grpc/descriptors.h"
#include "tests/scenarios/stores/etcd/descriptors.h"

namespace plumbline::scenarios {
namespace {

// Numbers of fields in descriptor.proto, whose classes the lite runtime lacks.
constexpr int kName = 1;
constexpr int kFiles = 1;
constexpr int kPackage = 2, kFileMessages = 4, kFileEnums = 5, kServices = 6;
constexpr int kMembers = 2, kInnerMessages = 3, kInnerEnums = 4;
constexpr int kFieldNumber = 3, kFieldType = 6, kOneof = 9, kValueNumber = 2, kInputType = 2;

// An empty list is absent too.
constexpr const char* kAbsent = " absent";

struct Occurrence {
  std::uint64_t number = 0;
  Bytes bytes;
};
using Occurrences = std::map<std::uint64_t, std::vector<Occurrence>>;

// Returns nothing for a malformed message.
Occurrences split_fields(BytesView message) {
  using Wire = google::protobuf::internal::WireFormatLite;
  google::protobuf::io::CodedInputStream in(reinterpret_cast<const std::uint8_t*>(message.data()),
                                            static_cast<int>(message.size()));
  Occurrences fields;
  while (const std::uint32_t tag = in.ReadTag()) {
    Occurrence& one = fields[Wire::GetTagFieldNumber(tag)].emplace_back();
    const Wire::WireType encoding = Wire::GetTagWireType(tag);
    const bool is_read = encoding == Wire::WIRETYPE_VARINT ? in.ReadVarint64(&one.number)
                         : encoding == Wire::WIRETYPE_LENGTH_DELIMITED
                             ? Wire::ReadBytes(&in, &one.bytes)
                             : Wire::SkipField(&in, tag);
    if (!is_read) return {};
  }
  return fields;
}

// A descriptor writes the name of a type with a dot in front.
std::string type_in(const std::vector<Occurrence>& field) {
  return field.empty() ? "" : field.front().bytes.substr(1);
}

// A list of enums is packed. Each of our values takes one byte there.
std::vector<std::uint64_t> enum_values(const Occurrence& one) {
  if (one.bytes.empty()) return {one.number};
  return {one.bytes.begin(), one.bytes.end()};
}

}  // namespace

ProtoFields::ProtoFields() {
  Occurrences set = split_fields(Bytes(service_descriptors()).append(wire_descriptors()));
  for (const Occurrence& file : set[kFiles]) read_file(file.bytes);
}

void ProtoFields::read_file(BytesView file) {
  Occurrences parts = split_fields(file);
  const std::string package = parts[kPackage].empty() ? "" : parts[kPackage][0].bytes + ".";
  for (const Occurrence& one : parts[kFileMessages]) read_type(package, one.bytes, false);
  for (const Occurrence& one : parts[kFileEnums]) read_type(package, one.bytes, true);
  for (const Occurrence& one : parts[kServices]) {
    Occurrences service = split_fields(one.bytes);
    const std::string prefix = "/" + package + service[kName].at(0).bytes + "/";
    for (const Occurrence& member : service[kMembers]) {
      Occurrences method = split_fields(member.bytes);
      requests_[prefix + method[kName].at(0).bytes] = type_in(method[kInputType]);
    }
  }
}

void ProtoFields::read_type(const std::string& scope, BytesView descriptor, bool is_enum) {
  Occurrences parts = split_fields(descriptor);
  const std::string name = scope + parts[kName].at(0).bytes;
  Type& type = types_[name];
  type.is_enum = is_enum;
  for (const Occurrence& one : parts[kMembers]) {
    Occurrences member = split_fields(one.bytes);
    const std::uint64_t number = member[is_enum ? kValueNumber : kFieldNumber].at(0).number;
    if (number != 0)
      type.members[number] = {member[kName].at(0).bytes, type_in(member[kFieldType]),
                              member[kOneof].empty() ? number << 8 : member[kOneof][0].number};
  }
  if (is_enum) return;
  for (const Occurrence& one : parts[kInnerMessages]) read_type(name + ".", one.bytes, false);
  for (const Occurrence& one : parts[kInnerEnums]) read_type(name + ".", one.bytes, true);
}

std::string ProtoFields::request_of(const std::string& method) const {
  return requests_.contains(method) ? requests_.at(method) : "";
}

void ProtoFields::add_declared(const std::string& type, Names& names) const {
  for (const auto& [number, field] : types_.at(type).members) {
    const std::string name = "field " + type + "." + field.name;
    if (!names.insert(name).second) continue;
    names.insert(name + kAbsent);
    for (const auto& [later, other] : types_.at(type).members) {
      if (later > number && other.choice != field.choice)
        names.insert(name + " with " + other.name);
    }
    if (const Type& inner = types_.at(field.type); inner.is_enum) {
      for (const auto& value : inner.members) names.insert(name + "=" + value.second.name);
    } else {
      add_declared(field.type, names);
    }
  }
}

void ProtoFields::add_present(const std::string& type, BytesView message, Names& names) const {
  if (type.empty()) return;
  const auto& fields = types_.at(type).members;
  const Occurrences present = split_fields(message);
  for (const auto& [number, field] : fields) {
    if (!present.contains(number)) names.insert("field " + type + "." + field.name + kAbsent);
  }
  for (const auto& [number, occurrences] : present) {
    if (!fields.contains(number)) continue;
    const Member& field = fields.at(number);
    const std::string name = "field " + type + "." + field.name;
    names.insert(name);
    for (const auto& [later, other] : fields) {
      if (later > number && present.contains(later)) names.insert(name + " with " + other.name);
    }
    const Type& inner = types_.at(field.type);
    for (const Occurrence& one : occurrences) {
      if (!inner.is_enum) {
        add_present(field.type, one.bytes, names);
        continue;
      }
      for (const std::uint64_t value : enum_values(one)) {
        if (inner.members.contains(value)) names.insert(name + "=" + inner.members.at(value).name);
      }
    }
  }
}

}  // namespace plumbline::scenarios
