#include "scenarios/subjects/compose/secrets.h"

#include <cstdint>
#include <system_error>
#include <utility>

#include "sim/linux/inputs/harmless.h"
#include "sim/linux/inputs/variables.h"
#include "sim/linux/inputs/whole_file.h"

namespace plumbline::compose {
namespace {

// Empty for a folder, and for a file that is too large to be a password or a key. A key may be
// binary, so the file is not decoded.
std::string secret_in(const std::filesystem::path& path) {
  constexpr std::uintmax_t kSecretBytesMax = 1 << 20;
  if (std::error_code error; file_size(path, error) > kSecretBytesMax) return {};
  const std::string bytes = inputs::bytes_of_file(path);
  return bytes.starts_with("\xef\xbb\xbf") ? bytes.substr(3) : bytes;
}

// A file of JSON is resolved, so it does not show which values its author has written.
inputs::OwnFiles own_files_of(const std::filesystem::path& compose_file) {
  const std::string text = inputs::text_of_small_file(compose_file);
  return {
      .text = is_project(text) ? "" : text, .commands = text, .folder = compose_file.parent_path()};
}

}  // namespace

std::vector<std::string> secrets_beside(const std::filesystem::path& compose_file) {
  return inputs::secrets_among(
      inputs::parse_env_file(inputs::text_of_small_file(compose_file.parent_path() / ".env")),
      own_files_of(compose_file));
}

std::vector<std::string> secrets_of_services(const std::filesystem::path& compose_file,
                                             const std::vector<Entry>& entries) {
  inputs::OwnFiles own = own_files_of(compose_file);
  std::vector<std::string> variables;
  for (const Entry& entry : entries) {
    for (const std::string& one : entry.service.environment) {
      // The author may also have written a value that is more than a word.
      const std::string value = one.substr(one.find('=') + 1);
      if (inputs::words_in(value, "").size() < 2 || own.text.find(value) == std::string::npos)
        variables.push_back(one);
    }
  }
  for (const Entry& entry : entries)
    own.text += " " + entry.service.name + " " + entry.service.image;
  std::vector<std::string> secrets = inputs::secrets_among(std::move(variables), own);
  for (const Entry& entry : entries) {
    for (const std::string& one : entry.secret_files) {
      const std::string name = inputs::name_of_variable(one);
      secrets.push_back(name + "=" + secret_in(own.folder / one.substr(name.size() + 1)));
    }
  }
  return secrets;
}

}  // namespace plumbline::compose
