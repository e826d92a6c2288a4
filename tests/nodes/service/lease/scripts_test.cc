// Each testdata/*.txt shows what a member does with its leases.
#include <gtest/gtest.h>

#include <sstream>
#include <string>

#include "nodes/service/lease/leases.h"
#include "tests/support/scripts.h"

namespace plumbline::lease {
namespace {

std::string text_of(Duration span) { return std::to_string(span.ns / seconds(1).ns) + " s"; }

std::string text_of(const Standing& standing) {
  switch (standing.kind) {
    case Standing::Kind::kAlive:
      return text_of(standing.left) + " of " + text_of(standing.ttl) + " left\n";
    case Standing::Kind::kAbsent: return "absent\n";
    case Standing::Kind::kEnding: return "ending\n";
    case Standing::Kind::kNotLeading: return "not leading\n";
  }
  return "?";
}

std::string text_of(const std::optional<Revocation>& revocation) {
  if (!revocation) return "nothing\n";
  std::string text = "revoke";
  for (const LeaseId lease : revocation->leases) text += " " + std::to_string(lease.value);
  return text + " in term " + std::to_string(revocation->term.value) + "\n";
}

// The commands, with times in seconds:
//   at 5               the time of all commands after this one
//   granted 1 10       lease 1 for 10 s
//   ended 1
//   lead 3             in term 3
//   follow
//   stopped 20         the store has refused keep-alives for 20 s in all
//   keep 1 3           after this member was confirmed as the leader of term 3
//   look 1 3           the same without an effect
//   expire             what to revoke now
//   revoked            the revocation has ended
//   next               when to call for it next
class Script {
 public:
  std::string run(const std::string& command) {
    std::istringstream words(command);
    std::string verb;
    std::int64_t a = 0;
    std::int64_t b = 0;
    words >> verb >> a >> b;
    const LeaseId lease(a);
    const Term term(static_cast<std::uint64_t>(b));
    if (verb == "expire") return text_of(leases_.revoke_expired(now_));
    if (verb == "keep") return text_of(leases_.keep_alive(now_, term, lease));
    if (verb == "look") return text_of(leases_.look_up(now_, term, lease));
    if (verb == "next") {
      const Instant at = leases_.next_deadline();
      return at == Instant::never() ? "never\n" : "at " + text_of(at - Instant()) + "\n";
    }
    if (verb == "at") {
      now_ = Instant() + seconds(a);
    } else if (verb == "granted") {
      leases_.granted(now_, lease, seconds(b));
    } else if (verb == "ended") {
      leases_.ended(lease);
    } else if (verb == "lead") {
      leases_.lead(now_, Term(static_cast<std::uint64_t>(a)));
    } else if (verb == "follow") {
      leases_.follow();
    } else if (verb == "stopped") {
      leases_.set_stopped(seconds(a));
    } else if (verb == "revoked") {
      leases_.revocation_ended(now_);
    } else {
      return "unknown command " + verb + "\n";
    }
    return "";
  }

 private:
  Leases leases_;
  Instant now_;
};

PLUMB_SCRIPT_SUITE(LeaseScript);

TEST_P(LeaseScript, AnswersAsWritten) { plumbline::testing::expect_script<Script>(GetParam()); }

}  // namespace
}  // namespace plumbline::lease
