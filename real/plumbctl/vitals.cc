#include "real/plumbctl/vitals.h"

#include "nodes/base/json/json.h"
#include "nodes/base/typed_text.h"
#include "nodes/world/address.h"
#include "real/plumbctl/old_nodes.h"
#include "real/plumbctl/text.h"
#include "real/tls/expiry.h"

namespace plumbline::ctl {
namespace {

constexpr Duration kVitalsPatience = seconds(1);
constexpr Duration kProbePatience = seconds(10);
constexpr std::uint64_t kLowDiskPercent = 5;

std::uint64_t number_in(const nlohmann::json& node, const char* name) {
  return node.at(name).get<std::uint64_t>();
}

std::optional<std::uint64_t> certificate_seconds_in(const nlohmann::json& node) {
  if (!node.contains("certificateSeconds")) return std::nullopt;
  const std::uint64_t reported = number_in(node, "certificateSeconds");
  return reported - std::min(reported, number_in(node, "ageMs") / 1000);
}

// A line for each node whose certificate expires soon, or otherwise one for all.
std::string describe_certificates(const std::map<std::uint32_t, nlohmann::json>& nodes) {
  std::string text;
  std::optional<std::uint64_t> least;
  for (const auto& [node, own] : nodes) {
    const std::optional<std::uint64_t> left = certificate_seconds_in(own);
    if (!left) continue;
    least = std::min(*left, least.value_or(*left));
    if (*left >= tls::kExpiryIsNearSeconds) continue;
    text += "a certificate of node " + std::to_string(node) + " " + tls::describe_expiry(*left) +
            "; renew the file that its log names\n";
  }
  if (!least || !text.empty()) return text;
  return "the next certificate " + tls::describe_expiry(*least) + "\n";
}

}  // namespace

Vitals::Vitals(Session& session, const std::vector<Address>& servers) {
  const http1::Request request{.method = "POST", .path = "/plumbctl/v1/nodes", .body = "{}"};
  for (const http1::Reply& reply : session.call_each(servers, request, kVitalsPatience)) {
    nlohmann::json answer = parse_json_text(reply.body);
    if (reply.status != 200 || !answer.is_object()) continue;
    for (const nlohmann::json& node : answer["nodes"]) {
      nlohmann::json& known = nodes_[node.at("node").get<std::uint32_t>()];
      if (known.is_null() || number_in(node, "ageMs") < number_in(known, "ageMs")) known = node;
    }
  }
}

void Vitals::show(std::uint32_t node, std::vector<std::string>& row,
                  nlohmann::ordered_json& json) const {
  const auto found = nodes_.find(node);
  if (found == nodes_.end()) return row.resize(row.size() + kColumns.size(), "-");
  const nlohmann::json& own = found->second;
  const std::string version = own.value("version", "");
  row.insert(row.end(), {as_column(version), size_text(number_in(own, "freeBytes")),
                         size_text(number_in(own, "memoryBytes"))});
  json["release"] = version;
  json["uptime_seconds"] = number_in(own, "uptimeMs") / 1000;
  json["disk_bytes"] = number_in(own, "diskBytes");
  json["free_disk_bytes"] = number_in(own, "freeBytes");
  json["memory_bytes"] = number_in(own, "memoryBytes");
  if (const auto left = certificate_seconds_in(own)) json["certificate_expiry_seconds"] = *left;
}

std::string Vitals::remarks() const {
  constexpr std::uint64_t kPlentyBytes = std::uint64_t{1} << 30;
  std::string text;
  for (const auto& [node, own] : nodes_) {
    if (const auto problem = check_release(own.value("version", "")))
      text += "node " + std::to_string(node) + " " + *problem + "\n";
    const std::uint64_t left = number_in(own, "freeBytes");
    if (left >= std::min(kPlentyBytes, number_in(own, "diskBytes") / 100 * kLowDiskPercent))
      continue;
    text += "node " + std::to_string(node) + " has only " + size_text(left) +
            " left on its disk; delete keys, or give it more space\n";
  }
  return text + describe_certificates(nodes_);
}

std::string Vitals::advice_for_full(std::uint32_t node, std::string_view store) const {
  const std::string begin = "node " + std::to_string(node) + " has a full disk";
  if (const auto own = nodes_.find(node);
      own != nodes_.end() && own->second.value("lacksInodes", false)) {
    return begin + ": its volume has no free inodes; remove files outside of the data directory, " +
           "or give it a volume with more inodes\n";
  }
  if (store != "mvcc")
    return begin + "; delete keys, and repeat a delete that it refuses, or give it a larger one\n";
  return begin + "; delete keys, run `etcdctl compact REVISION` with the latest revision and " +
         "`etcdctl defrag --cluster`, and repeat these steps, or give it a larger one\n";
}

std::map<std::uint32_t, Address> Vitals::addresses() const {
  std::map<std::uint32_t, Address> all;
  for (const auto& [node, own] : nodes_) {
    if (const auto address = parse_address(own.value("address", ""))) all[node] = *address;
  }
  return all;
}

std::string reason_in(const std::string& checks) {
  constexpr std::string_view kFailed = " failed: ";
  const std::size_t found = checks.find(kFailed);
  const std::size_t begin = found == checks.npos ? 0 : found + kFailed.size();
  return printable(trimmed(checks.substr(begin, checks.find('\n', begin) - begin)));
}

std::optional<std::string> ask_readiness(Session& session, const std::vector<Address>& servers,
                                         const std::string& query) {
  std::optional<std::string> reason;
  const Instant end =
      std::min(session.next_deadline(), session.world().clock.now() + kProbePatience);
  for (const http1::Reply& reply :
       session.call_each(servers, {"GET", "/readyz", query}, kProbePatience)) {
    if (reply.status == 200) return std::nullopt;
    if (reply.status == 503) reason = reason_in(reply.body);
  }
  // An embedded node may serve no HTTP, and then closes the connection at once.
  if (!reason && session.world().clock.now() >= end)
    return "its probe of readiness has not ended in time";
  return reason;
}

Report unless_down(Report report, const std::optional<std::string>& reason) {
  if (!reason) return report;
  report.outcome = Outcome::kUnreachable;
  report.details = std::exchange(report.text, "the store cannot serve: " + *reason);
  return report;
}

std::optional<std::string> show_diagnosis(const diagnosis::Diagnosis& found, Report& report) {
  report.fields["findings"] = nlohmann::ordered_json::array();
  for (const diagnosis::Finding& one : found.findings) {
    report.text += printable(sentence_of(one)) + "\n";
    nlohmann::ordered_json fields{{"problem", one.problem}, {"advice", sentence_of(one.advice)}};
    if (one.if_gone) fields["if_gone"] = sentence_of(*one.if_gone);
    report.fields["findings"].push_back(std::move(fields));
  }
  for (const std::string& one : found.remarks) report.text += one + "\n";
  if (!found.remarks.empty()) report.fields["remarks"] = found.remarks;
  if (!found.is_one) return "its servers have different stores";
  if (!found.has_member) return "none of these servers is a member; name another one";
  if (found.awaits_members) return "it is new, and waits for a majority of its nodes";
  return std::nullopt;
}

}  // namespace plumbline::ctl
