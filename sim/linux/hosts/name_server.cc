#include "sim/linux/hosts/name_server.h"

#include <arpa/nameser.h>
#include <resolv.h>
#include <strings.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <vector>

#include "sim/linux/protocol/socket_notes.h"

namespace plumbline::hosts {
namespace {

using Network = supervisor::ContainerLayout::Network;

constexpr std::uint32_t kSecondsToLive = 600;
constexpr std::uint16_t kIsAnswer = 0x8000;
constexpr std::uint16_t kOpcode = 0x7800;
constexpr std::uint16_t kWantsRecursion = 0x0100;
constexpr std::uint16_t kHasRecursion = 0x0080;
constexpr std::uint16_t kNameOfQuestion = 0xc000 | NS_HFIXEDSZ;

template <class Number>
std::string big_endian(Number number) {
  const auto bytes = std::bit_cast<std::array<char, sizeof number>>(std::byteswap(number));
  return {bytes.begin(), bytes.end()};
}

std::uint16_t short_at(std::string_view bytes, std::size_t at) {
  return static_cast<std::uint16_t>(static_cast<unsigned char>(bytes[at]) << 8 |
                                    static_cast<unsigned char>(bytes[at + 1]));
}

bool is_same_name(const std::string& a, const std::string& b) {
  return ::strcasecmp(a.c_str(), b.c_str()) == 0;
}

bool has_name(const Network& network, const std::string& name) {
  return std::ranges::any_of(network.names, [&](const std::string& one) {
    return is_same_name(one, name) || is_same_name(one + "." + network.name, name);
  });
}

// Empty if DNS cannot carry it.
std::string packed_name(const std::string& name) {
  std::array<unsigned char, NS_MAXCDNAME> bytes{};
  const int size = ::dn_comp(name.c_str(), bytes.data(), bytes.size(), nullptr, nullptr);
  return {bytes.begin(), bytes.begin() + std::max(size, 0)};
}

// Nothing if the host has not this name. It is empty if it has no record of this type.
std::optional<std::string> record_of(const supervisor::HostLayout& host,
                                     const supervisor::ContainerLayout& asker,
                                     const std::string& name, std::uint16_t type) {
  const std::string reverse = supervisor::dotted(std::byteswap(host.address)) + ".in-addr.arpa";
  for (const Network& network : host.container->networks) {
    if (!std::ranges::contains(asker.networks, network.name, &Network::name)) continue;
    if (has_name(network, name)) return type == ns_t_a ? big_endian(host.address) : "";
    if (is_same_name(name, reverse))
      return type == ns_t_ptr ? packed_name(network.names.front() + "." + network.name) : "";
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::string> answer_name_query(
    std::string_view query, const supervisor::ContainerLayout& asker,
    std::span<const supervisor::HostLayout* const> running) {
  if (query.size() <= NS_HFIXEDSZ || (short_at(query, 2) & (kIsAnswer | kOpcode)) != 0 ||
      short_at(query, 4) != 1)
    return std::nullopt;
  const auto* const first = reinterpret_cast<const unsigned char*>(query.data());
  std::array<char, NS_MAXDNAME> name{};
  const int name_size =
      ::dn_expand(first, first + query.size(), first + NS_HFIXEDSZ, name.data(), name.size());
  const auto end = static_cast<std::size_t>(NS_HFIXEDSZ + name_size + NS_QFIXEDSZ);
  if (name_size < 0 || end > query.size()) return std::nullopt;
  const std::uint16_t type = short_at(query, end - NS_QFIXEDSZ);

  std::string records;
  std::uint16_t count = 0;
  std::uint16_t status = ns_r_nxdomain;
  for (const supervisor::HostLayout* const host : running) {
    const std::optional<std::string> data = record_of(*host, asker, name.data(), type);
    if (data) status = ns_r_noerror;
    if (!data || data->empty()) continue;
    ++count;
    records += big_endian(kNameOfQuestion) + big_endian(type) + big_endian<std::uint16_t>(ns_c_in) +
               big_endian(kSecondsToLive) + big_endian(static_cast<std::uint16_t>(data->size())) +
               *data;
  }
  const auto flags = static_cast<std::uint16_t>(kIsAnswer | kHasRecursion | status |
                                                (short_at(query, 2) & kWantsRecursion));
  return std::string(query.substr(0, 2)) + big_endian(flags) + big_endian<std::uint16_t>(1) +
         big_endian(count) + big_endian<std::uint32_t>(0) +
         std::string(query.substr(NS_HFIXEDSZ, end - NS_HFIXEDSZ)) + records;
}

}  // namespace plumbline::hosts
