#include "reports/run/death.h"

#include "reports/json_fields.h"
#include "reports/page.h"
#include "reports/text.h"

namespace plumbline::reports {
namespace {

std::string stack_lines(const Death& death, const char* indent) {
  std::string text;
  for (const std::string& frame : death.stack) text += indent + frame + "\n";
  return text;
}

}  // namespace

Json death_json(const Death& death) {
  return {{"node", death.node},
          {"message", death.message},
          {"advice", death.advice},
          {"stack", death.stack}};
}

std::optional<Death> death_in(const Json& verdict) {
  const Json& json = member(verdict, "death");
  if (!json.is_object()) return std::nullopt;
  return Death{text_in(json, "node"), text_in(json, "message"), text_in(json, "advice"),
               texts_in(member(json, "stack"))};
}

std::string death_text(const Death& death, const std::string& sentence) {
  std::string text;
  if (sentence.find(death.message) == std::string::npos) text += death.message + "\n";
  if (!death.stack.empty()) text += "the stack, innermost call first:\n" + stack_lines(death, "  ");
  return death.advice.empty() ? text : text + death.advice + "\n";
}

std::string death_html(const Death& death, bool has_stacks) {
  std::string html = "<p>The run ended " +
                     (death.node.empty() ? "outside the code of any node"
                                         : "in the code of <b>" + markup(death.node) + "</b>") +
                     ". Its history was not checked.</p>\n" + preformatted_box(death.message);
  if (!death.advice.empty()) html += "<p>" + markup(death.advice) + "</p>\n";
  if (death.stack.empty()) return has_stacks ? html : html + "<p>The process left no stack.</p>\n";
  return html + "<h3>The stack, innermost call first</h3>\n" +
         preformatted_box(stack_lines(death, ""));
}

}  // namespace plumbline::reports
