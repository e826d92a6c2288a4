#include "sim/linux/records/record_splitter.h"

#include <utility>

namespace plumbline::records {
namespace {

// A file that a program has mapped has zeros between its records.
constexpr std::string_view kBlanksOfRecords(" \t\r\n\0", 5);

std::string_view without_last_blanks(std::string_view text) {
  return text.substr(0, text.find_last_not_of(kBlanksOfRecords) + 1);
}

}  // namespace

std::vector<std::string> RecordSplitter::add(std::string_view bytes) {
  for (const char byte : bytes) add_byte(byte);
  // Details with a stray quote or brace keep a record open, although its line is complete.
  if (!is_open() || text_.ends_with("}}\n")) end_record();
  return std::exchange(records_, {});
}

std::vector<std::string> RecordSplitter::finish() {
  end_record();
  return std::exchange(records_, {});
}

void RecordSplitter::add_byte(char byte) {
  if (text_.empty() && kBlanksOfRecords.find(byte) != std::string_view::npos) return;
  if (byte == '\n' && !is_open()) return end_record();
  // The members that decide stand before or after the details. No JSON has the byte in the gap.
  if (text_.size() == kBytesMax) text_.replace(kBytesMax / 3, kBytesMax / 3, "\1");
  text_ += byte;
  if (byte == '_') split_at_new_record();
  if (!text_.starts_with('{') || std::exchange(is_escaped_, false)) return;
  is_escaped_ = is_quoted_ && byte == '\\';
  if (byte == '"') is_quoted_ = !is_quoted_;
  if (!is_quoted_) depth_ += static_cast<int>(byte == '{') - static_cast<int>(byte == '}');
}

// In a string of JSON, the quote before such a name would have a backslash.
void RecordSplitter::split_at_new_record() {
  for (const std::string_view name : {"\"antithesis_", "\"plumbline_"}) {
    if (!text_.ends_with(name)) continue;
    std::string_view before =
        without_last_blanks(std::string_view(text_).substr(0, text_.size() - name.size()));
    if (before.size() < 2 || !before.ends_with('{')) return;
    before.remove_suffix(1);
    const std::size_t last = before.find_last_not_of(" \t");  // a record begins its line
    const bool is_value =
        is_open() && is_quoted_ && std::string_view(":[,").find(before[last]) != std::string::npos;
    if (is_value) return;
    std::string next = text_.substr(before.size());
    text_.resize(before.size());
    end_record();
    text_ = std::move(next);
    depth_ = 1;
    is_quoted_ = true;
    return;
  }
}

void RecordSplitter::end_record() {
  if (!text_.empty()) records_.emplace_back(without_last_blanks(text_));
  text_.clear();
  depth_ = 0;
  is_quoted_ = is_escaped_ = false;
}

}  // namespace plumbline::records
