#pragma once

#include <string_view>

namespace plumbline {

// network/wire/messages.proto as a google.protobuf.FileDescriptorSet.
std::string_view wire_descriptors();

}  // namespace plumbline
