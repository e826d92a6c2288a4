#include "nodes/partition/pipeline/functions.h"

#include <cstdint>

#include "nodes/base/parse_number.h"

namespace plumbline::pipeline {
namespace {

std::optional<Bytes> append_bytes(std::optional<BytesView> value, BytesView argument) {
  return Bytes(value.value_or("")).append(argument);
}

std::optional<Bytes> add_number(std::optional<BytesView> value, BytesView argument) {
  const auto present = parse_number<std::int64_t>(value.value_or("0"));
  const auto amount = parse_number<std::int64_t>(argument);
  std::int64_t sum = 0;
  if (!present || !amount || __builtin_add_overflow(*present, *amount, &sum)) return std::nullopt;
  return std::to_string(sum);
}

}  // namespace

Functions standard_functions() { return {{"append", append_bytes}, {"add", add_number}}; }

}  // namespace plumbline::pipeline
