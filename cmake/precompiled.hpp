#pragma once

// The headers of libraries that most modules use (compile_time.cmake). A source file still includes
// what it needs, because g++ and clang-tidy do not read this file.

#include <google/protobuf/extension_set.h>
#include <google/protobuf/generated_message_util.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/message_lite.h>
#include <google/protobuf/repeated_field.h>
#include <algorithm>
#include <array>
#include <atomic>
#include <charconv>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <deque>
#include <filesystem>
#include <fstream>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <nlohmann/json.hpp>
#include <numeric>
#include <optional>
#include <ranges>
#include <set>
#include <span>
#include <sstream>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

// Never called. The templates that it uses are instantiated here, and not again in each module.
inline void plumbline_instantiate_templates() {
  const auto use_vector = [](auto item) {
    std::vector<decltype(item)> items{item};
    auto others = items;
    others = items;
    others.push_back(item);
    others.push_back(std::move(item));
    others.resize(1);
    others.reserve(1);
    items.insert(items.end(), others.begin(), others.end());
    items.erase(items.begin());
    std::sort(items.begin(), items.end());
    items = std::move(others);
  };
  const auto use_containers = [&](auto item) {
    use_vector(item);
    std::optional<decltype(item)> maybe = item;
    auto other = maybe;
    maybe = other;
    maybe = std::move(other);
    std::set<decltype(item)> set{item};
    set.insert(item);
    set.erase(item);
    std::map<decltype(item), decltype(item)> map;
    map[item] = item;
    map.erase(item);
  };
  use_containers(std::string());
  use_containers(std::string_view());
  use_containers(std::uint32_t());
  use_containers(std::uint64_t());
  use_containers(std::int64_t());
  use_vector(std::pair<std::string, std::string>());

  const auto use_json = [](auto json) {
    const std::string text;
    json = {{"", text}, {"", std::uint64_t()}, {"", std::int64_t()}, {"", true}};
    json.push_back(json[text]);
    json[""] = json.value("", text) + json.at("").template get<std::string>();
    json = json.template get<std::uint64_t>() == 0 || json.contains(text) || json == text;
    for (const auto& item : std::as_const(json).items()) json = item.value();
  };
  use_json(nlohmann::json());
  use_json(nlohmann::ordered_json());
}
