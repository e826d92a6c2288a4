// Any datagram to the name server gets no answer, or one that the resolver's parser accepts.

#include <arpa/nameser.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstdlib>

#include "sim/linux/hosts/name_server.h"
#include "sim/linux/protocol/host_layout.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace supervisor = plumbline::supervisor;
  static const supervisor::HostLayout kHost{
      .address = 0x0a000002, .container = supervisor::ContainerLayout{.networks = {{"n", {"db"}}}}};
  const std::array running = {&kHost, &kHost};
  const auto answer = plumbline::hosts::answer_name_query(
      {reinterpret_cast<const char*>(data), size}, *kHost.container, running);
  ns_msg message{};
  if (answer && ::ns_initparse(reinterpret_cast<const unsigned char*>(answer->data()),
                               static_cast<int>(answer->size()), &message) != 0)
    std::abort();
  return 0;
}
