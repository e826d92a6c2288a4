#include "sim/linux/machine/name_files.h"

#include <fmt/format.h>

#include "sim/linux/protocol/socket_notes.h"

namespace plumbline::supervisor {

std::map<std::string, std::string> name_files_of_container(const HostLayout& layout) {
  return {
      {"/etc/hosts",
       fmt::format("127.0.0.1\tlocalhost\n::1\tlocalhost ip6-localhost ip6-loopback\n{}{}\t{}\n",
                   layout.container->further_hosts, dotted(layout.address), layout.names.front())},
      {"/etc/resolv.conf", fmt::format("nameserver {}\noptions ndots:0\n{}", dotted(kNameServer.ip),
                                       layout.container->resolver)}};
}

}  // namespace plumbline::supervisor
