#pragma once

#include <string>
#include <vector>

#include "reports/json_fields.h"
#include "scenarios/campaign/seed_job.h"
#include "scenarios/cli/commands.h"

namespace plumbline::cli {

struct Regressions {
  std::vector<scenarios::SeedJob> jobs;
  std::vector<std::string> notes;  // for the reports
};

// Each run file of the folder, and then its companions (explore/neighbours.h), which count as the
// scenario "regression-NAME-whole". Errors as of load_run_argument().
Result<Regressions> load_whole_regressions(const Program& program, const std::string& folder,
                                           const std::string& out);

// Whether this project's regressions still fail when a plant undoes their fix.
struct Teeth {
  struct Row {
    std::string regression;
    std::string plant;
    std::string failure = {};  // of the file or a companion; empty if all have passed
  };
  std::vector<Row> rows;

  bool are_all_sharp() const;
  std::string table() const;
  reports::Json json() const;
};

// Of the regressions that name one of the plants, or of all. Errors: kInvalid if one names none.
Result<Teeth> test_teeth(const Program& program, const std::vector<std::string>& plants,
                         unsigned jobs);

}  // namespace plumbline::cli
