#include "network/http1/effect.h"

#include <algorithm>

namespace plumbline::http1 {
namespace {

constexpr BytesView kExecuted = "plum-executed";

// Servers of 0.2.0 do not send the header. Their refusals of changes begin with these words.
constexpr BytesView kReleasedRefusals[] = {
    "this member reaches no leader; ",
    "the leader has changed; ",
    "the leader refuses this member; ",
    "no leader has answered in time\n",
    "too many requests; repeat this one later\n",
    "many keys are expiring; ",
    "the requests of all clients exceed ",
    "etcdserver: no leader\n",
    "etcdserver: leader changed\n",
    "etcdserver: too many requests\n",
    R"({"message":"too few of the key's nodes have answered; )",
    R"({"message":"this node does not know the ring yet")",
    R"({"message":"the discovery )",
};

bool is_marked(const Reply& reply) {
  return reply.header(kExecuted) == "no" ||
         std::ranges::any_of(kReleasedRefusals,
                             [&](BytesView words) { return reply.body.starts_with(words); });
}

}  // namespace

void mark_as_not_executed(Response& response) { response.headers.emplace_back(kExecuted, "no"); }

bool leaves_doubt(const Reply& reply) {
  switch (reply.status) {
    case 0: return reply.fate != Reply::Fate::kNotSent;
    case 503: return !is_marked(reply);
    case 501:                // an unknown request
    case 507: return false;  // a full disk
    default: return reply.status >= 500;
  }
}

}  // namespace plumbline::http1
