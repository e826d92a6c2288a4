#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace plumbline::inputs {

// Replaces the values that no file and no terminal may show by ${NAME}. It also finds a value that
// is escaped for JSON, HTML, C, a URL or the shell, encoded as hex or base64, or cut off. A value
// that is short or a plain word is replaced only as a whole word. Text without a value is returned
// unchanged. An object never changes, and copies share their data.
class Secrets {
 public:
  Secrets() = default;
  // Each is NAME=VALUE. A name may have several values.
  explicit Secrets(std::vector<std::string> variables);

  bool empty() const { return index_ == nullptr; }
  const std::vector<std::string>& variables() const;
  Secrets with(std::vector<std::string> more) const;

  // For text of a program.
  std::string mask(std::string_view text) const;
  // For a sentence of ours that quotes a program. A word is replaced only in quotes or in a path.
  std::string mask_quoted(std::string_view sentence) const;

 private:
  struct Index;
  std::shared_ptr<const Index> index_;
};

// A process runs one program at a time, and these are its secrets. Each start of a program sets
// them, so they do not depend on what the process has run before.
void use_secrets(Secrets secrets);
const Secrets& secrets_in_use();
inline std::string masked(std::string_view text) { return secrets_in_use().mask(text); }
inline std::string masked_quotes(std::string_view sentence) {
  return secrets_in_use().mask_quoted(sentence);
}

// A program may print a secret in several writes, so a stream is masked line by line. Returns the
// lines that `bytes` complete, and keeps the rest in `unfinished`, up to 4 MiB.
std::string take_whole_lines(std::string& unfinished, std::string_view bytes);

// Appends a stream to a log, which is masked at all times, also in its unfinished line.
class LogMask {
 public:
  // Returns the lines that `bytes` complete, unmasked. Between two calls, `log` may only lose its
  // beginning.
  std::string append(std::string_view bytes, std::string& log);

 private:
  std::string unfinished_;
  std::size_t shown_ = 0;  // the bytes at the end of the log that stand for unfinished_
};

}  // namespace plumbline::inputs
