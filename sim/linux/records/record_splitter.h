#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace plumbline::records {

// Cuts the bytes of one writer into records. A record is an object of JSON on one line, but its
// details may have any bytes, and its writer may leave out the newline.
//
// Invariants:
// - The start of a record of the convention ends all that came before it. So a broken record takes
//   no later one with it.
// - A record has at most kBytesMax bytes. A longer one loses a part of its middle.
class RecordSplitter {
 public:
  static constexpr std::size_t kBytesMax = 3 << 20;

  // `bytes` are all that the writer has written since the last call. Returns the records that they
  // complete, without their newlines.
  std::vector<std::string> add(std::string_view bytes);
  // The writer has gone. Returns the record that it has left unfinished, if any.
  std::vector<std::string> finish();

 private:
  void add_byte(char byte);
  void split_at_new_record();
  void end_record();
  bool is_open() const { return depth_ > 0; }

  std::vector<std::string> records_;
  std::string text_;  // begins with no blank
  long depth_ = 0;    // of braces; 0 unless the text begins with one
  bool is_quoted_ = false;
  bool is_escaped_ = false;
};

}  // namespace plumbline::records
