#pragma once

#include <string_view>

#include "sim/linux/hosts/hosts.h"
#include "sim/linux/protocol/note_encoding.h"

namespace plumbline::hosts {

// Hosts::recall() for any result that a note could carry.
template <class Read>
auto recall(Hosts& hosts, std::string_view subject, const Read& read) {
  const std::string bytes = hosts.recall(subject, [&](const RootOf& root_of) {
    std::string encoded;
    supervisor::append_field(encoded, read(root_of));
    return encoded;
  });
  std::string_view rest = bytes;
  return supervisor::take_field<std::invoke_result_t<Read, RootOf>>(rest);
}

}  // namespace plumbline::hosts
