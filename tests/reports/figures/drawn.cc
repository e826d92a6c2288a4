#include "tests/reports/figures/drawn.h"

#include <gtest/gtest.h>

#include "reports/run/check_page.h"
#include "tests/reports/markup_check.h"

namespace plumbline::reports::testing {

std::string without_blanks(std::string text) {
  std::erase(text, ' ');
  return text;
}

Drawn::Drawn(const checker::History& history, const checker::Report& finding) {
  checker::CheckResult result;
  result.add(finding);
  page = check_page(result, history, "history.jsonl");
  const std::string why = section_of(page, "why");
  const std::size_t begin = why.find("<svg");
  if (begin == std::string::npos) return;
  const XmlDocument svg = parse_xml(R"(<?xml version="1.0" encoding="UTF-8"?>)"
                                    "\n" +
                                    why.substr(begin, why.find("</svg>") + 6 - begin));
  EXPECT_EQ(svg.fault, "");
  const bool has_boxes = why.contains("class=\"transaction\"");
  std::string operation;
  std::string last_class;
  for (const Element& element : svg.elements) {
    const std::string css_class = element.attribute("class");
    const std::string& text = element.text;
    if (element.name == "text") words += without_blanks(text);
    // The lines of an arrow's label are no operations, but may begin with their numbers.
    const bool is_box = last_class == "transaction";
    const bool is_bar = element.name == "text" && !has_boxes;
    if ((is_box || is_bar) && (text.starts_with("#") || text.starts_with("✖ #"))) {
      operation = "#" + std::to_string(std::stoull(text.substr(text.find('#') + 1)));
      operations.insert(std::stoull(operation.substr(1)));
    }
    if (last_class == "cited") marked.push_back(operation + " " + text);
    if (last_class.ends_with(" tip")) arrows.push_back(text);
    if (element.name != "title") last_class = css_class;
  }
}

}  // namespace plumbline::reports::testing
