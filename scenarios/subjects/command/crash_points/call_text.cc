#include "scenarios/subjects/command/crash_points/call_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <string_view>

#include "reports/text.h"
#include "sim/linux/inputs/secrets.h"

namespace plumbline::crash {
namespace {

using Kind = sim::FileCall::Kind;

constexpr const char* kHexDigits = "0123456789abcdefABCDEF";

// A number, a digest, or the random letters of mkstemp. `rest` follows the word in its path.
bool is_generated(std::string_view word, std::string_view rest) {
  constexpr std::size_t kDigestMin = 16;
  const auto has = [](std::string_view text, int (*is)(int)) {
    return std::ranges::any_of(text, [is](char c) { return is(c & 0xff) != 0; });
  };
  if (has(word, ::isdigit) || (has(word, ::islower) && has(word.substr(1), ::isupper))) return true;
  // Stores that name files by their digest put its first digits into the name of a folder.
  const bool is_hex = word.find_first_not_of(kHexDigits) == std::string_view::npos;
  const bool leads_to_digest =
      rest.starts_with('/') && rest.size() > kDigestMin &&
      rest.substr(1, kDigestMin).find_first_not_of(kHexDigits) == std::string_view::npos;
  return is_hex && (word.size() >= kDigestMin || (word.size() == 2 && leads_to_digest));
}

}  // namespace

std::string shown_path(const std::string& path, const std::string& folder) {
  for (const auto& [on_disk, shown] : {std::pair<std::string, const char*>("data", "$DATA"),
                                       {"tmp", "$TMPDIR"},
                                       {"changes" + folder, "."},
                                       {"changes", ""}}) {
    if ((path + "/").starts_with(on_disk + "/"))
      return shown + inputs::masked(path.substr(on_disk.size()));
  }
  return inputs::masked(path);
}

const char* name_of(Kind kind) {
  switch (kind) {
    case Kind::kCreate: return "creation";
    case Kind::kMakeFolder: return "mkdir";
    case Kind::kLink: return "link";
    case Kind::kRemove: return "removal";
    case Kind::kRename: return "rename";
    case Kind::kWrite: return "write";
    case Kind::kResize: return "truncation";
    case Kind::kAttributes: return "chmod";
    case Kind::kSync:
    case Kind::kSyncFolder:
    case Kind::kSyncAll: return "sync";
  }
  return "call";
}

std::string describe_call(const sim::FileCall& call, const std::string& folder) {
  const std::string path = shown_path(call.path, folder);
  switch (call.kind) {
    case Kind::kWrite:
      if (call.is_mapped) return "stores to a mapping of " + path;
      if (call.size == 0) return "a write to " + path;
      return fmt::format("a write of {} at {} to {}", reports::counted(call.size, "byte"),
                         reports::with_commas(call.offset), path);
    case Kind::kResize:
      return fmt::format("a change of the size of {} to {}", path, reports::with_commas(call.size));
    case Kind::kLink:
    case Kind::kRename:
      return fmt::format("a {} of {} to {}", name_of(call.kind), path, shown_path(call.to, folder));
    case Kind::kAttributes: return "a change of the mode, owner or space of " + path;
    case Kind::kMakeFolder: return "the creation of the folder " + path;
    case Kind::kSyncFolder: return "a sync of the folder " + path;
    case Kind::kSyncAll: return "a sync of all files";
    case Kind::kSync: return "a sync of " + path;
    default: return fmt::format("the {} of {}", name_of(call.kind), path);
  }
}

std::string pattern_of(const std::string& path, const std::string& folder) {
  const std::string shown = shown_path(path, folder);
  std::string_view rest = shown;
  if (rest.starts_with("$DATA/")) rest.remove_prefix(rest.find('/') + 1);
  std::string pattern;
  while (!rest.empty()) {
    const std::size_t size = std::max<std::size_t>(1, rest.find_first_of("/._- "));
    const std::string_view word = rest.substr(0, size);
    rest.remove_prefix(word.size());
    pattern += is_generated(word, rest) ? "*" : word;
  }
  return pattern;
}

std::string pattern_of(const sim::FileCall& call, const std::string& folder) {
  if (call.kind == Kind::kSyncAll) return "sync-of-all";
  return name_of(call.kind) + (call.to.empty() ? "-of-" + pattern_of(call.path, folder)
                                               : "-to-" + pattern_of(call.to, folder));
}

}  // namespace plumbline::crash
