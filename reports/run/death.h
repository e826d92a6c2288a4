#pragma once

#include <optional>
#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>

namespace plumbline::reports {

// How the process of a run crashed or hung: the member `death` of verdict.json.
struct Death {
  std::string node;     // Empty if no code of a node ran, as in an invariant.
  std::string message;  // Complete; it may have several lines.
  std::string advice;
  std::vector<std::string> stack;  // The innermost frame is first.
};

nlohmann::json death_json(const Death& death);
std::optional<Death> death_in(const nlohmann::json& verdict);

// For a terminal, after the sentence of the verdict.
std::string death_text(const Death& death, const std::string& sentence);
// `has_stacks`: the page shows those of a program elsewhere.
std::string death_html(const Death& death, bool has_stacks = false);

}  // namespace plumbline::reports
