#include "reports/sha256.h"

#include <nettle/base64.h>
#include <nettle/sha2.h>

#include <cstdint>

namespace plumbline::reports {

std::string base64(std::string_view bytes) {
  std::string text(BASE64_ENCODE_RAW_LENGTH(bytes.size()), '\0');
  base64_encode_raw(text.data(), bytes.size(), reinterpret_cast<const std::uint8_t*>(bytes.data()));
  return text;
}

std::string sha256_base64(std::string_view content) {
  sha256_ctx context{};
  sha256_init(&context);
  sha256_update(&context, content.size(), reinterpret_cast<const std::uint8_t*>(content.data()));
  char digest[SHA256_DIGEST_SIZE];
  sha256_digest(&context, sizeof digest, reinterpret_cast<std::uint8_t*>(digest));
  return base64({digest, sizeof digest});
}

}  // namespace plumbline::reports
