#pragma once

#include <string_view>

namespace plumbline {

// The services of all stores as a google.protobuf.FileDescriptorSet, which protoc writes at build
// time.
std::string_view service_descriptors();

}  // namespace plumbline
