#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "nodes/base/result.h"
#include "reports/campaign/suite.h"

// The campaigns of a project and their failures, in SQLite. reports/FORMAT.md has the tables.
namespace plumbline::cli {

// What a ledger knows for one campaign. All statuses are derived from the observations.
struct LedgerMemory {
  // As they stood before that campaign, with the retests of an earlier report of it.
  std::vector<reports::TrackedFailure> failures;
  std::uint64_t campaigns = 0;
  std::uint64_t later_campaigns = 0;
  reports::Json first_acceptances = {};  // of the campaign that began the ledger
};

// A missing file is created. Errors, with a line for the user: kCorrupt if the file is no intact
// database, and otherwise kInvalid.
Result<LedgerMemory> recall_ledger(const std::string& path, const std::string& key,
                                   const std::string& time);

// Adds the campaign with all of SuiteSummary::tracked, or nothing. It updates one with the same
// key, so a campaign that is continued counts once. Errors as above.
Status write_ledger(const std::string& path, const std::string& key,
                    const reports::SuiteSummary& summary);

// Errors as above.
Status copy_ledger(const std::string& path, const std::string& copy);

// Whether the file has the header of a ledger, even if the rest is damaged.
bool has_ledger_header(const std::string& path);

}  // namespace plumbline::cli
