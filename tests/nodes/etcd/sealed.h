#pragma once

#include "nodes/base/bytes.h"
#include "nodes/service/access/rights.h"

namespace plumbline::etcd::test {

// With the padding and the SHA-256 of a snapshot file.
inline Bytes sealed(Bytes content) {
  content.append((0 - content.size()) % 512, '\0');
  return content + access::digest_of(content);
}

}  // namespace plumbline::etcd::test
