#include "reports/campaign/acceptances.h"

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

bool is_finer(const TrackedFailure& failure, const std::string& coarser) {
  return failure.former_identities.contains(coarser) || refines(failure.identity, coarser);
}

// Without a memory, a line may be about a rare failure. It is in doubt only if the job fails.
void note_unmatched(const std::vector<Acceptance>& acceptances, SuiteSummary& summary) {
  const bool has_open =
      std::ranges::count(summary.tracked, "", &TrackedFailure::accepted_until) > 0;
  if (!has_open && !summary.has_memory) return;
  for (const Acceptance& line : acceptances) {
    const auto is_about = [&](const TrackedFailure& failure) {
      return failure.identity == line.identity || is_finer(failure, line.identity);
    };
    if (std::ranges::any_of(summary.tracked, is_about)) continue;
    summary.notes.push_back(shortened(line.identity, 200) +
                            " is accepted, but matches no failure; copy an identity exactly, "
                            "without quotes, commas or wildcards");
  }
}

// A line from an earlier release may have a coarser identity, which several failures share. It
// counts for one of them: for the heir of its entry in a ledger, or else if only one has occurred.
// Returns the identity that the line counts for.
std::string resolve_line(const std::string& given, SuiteSummary& summary) {
  std::vector<TrackedFailure*> heirs;
  std::vector<TrackedFailure*> renamed;
  std::string finer;
  for (TrackedFailure& failure : summary.tracked) {
    if (failure.identity == given) return given;
    if (failure.inherited == given) heirs.push_back(&failure);
    if (failure.former_identities.contains(given)) renamed.push_back(&failure);
    if (is_finer(failure, given)) finer += " " + failure.identity;
  }
  if (heirs.empty() && renamed.size() == 1 && renamed.front()->inherited.empty()) heirs = renamed;
  if (!heirs.empty()) {
    heirs.front()->inherited = given;
    summary.notes.push_back(given + " is accepted, and now counts only for " +
                            heirs.front()->identity + "; write that identity in its place");
    return heirs.front()->identity;
  }
  if (!finer.empty()) {
    summary.notes.push_back(given + " is accepted, but does not tell failures apart; write the " +
                            "ones that you mean in its place:" + finer);
  }
  return given;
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
  std::vector<Acceptance> acceptances = given;
  for (Acceptance& line : acceptances) {
    line.identity = resolve_line(line.identity, summary);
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
