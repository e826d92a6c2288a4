#pragma once

#include <cstddef>
#include <optional>

#include "nodes/base/bytes.h"
#include "nodes/base/secret.h"

namespace plumbline::access {

inline constexpr std::size_t kSaltBytes = 16;
inline constexpr int kCostMin = 4;
inline constexpr int kCostMax = 31;

// By bcrypt, whose time doubles with each step of `cost`; 10 takes about 60 ms. As in etcd, only
// the first 72 bytes count. Nothing for a password with a zero byte, at which bcrypt would end.
// REQUIRES: `salt` has kSaltBytes random bytes, and kCostMin <= cost <= kCostMax.
std::optional<Bytes> hash_password(BytesView password, BytesView salt, int cost);
bool is_password_hash(BytesView text);
// Takes as long as it took to make the hash.
bool is_password_of(BytesView password, const Bytes& hash);

// HMAC with SHA-256.
Bytes sign(BytesView key, BytesView text);

}  // namespace plumbline::access
