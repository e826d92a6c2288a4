#pragma once

#include <memory>

#include "real/asio/cipher.h"
#include "real/sdk/plumkv/DistributedMemory.hpp"

namespace plumbline::sdk {

// Reads the files. Equal names give the same object, which lives as long as the process. Throws
// std::invalid_argument. Only for the event loop.
std::shared_ptr<real::Ciphers> load_ciphers(const plum::kv::Tls& files);

}  // namespace plumbline::sdk
