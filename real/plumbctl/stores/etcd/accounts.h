#pragma once

#include <optional>
#include <string>

#include "real/plumbctl/sign_in.h"
#include "real/plumbctl/store.h"

namespace plumbline::ctl::etcd {

// Asks the JSON gateway of the MVCC store's leader for a token.
std::optional<std::string> sign_in(const Store& store, const Credentials& user);

}  // namespace plumbline::ctl::etcd
