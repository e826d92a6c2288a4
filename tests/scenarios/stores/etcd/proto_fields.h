#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "nodes/base/bytes.h"

namespace plumbline::scenarios {

using Names = std::set<std::string>;

// The fields of the stores' requests, from protoc's descriptors. A field is named like
// "field etcdserverpb.Compare.result", and a value of an enum like that with "=LESS".
class ProtoFields {
 public:
  ProtoFields();

  // Of "/package.Service/Method". Empty for a method between nodes, which has no descriptor.
  std::string request_of(const std::string& method) const;
  // Both also add the fields of inner messages. A default value is absent from a message.
  void add_declared(const std::string& type, Names& names) const;
  void add_present(const std::string& type, BytesView message, Names& names) const;

 private:
  struct Member {
    std::string name;
    std::string type;          // of a field that is a message or an enum
    std::uint64_t choice = 0;  // fields with the same exclude each other
  };
  struct Type {
    bool is_enum = false;
    std::map<std::uint64_t, Member> members;
  };

  void read_file(BytesView file);
  void read_type(const std::string& scope, BytesView descriptor, bool is_enum);

  std::map<std::string, Type> types_ = {{"", {}}};
  std::map<std::string, std::string> requests_;
};

}  // namespace plumbline::scenarios
