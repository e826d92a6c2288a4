#include "nodes/ring/discovery/registration.h"

#include <algorithm>

#include "nodes/base/hash.h"
#include "nodes/base/hex.h"
#include "nodes/base/json/json.h"
#include "nodes/world/address.h"

namespace plumbline::discovery {

using nlohmann::json;

std::string Registration::id() const { return hex16(hash_bytes(hostname, hash_bytes(service))); }

Bytes encode(const Registration& registration) {
  json object;
  object["ID"] = registration.id();
  object["Hostname"] = registration.hostname;
  object["ServiceName"] = registration.service;
  object["HealthEndpoint"] = registration.health_url;
  object["UpdEndpoint"] = registration.update_url;
  object["Meta"] = registration.meta;
  object["State"] = registration.is_up ? "up" : "down";
  return dump_json(object);
}

Result<Registration> decode_registration(BytesView text) {
  const json object = parse_json_text(text);
  const auto field = [&](const char* name) {
    const auto found = object.find(name);
    return found != object.end() && found->is_string() ? found->get<std::string>() : "";
  };
  Registration result{field("Hostname"),
                      field("ServiceName"),
                      field("HealthEndpoint"),
                      field("UpdEndpoint"),
                      {},
                      field("State") != "down"};
  if (result.hostname.empty() || result.service.empty() || !parse_url(result.health_url) ||
      !parse_url(result.update_url)) {
    return Error{Errc::kInvalid,
                 "send a JSON object with Hostname, ServiceName, HealthEndpoint and"
                 " UpdEndpoint, the last two as http[s]://HOST[:PORT]/PATH"};
  }
  const auto meta = object.find("Meta");
  if (meta == object.end() || meta->is_null()) return result;
  const auto is_text = [](const json& value) { return value.is_string(); };
  if (!meta->is_object() || !std::all_of(meta->begin(), meta->end(), is_text)) {
    return Error{Errc::kInvalid, "Meta must be an object whose values are strings"};
  }
  meta->get_to(result.meta);
  return result;
}

std::optional<Url> parse_url(BytesView text) {
  const bool has_tls = text.starts_with("https://");
  const BytesView scheme = has_tls ? "https://" : "http://";
  const bool is_plain =
      std::all_of(text.begin(), text.end(), [](char c) { return c > ' ' && c <= '~'; });
  if (!is_plain || !text.starts_with(scheme)) return std::nullopt;
  text.remove_prefix(scheme.size());
  const std::string host(text.substr(0, text.find('/')));
  const bool has_port = host.find(':') != std::string::npos && !host.ends_with(']');
  const Result<Address> server = parse_address(has_port ? host : host + (has_tls ? ":443" : ":80"));
  if (!server) return std::nullopt;
  return Url{*server, text.size() == host.size() ? "/" : std::string(text.substr(host.size())),
             has_tls};
}

}  // namespace plumbline::discovery
