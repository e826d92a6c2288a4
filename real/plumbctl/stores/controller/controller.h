#pragma once

#include <cstdint>
#include <memory>

#include "real/plumbctl/keys.h"
#include "real/plumbctl/remote.h"

// What a controller (`plumbd controller`) has beyond the requests of `Remote`.
namespace plumbline::ctl::controller {

// Throws Failure, because each key is in a namespace.
std::unique_ptr<Keys> refuse_plain_keys(const Store& store);
Answer increment(Remote& remote, const Bytes& key, std::int64_t delta);
void backup(Remote& remote, const Remote::TakeBytes& take);

}  // namespace plumbline::ctl::controller
