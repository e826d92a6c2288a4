#pragma once

#include <nettle/sha2.h>

#include <array>
#include <cstdint>

#include "nodes/base/bytes.h"

namespace plumbline::etcd::test {

// With the padding and the SHA-256 of a snapshot file.
inline Bytes sealed(Bytes content) {
  content.append((0 - content.size()) % 512, '\0');
  sha256_ctx state{};
  sha256_init(&state);
  sha256_update(&state, content.size(), reinterpret_cast<const std::uint8_t*>(content.data()));
  std::array<std::uint8_t, SHA256_DIGEST_SIZE> digest{};
  sha256_digest(&state, digest.size(), digest.data());
  return content.append(digest.begin(), digest.end());
}

}  // namespace plumbline::etcd::test
