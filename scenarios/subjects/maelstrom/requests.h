#pragma once

#include "checker/history/operation.h"
#include "scenarios/subjects/maelstrom/protocol.h"
#include "scenarios/subjects/maelstrom/workloads.h"

// Translates between the operations of a history and the bodies of Maelstrom's workloads.
namespace plumbline::programs {

// Without its msg_id. REQUIRES: a key of lin-kv is a number.
Json request_body(const WorkloadInfo& workload, const checker::Operation& call);

// Whether the body is an error, or has the type that answers the request.
// Errors: kInvalid, with what the body needs.
Status check_answer_type(const Json& request, const Json& body);

// Whether an answer has only the members that Maelstrom's schemas allow. Errors: as above.
Status check_members(const WorkloadInfo& workload, const checker::Operation& call,
                     const Json& body);

// The call with its outcome and results. Errors: as above.
Result<checker::Operation> read_answer(const WorkloadInfo& workload, checker::Operation call,
                                       const Json& body);

}  // namespace plumbline::programs
