#include "real/sdk/settings.h"

#include <algorithm>
#include <cstdlib>
#include <stdexcept>
#include <string_view>

#include "nodes/base/lower_case.h"
#include "nodes/base/utf8.h"
#include "nodes/world/address.h"

namespace plumbline::sdk {
namespace {

constexpr const char* kDefaultUrl = "http://127.0.0.1:8080";
constexpr std::string_view kHttps = "https://";
constexpr std::chrono::hours kTimeoutMax{24};

std::string trimmed(std::string_view text) {
  constexpr std::string_view kSpace = " \t\r\n";
  text.remove_prefix(std::min(text.find_first_not_of(kSpace), text.size()));
  return std::string(text.substr(0, text.find_last_not_of(kSpace) + 1));
}

bool is_visible_ascii(std::string_view text) {
  return std::all_of(text.begin(), text.end(), [](char c) { return c > ' ' && c <= '~'; });
}

std::string choose(const std::string& given, const char* variable, const char* otherwise) {
  const char* const set = std::getenv(variable);
  const std::string text = trimmed(given.empty() && set != nullptr ? set : given);
  return text.empty() ? otherwise : text;
}

Address parse_url(const std::string& url, bool has_tls) {
  std::string rest = lower_case(url);
  if (rest.starts_with(kHttps) != has_tls) {
    throw std::invalid_argument("the controller's URLs (CONTROLLER_BASE) differ at \"" + url +
                                "\"; write https:// before all or before none");
  }
  const std::string_view scheme = has_tls ? kHttps : "http://";
  if (rest.starts_with(scheme)) rest.erase(0, scheme.size());
  if (rest.ends_with('/')) rest.pop_back();
  if (rest.ends_with(']') || rest.find(':') == std::string::npos) rest += has_tls ? ":443" : ":80";
  const Result<Address> address = parse_address(rest);
  if (address && is_visible_ascii(rest) && rest.find_first_of("/?#@") == std::string::npos) {
    return *address;
  }
  throw std::invalid_argument("the controller's URL (CONTROLLER_BASE) is \"" + url +
                              "\"; write it like " + kDefaultUrl + ", without a path");
}

std::vector<Address> parse_urls(std::string_view urls, bool has_tls) {
  std::vector<Address> members;
  while (!urls.empty()) {
    const std::string_view first = urls.substr(0, urls.find(','));
    members.push_back(parse_url(trimmed(first), has_tls));
    urls.remove_prefix(std::min(first.size() + 1, urls.size()));
  }
  return members;
}

std::optional<plum::kv::Tls> tls_for(const std::string& urls, const plum::kv::Tls& given) {
  if (lower_case(urls).starts_with(kHttps)) {
    return plum::kv::Tls{choose(given.caFile, "PLUM_KV_CACERT", ""),
                         choose(given.certFile, "PLUM_KV_CERT", ""),
                         choose(given.keyFile, "PLUM_KV_KEY", "")};
  }
  if (given.caFile.empty() && given.certFile.empty() && given.keyFile.empty()) return std::nullopt;
  throw std::invalid_argument("files for TLS are given, but the URL (CONTROLLER_BASE) is \"" +
                              urls + "\"; begin it with https://");
}

client::Sync parse_sync(const std::string& given) {
  const std::string mode = lower_case(given);
  if (mode == "sse") return client::Sync::kStream;
  if (mode == "polling") return client::Sync::kPolling;
  if (mode == "disabled") return client::Sync::kOnDemand;
  throw std::invalid_argument("the sync mode (PLUM_KV_SYNC_MODE) is \"" + given +
                              "\"; use sse, polling or disabled");
}

}  // namespace

Settings read_settings(const std::string& name, const plum::kv::Options& options,
                       const plum::kv::Tls& tls) {
  if (name.empty() || !is_utf8(name) || name.find('\0') != std::string::npos) {
    throw std::invalid_argument("a namespace needs a name in UTF-8, not empty and without NUL");
  }
  if (options.timeout.count() <= 0 || options.timeout > kTimeoutMax) {
    throw std::invalid_argument("the timeout is " + std::to_string(options.timeout.count()) +
                                " ms; use 1 ms to 24 hours");
  }
  Settings settings{.name = name, .timeout = milliseconds(options.timeout.count())};
  settings.sync = parse_sync(choose(options.syncMode, "PLUM_KV_SYNC_MODE", "sse"));
  client::ControllerOptions& controller = settings.controller;
  const std::string urls = choose(options.url, "CONTROLLER_BASE", kDefaultUrl);
  settings.tls = tls_for(urls, tls);
  controller.members = parse_urls(urls, settings.tls.has_value());
  // A long timeout is meant for a slow link, which needs long attempts too.
  controller.attempt = std::max(controller.attempt, settings.timeout / 3);
  controller.token = choose(options.token, "PLUM_KV_TOKEN", "");
  if (!is_visible_ascii(controller.token)) {
    throw std::invalid_argument("the token (PLUM_KV_TOKEN) may have only visible ASCII characters");
  }
  return settings;
}

}  // namespace plumbline::sdk
