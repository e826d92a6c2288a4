#pragma once

#include <string>

#include "checker/check.h"
#include "checker/guarantees/guarantees.h"
#include "checker/linear/models.h"

namespace plumbline::checker {

// Gives the type another name for the linker than the Subject of explain/glossary.h has.
inline namespace judged {

// What a history is about and what it is held to.
struct Subject {
  enum class Family : std::uint8_t {
    kLinear,        // Objects whose operations take effect one at a time.
    kTransactions,  // Lists and registers that transactions read and write.
    kMvcc,          // A store with revisions, watches and leases.
    kNamespaces,    // A model of checker/namespaces.
    kGuarantee,     // One guarantee of guarantees.h.
  };

  Family family = Family::kLinear;
  std::string model;
  std::string level;
  const ModelInfo* linear = nullptr;         // Of kLinear.
  bool has_caches = false;                   // Of kLinear: some reads were answered by caches.
  const GuaranteeInfo* guarantee = nullptr;  // Of kGuarantee.
  const OwnModel* own = nullptr;             // Of kLinear, if the model is the user's.
};

}  // namespace judged

// The problem says in a sentence why there is nothing to judge by.
// REQUIRES: fault_of(history) finds nothing.
Result<Subject> subject_of(const History& history, const CheckOptions& options);

// Whether the guarantee depends on when operations were called.
bool needs_real_time(const Subject& subject);

// Whether the checks depend on when the faults ended, or on the drift of clocks.
bool needs_facts_of_run(const Subject& subject);

inline constexpr std::string_view kLinearizable = "linearizable";
inline constexpr std::string_view kSession = "session";

}  // namespace plumbline::checker
