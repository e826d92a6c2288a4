#pragma once

#include <string_view>

namespace plumbline {

// The messages of etcd's services as a google.protobuf.FileDescriptorSet, which protoc writes at
// build time. The generated classes are lite, and so do not know the names of their fields.
std::string_view etcd_descriptors();

}  // namespace plumbline
