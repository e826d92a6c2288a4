#include "network/http1/path.h"

#include <algorithm>

#include "nodes/base/percent.h"

namespace plumbline::http1 {

std::vector<std::string> split_path(BytesView path) {
  std::vector<std::string> parts;
  parts.reserve(static_cast<std::size_t>(std::ranges::count(path, '/')));
  while (!path.empty()) {
    path.remove_prefix(1);
    const std::size_t size = std::min(path.find('/'), path.size());
    parts.emplace_back(path.substr(0, size));
    path.remove_prefix(size);
  }
  return parts;
}

std::optional<std::vector<std::pair<std::string, std::string>>> parse_query(BytesView query) {
  std::vector<std::pair<std::string, std::string>> parameters;
  while (!query.empty()) {
    std::string part(query.substr(0, query.find('&')));
    query.remove_prefix(std::min(part.size() + 1, query.size()));
    if (part.empty()) continue;
    std::replace(part.begin(), part.end(), '+', ' ');
    const std::size_t equals = std::min(part.find('='), part.size());
    auto name = decode_percent(BytesView(part).substr(0, equals));
    auto value = decode_percent(BytesView(part).substr(std::min(equals + 1, part.size())));
    if (!name || !value) return std::nullopt;
    parameters.emplace_back(std::move(*name), std::move(*value));
  }
  return parameters;
}

}  // namespace plumbline::http1
