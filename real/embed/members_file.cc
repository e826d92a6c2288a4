#include <fstream>
#include <iterator>
#include <optional>
#include <sstream>

#include "nodes/base/parse_number.h"
#include "nodes/world/address.h"
#include "real/embed/options.h"

namespace plumbline::embed {
namespace {

std::optional<Member> parse_member(const std::vector<std::string>& words) {
  const std::size_t sign = words[0].find('=');
  if (sign == std::string::npos || words.size() > 3) return std::nullopt;
  const auto node = parse_number<std::uint32_t>(words[0].substr(0, sign));
  const auto weight = parse_number<std::uint32_t>(words.size() > 2 ? words[2] : "1");
  const std::string address = words[0].substr(sign + 1);
  if (!node || !weight || !parse_address(address)) return std::nullopt;
  return Member{*node, words.size() > 1 ? words[1] : "n" + std::to_string(*node), address, *weight};
}

}  // namespace

Result<std::vector<Member>> read_members(const std::string& path) {
  std::ifstream file(path);
  std::vector<Member> members;
  std::string line;
  for (int number = 1; std::getline(file, line); ++number) {
    if (line.starts_with("\xff\xfe") || line.starts_with("\xfe\xff")) {
      return Error{Errc::kInvalid, path + " is UTF-16; save it as UTF-8"};
    }
    if (line.starts_with("\xef\xbb\xbf")) line.erase(0, 3);
    std::istringstream text(line.substr(0, line.find('#')));
    const std::vector<std::string> words(std::istream_iterator<std::string>(text), {});
    if (words.empty()) continue;
    const std::optional<Member> member = parse_member(words);
    if (!member) {
      return Error{Errc::kInvalid, path + ":" + std::to_string(number) +
                                       ": write a member as N=HOST:PORT [NAME [WEIGHT]]"};
    }
    members.push_back(*member);
  }
  if (!file.eof()) return Error{Errc::kInvalid, path + " cannot be read; correct the path"};
  return members;
}

}  // namespace plumbline::embed
