#pragma once

#include <array>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "real/plumbctl/report.h"
#include "real/plumbctl/session.h"

// What `plumbctl status` shows in the same way for all stores.
namespace plumbline::ctl {

// Version, free disk and memory of the nodes, as far as the servers know them.
class Vitals {
 public:
  static constexpr std::array kColumns = {"version", "free", "memory"};

  Vitals(Session& session, const std::vector<Address>& servers);

  // Appends the cells of kColumns to the row, and the same figures to the JSON.
  void show(std::uint32_t node, std::vector<std::string>& row, nlohmann::ordered_json& json) const;
  // Lines on releases that are too old, disks that are nearly full, and the expiry of certificates.
  std::string remarks() const;
  // A line for a node that refuses writes. `store` is the kind of store.
  std::string advice_for_full(std::uint32_t node, std::string_view store) const;
  // Where the nodes serve clients, if they have reported it.
  std::map<std::uint32_t, Address> addresses() const;

 private:
  std::map<std::uint32_t, nlohmann::json> nodes_;
};

// Of the answer of a health check: the first line of the form "[-]NAME failed: REASON".
std::string reason_in(const std::string& checks);
// Why the servers are not ready. Nothing if one of them is, or if none has a probe.
std::optional<std::string> ask_readiness(Session& session, const std::vector<Address>& servers,
                                         const std::string& query = {});

// Gives the report the outcome of a store that cannot serve, if there is a reason. Its text stays
// on standard output.
Report unless_down(Report report, const std::optional<std::string>& reason);

// Adds a line and an object for each finding. Returns why the store is not in order, if it is not.
std::optional<std::string> show_diagnosis(const diagnosis::Diagnosis& found, Report& report);

}  // namespace plumbline::ctl
