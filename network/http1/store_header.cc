#include "network/http1/store_header.h"

#include <algorithm>

#include "nodes/base/hex.h"

namespace plumbline::http1 {
namespace {

constexpr BytesView kStoreHeader = "plum-store";
constexpr BytesView kOnPurposeHeader = "plum-store-on-purpose";

Headers::const_iterator find_field(const Headers& headers, BytesView name) {
  return std::ranges::find(headers, name, &Headers::value_type::first);
}

}  // namespace

void name_store(Headers& headers, NamedStore store) {
  headers.emplace_back(kStoreHeader, hex16(store.identity));
  if (store.is_on_purpose) headers.emplace_back(kOnPurposeHeader, "yes");
}

bool names_store(const Headers& headers) {
  return find_field(headers, kStoreHeader) != headers.end();
}

NamedStore store_in(const Headers& headers) {
  if (!names_store(headers)) return {};
  return {parse_hex16(find_field(headers, kStoreHeader)->second).value_or(UINT64_MAX),
          find_field(headers, kOnPurposeHeader) != headers.end()};
}

}  // namespace plumbline::http1
