#pragma once

#include <cstddef>
#include <optional>

#include "nodes/base/bytes.h"

namespace plumbline::http2 {

// The size after decompression, as the trailer of gzip (RFC 1952) states it.
std::size_t size_in_gzip(BytesView compressed);
// Takes size_in_gzip() bytes of memory, so check that first. Nothing unless the bytes are one
// intact member of that size.
std::optional<Bytes> gunzip(BytesView compressed);

}  // namespace plumbline::http2
