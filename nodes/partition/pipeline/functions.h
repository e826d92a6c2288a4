#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "nodes/base/bytes.h"

namespace plumbline::pipeline {

// Logic of an application: makes a key's next value of its present one and an argument, or refuses.
// It runs on each replica, so all nodes need the same functions, and a result depends on nothing
// else.
using Function =
    std::function<std::optional<Bytes>(std::optional<BytesView> value, BytesView argument)>;
using Functions = std::map<std::string, Function, std::less<>>;

// "append", and "add" for counters, which are decimal numbers of 64 bits with a sign.
Functions standard_functions();

}  // namespace plumbline::pipeline
