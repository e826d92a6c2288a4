#include "sim/linux/hosts/inputs.h"

#include "sim/linux/inputs/inputs.h"
#include "sim/simulated_code.h"

namespace plumbline::hosts {

std::map<std::string, std::uint64_t> hash_inputs(const std::set<std::string>& paths) {
  const sim::OutsideScope outside;
  std::map<std::string, std::uint64_t> hashes;
  for (const std::string& path : paths) hashes[path] = inputs::hash_input(path);
  return hashes;
}

}  // namespace plumbline::hosts
