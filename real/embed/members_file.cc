#include <iterator>
#include <optional>
#include <sstream>

#include "nodes/base/lower_case.h"
#include "nodes/base/parse_number.h"
#include "nodes/world/address.h"
#include "real/asio/typed_file.h"
#include "real/embed/options.h"

namespace plumbline::embed {
namespace {

std::optional<Member> parse_member(const std::vector<std::string>& words) {
  const std::size_t sign = words[0].find('=');
  if (sign == std::string::npos || words.size() > 3) return std::nullopt;
  const auto node = parse_number<std::uint32_t>(words[0].substr(0, sign));
  const auto weight = parse_number<std::uint32_t>(words.size() > 2 ? words[2] : "1");
  const std::string address = lower_case(words[0].substr(sign + 1));
  if (!node || !weight || !parse_address(address)) return std::nullopt;
  return Member{*node, words.size() > 1 ? words[1] : "n" + std::to_string(*node), address, *weight};
}

}  // namespace

Result<std::vector<Member>> read_members(const std::string& path) {
  const auto lines = real::read_typed_file(path);
  if (!lines) return lines.error();
  std::vector<Member> members;
  for (std::size_t number = 1; number <= lines->size(); ++number) {
    std::istringstream text(setting_in((*lines)[number - 1]));
    const std::vector<std::string> words(std::istream_iterator<std::string>(text), {});
    if (words.empty()) continue;
    const std::optional<Member> member = parse_member(words);
    if (!member) {
      return Error{Errc::kInvalid, path + ":" + std::to_string(number) +
                                       ": write a member as N=HOST:PORT [NAME [WEIGHT]]"};
    }
    members.push_back(*member);
  }
  return members;
}

}  // namespace plumbline::embed
