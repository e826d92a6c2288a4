#include "scenarios/stores/etcd/referee/token_model.h"

#include <algorithm>

#include "nodes/base/base64.h"
#include "nodes/base/json/json.h"
#include "nodes/service/access/secrets.h"

namespace plumbline::scenarios::referee {
namespace {

std::string base64_for_urls(BytesView bytes) {
  std::string text;
  for (const char c : encode_base64(bytes)) {
    if (c != '=') text += c == '+' ? '-' : c == '/' ? '_' : c;
  }
  return text;
}

std::string with_signature(const std::string& text, BytesView key) {
  return text + "." + base64_for_urls(access::sign(key, text));
}

}  // namespace

std::string make_token(const Claims& claims, BytesView key) {
  std::string body = R"({"username":")" + claims.identity.user + R"(","revision":)" +
                     std::to_string(claims.identity.signed_in);
  if (claims.expires != 0) body += R"(,"exp":)" + std::to_string(claims.expires);
  if (claims.not_before != 0) body += R"(,"nbf":)" + std::to_string(claims.not_before);
  return with_signature(base64_for_urls(R"({"alg":"HS256"})") + "." + base64_for_urls(body + "}"),
                        key);
}

std::optional<Claims> claims_of(const std::string& token) {
  if (std::ranges::count(token, '.') != 2) return std::nullopt;
  const std::size_t from = token.find('.') + 1;
  const nlohmann::json body =
      parse_json_text(decode_base64(token.substr(from, token.rfind('.') - from)).value_or(Bytes()));
  for (const char* const claim : {"username", "revision", "exp"}) {
    if (!body.contains(claim)) return std::nullopt;
  }
  return Claims{{body["username"].get<std::string>(), body["revision"].get<std::uint64_t>()},
                body["exp"].get<std::int64_t>(),
                body.value("nbf", std::int64_t{0})};
}

bool is_signed_with(const std::string& token, BytesView key) {
  return token == with_signature(token.substr(0, token.rfind('.')), key);
}

}  // namespace plumbline::scenarios::referee
