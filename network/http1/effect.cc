#include "network/http1/effect.h"

namespace plumbline::http1 {
namespace {

constexpr BytesView kExecuted = "plum-executed";

}  // namespace

void mark_as_not_executed(Response& response) { response.headers.emplace_back(kExecuted, "no"); }

bool leaves_doubt(const Reply& reply) {
  switch (reply.status) {
    case 0: return reply.fate != Reply::Fate::kNotSent;
    case 503: return reply.header(kExecuted) != "no";
    case 501:                // an unknown request
    case 507: return false;  // a full disk
    default: return reply.status >= 500;
  }
}

}  // namespace plumbline::http1
