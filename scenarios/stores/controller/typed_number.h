#pragma once

#include <cstdint>
#include <optional>

#include "checker/history/value.h"
#include "nodes/controller/cache/change.h"
#include "scenarios/client/padding.h"

// Values of the controller in histories are numbers. In requests, numbers have different types and
// lengths, so that a value that has lost a byte or has another one's type is found.
namespace plumbline::scenarios {

// Another unique number, whose value has this padding.
std::int64_t with_padding(std::int64_t unique, Padding padding);
cache::Value encode_number(std::int64_t number);
// Nil for an absent key. For a value that is no encoded number, a number that no client writes.
checker::Value decode_number(const std::optional<cache::Value>& value);

}  // namespace plumbline::scenarios
