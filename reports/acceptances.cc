#include "reports/acceptances.h"

#include <algorithm>
#include <chrono>
#include <sstream>

#include "reports/text.h"

namespace plumbline::reports {
namespace {

bool is_date(const std::string& text) {
  constexpr std::string_view kForm = "0000-00-00";
  const auto fits = [](char c, char form) { return form == '-' ? c == '-' : c >= '0' && c <= '9'; };
  if (!std::ranges::equal(text, kForm, fits)) return false;
  return (std::chrono::year(std::stoi(text)) / std::stoi(text.substr(5)) /
          std::stoi(text.substr(8)))
      .ok();
}

// Empty if there is none.
std::string mistake_in(const Acceptance& line) {
  if (line.identity.find('/') == std::string::npos)
    return "\"" + shortened(line.identity, 80) + "\" is no identity; copy one from a report";
  if (line.until.empty())
    return "the last day is missing; write it after the identity, as 2027-01-31";
  if (!is_date(line.until))
    return "\"" + shortened(line.until, 80) + "\" is no date; write the last day as 2027-01-31";
  return {};
}

// Without a memory, a line may be about a rare failure. It is in doubt only if the job fails.
void note_unmatched(const std::vector<Acceptance>& acceptances, SuiteSummary& summary) {
  const bool has_open =
      std::ranges::count(summary.tracked, "", &TrackedFailure::accepted_until) > 0;
  if (!has_open && !summary.has_memory) return;
  for (const Acceptance& line : acceptances) {
    if (std::ranges::count(summary.tracked, line.identity, &TrackedFailure::identity) > 0) continue;
    summary.notes.push_back(shortened(line.identity, 200) +
                            " is accepted, but matches no failure; copy an identity exactly, "
                            "without quotes, commas or wildcards");
  }
}

// A line from a version up to 0.5.0 stands for the failures that had its identity then.
std::vector<Acceptance> with_present_identities(const std::vector<Acceptance>& given,
                                                const SuiteSummary& summary) {
  std::vector<Acceptance> lines;
  for (const Acceptance& line : given) {
    const std::size_t before = lines.size();
    for (const TrackedFailure& failure : summary.tracked) {
      if (failure.identity == line.identity || failure.former_identities.contains(line.identity))
        lines.emplace_back(line).identity = failure.identity;
    }
    if (lines.size() == before) lines.push_back(line);
  }
  return lines;
}

}  // namespace

checker::Result<std::vector<Acceptance>> parse_acceptances(std::string_view text,
                                                           const std::string& file_name) {
  const auto refuse = [&](std::size_t line, std::string reason) {
    return checker::Problem{checker::Problem::Kind::kMalformed, file_name, line, std::move(reason)};
  };
  std::vector<Acceptance> acceptances;
  std::size_t number = 0;
  for (const std::string_view line : lines_of(text)) {
    ++number;
    Acceptance one;
    std::istringstream(std::string(line)) >> one.identity >> one.until;
    if (one.identity.empty() || one.identity.front() == '#') continue;
    if (std::string mistake = mistake_in(one); !mistake.empty()) return refuse(number, mistake);
    acceptances.push_back(std::move(one));
  }
  return acceptances;
}

void accept_failures(const std::vector<Acceptance>& given, const std::string& today,
                     SuiteSummary& summary) {
  const std::vector<Acceptance> acceptances = with_present_identities(given, summary);
  for (const Acceptance& line : acceptances) {
    std::string& until = summary.acceptances[line.identity];
    until = std::max(until, line.until);
  }
  for (TrackedFailure& failure : summary.tracked) {
    if (!summary.acceptances.contains(failure.identity)) continue;
    const std::string& until = summary.acceptances.at(failure.identity);
    failure.observe_acceptance(until);
    const bool is_older = std::ranges::any_of(acceptances, [&](const Acceptance& line) {
      return line.identity == failure.identity && line.until == until && line.is_older_than_ledger;
    });
    const char* const renew = "; change its last day to accept it in later campaigns";
    if (failure.standing >= Standing::kFixed) {
      summary.notes.push_back(failure.identity + " is fixed; remove it from the accepted failures");
    } else if (failure.campaigns_back > 0 && until == failure.accepted_before_return) {
      summary.notes.push_back(failure.identity + " is accepted, but its return is news" + renew);
    } else if (is_older) {
      summary.notes.push_back(failure.identity +
                              " was accepted before the ledger began, and may be back" + renew);
    } else if (until >= today) {
      failure.accepted_until = until;
    } else {
      summary.notes.push_back(failure.identity + " was accepted only until " + until);
    }
  }
  note_unmatched(acceptances, summary);
}

}  // namespace plumbline::reports
