#pragma once

#include <nettle/sha2.h>

#include <cstddef>
#include <cstdint>

#include "nodes/base/bytes.h"

namespace plumbline::etcd {

// The SHA-256 at the end of a snapshot.
class FileHash {
 public:
  static constexpr std::size_t kBytes = SHA256_DIGEST_SIZE;
  // A file has its hash if it is kBytes longer than a multiple of this.
  static constexpr std::uint64_t kBlockBytes = 512;

  FileHash() { sha256_init(&state_); }
  void add(BytesView bytes) {
    sha256_update(&state_, bytes.size(), reinterpret_cast<const std::uint8_t*>(bytes.data()));
  }
  // Of the bytes so far.
  Bytes value() const {
    Bytes digest(kBytes, '\0');
    sha256_ctx copy = state_;
    sha256_digest(&copy, kBytes, reinterpret_cast<std::uint8_t*>(digest.data()));
    return digest;
  }

 private:
  sha256_ctx state_{};
};

}  // namespace plumbline::etcd
