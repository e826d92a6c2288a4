#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "nodes/controller/cache/change.h"
#include "real/sdk/plumkv/DistributedMemory.hpp"

// Between the types of C++ and the texts of the controller.
namespace plumbline::sdk {

cache::Value encode_string(const std::string& text);
cache::Value encode_int(std::int64_t number);
// With the shortest text from which the same number is read.
cache::Value encode_double(double number);
cache::Value encode_bool(bool flag);
cache::Value encode_bytes(const void* data, std::size_t size);
// Of the type of `model` if the text is a value of that type; otherwise a string.
cache::Value encode_like(const cache::Value& model, const std::string& text);

// False if the value cannot be read as that type. Its text decides, so the string "7" is a number.
bool decode(const cache::Value& value, std::string& text);
bool decode(const cache::Value& value, std::int64_t& number);
bool decode(const cache::Value& value, double& number);
bool decode(const cache::Value& value, bool& flag);
bool decode(const cache::Value& value, std::vector<std::uint8_t>& bytes);
bool decode(const cache::Value& value, plum::kv::Json& json);
bool decode(const cache::Value& value, std::vector<std::string>& array);

// For a read that only asks whether there is a value.
struct AnyValue {};
inline bool decode(const cache::Value& /*value*/, AnyValue& /*any*/) { return true; }

}  // namespace plumbline::sdk
