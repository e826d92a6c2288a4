#include "checker/verdict/wrap.h"

#include <algorithm>

#include "checker/history/utf8.h"

namespace plumbline::checker {

std::string wrapped(std::string_view text, std::size_t indent, std::size_t hang) {
  const std::size_t own = std::min(text.find_first_not_of(' '), text.size());
  std::string line(indent + own, ' ');
  std::size_t used = line.size();
  std::string out;
  for (std::size_t at = own; at < text.size();) {
    const std::size_t end = std::min(text.find(' ', at), text.size());
    const std::string_view word = text.substr(at, end - at);
    const bool first = line.find_first_not_of(' ') == std::string::npos;
    if (!first && used + 1 + count_characters(word) > kTextColumns) {
      out += line + "\n";
      line = std::string(indent + own + hang, ' ');
      used = line.size();
    } else if (!first) {
      line += ' ';
      ++used;
    }
    line += word;
    used += count_characters(word);
    at = end + 1;
  }
  return out + line + "\n";
}

}  // namespace plumbline::checker
