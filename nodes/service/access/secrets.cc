#include "nodes/service/access/secrets.h"

#include <crypt.h>
#include <nettle/hmac.h>

#include <array>
#include <cstdint>
#include <memory>

#include "nodes/base/assert.h"

namespace plumbline::access {
namespace {

constexpr std::size_t kPasswordBytesMax = 72;
constexpr std::size_t kHashBytes = 60;

// `setting` begins like a hash: with method, cost and salt.
std::optional<Bytes> bcrypt(BytesView password, const char* setting) {
  if (password.find('\0') != password.npos) return std::nullopt;
  const Bytes text(password.substr(0, kPasswordBytesMax));
  const auto work = std::make_unique<crypt_data>();  // too large for the stack of a fiber
  const char* const hash = crypt_rn(text.c_str(), setting, work.get(), sizeof(crypt_data));
  return hash == nullptr ? std::nullopt : std::optional<Bytes>(hash);
}

const std::uint8_t* unsigned_bytes(BytesView bytes) {
  return reinterpret_cast<const std::uint8_t*>(bytes.data());
}

}  // namespace

std::optional<Bytes> hash_password(BytesView password, BytesView salt, int cost) {
  std::array<char, CRYPT_GENSALT_OUTPUT_SIZE> setting{};
  const char* const made =
      crypt_gensalt_rn("$2b$", static_cast<unsigned long>(cost), salt.data(),
                       static_cast<int>(salt.size()), setting.data(), setting.size());
  PLUMB_ASSERT(made != nullptr, "bcrypt refuses the cost or the salt");
  return bcrypt(password, setting.data());
}

bool is_password_hash(BytesView text) {
  return text.size() == kHashBytes && text.find('\0') == text.npos &&
         (text.starts_with("$2a$") || text.starts_with("$2b$") || text.starts_with("$2y$"));
}

bool is_password_of(BytesView password, const Bytes& hash) {
  const std::optional<Bytes> again = bcrypt(password, hash.c_str());
  return again && are_equal_secrets(*again, hash);
}

Bytes sign(BytesView key, BytesView text) {
  hmac_sha256_ctx state;
  hmac_sha256_set_key(&state, key.size(), unsigned_bytes(key));
  hmac_sha256_update(&state, text.size(), unsigned_bytes(text));
  Bytes signature(SHA256_DIGEST_SIZE, '\0');
  hmac_sha256_digest(&state, signature.size(), reinterpret_cast<std::uint8_t*>(signature.data()));
  return signature;
}

}  // namespace plumbline::access
