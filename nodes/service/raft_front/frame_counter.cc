#include "nodes/service/raft_front/frame_counter.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

namespace plumbline::service {
namespace {

bool is_frame_error(int result) {
  switch (result) {
    case wire::ClientReply::NOT_COMMITTED:
    case wire::ClientReply::OVERLOADED:
    case wire::ClientReply::UNKNOWN:
    case wire::ClientReply::NO_SPACE: return true;
    default: return false;
  }
}

std::string name_of_result(int result) { return wire::ClientReply::Result_Name(result); }

constexpr Protocol kFrames{"frames", name_of_result, is_frame_error};

std::string_view method_of(const wire::ClientRequest& request) {
  if (request.has_get()) return "get";
  if (request.has_status()) return "status";
  if (request.has_change()) return "change_members";
  if (request.has_transfer()) return "transfer_leadership";
  switch (request.command().kind()) {
    case wire::Command::OPEN_SESSION: return "open_session";
    case wire::Command::PUT: return "put";
    case wire::Command::DELETE: return "delete";
    case wire::Command::COMPARE_AND_SWAP: return "compare_and_swap";
    case wire::Command::APPEND: return "append";
    default: return "unknown";
  }
}

class FrameCounter final : public replica::RequestObserver {
 public:
  FrameCounter(const Clock& clock, Traffic& traffic) : clock_(clock), traffic_(traffic) {}

  void begin(const wire::ClientRequest& request) override {
    open_.push_back({request.id(), &traffic_.begin(kFrames, method_of(request)), clock_.now()});
  }

  void end(const wire::ClientReply& reply) override {
    const auto request = std::ranges::find(open_, reply.id(), &Open::id);
    if (request == open_.end()) return;
    request->counted->end(reply.result(), clock_.now() - request->began);
    open_.erase(request);
  }

 private:
  struct Open {
    std::uint64_t id;
    Requests* counted;
    Instant began;
  };

  const Clock& clock_;
  Traffic& traffic_;
  std::vector<Open> open_;  // at most Connection::kOwedMax
};

}  // namespace

std::shared_ptr<replica::RequestObserver> make_frame_counter(const Clock& clock, Traffic& traffic) {
  return std::make_shared<FrameCounter>(clock, traffic);
}

}  // namespace plumbline::service
