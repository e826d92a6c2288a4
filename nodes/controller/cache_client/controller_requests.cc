#include "nodes/controller/cache_client/controller_requests.h"

#include <algorithm>
#include <utility>

#include "network/http1/effect.h"
#include "network/http1/store_header.h"
#include "nodes/base/assert.h"
#include "nodes/base/retry.h"
#include "nodes/controller/cache_client/namespace_json.h"

namespace plumbline::client {
namespace {

constexpr std::size_t kIdleConnectionsMax = 16;
constexpr std::size_t kProblemBytesMax = 300;
// From the oldest open write of a session to the newest; a limit of the controller.
constexpr std::uint64_t kSessionWindow = 1'024;
constexpr Duration kFirstPause = milliseconds(20);
constexpr int kPauseDoublingsMax = 4;

constexpr int kCannotIncrement = 409;
constexpr int kSessionGone = 410;
constexpr int kConditionFailed = 412;
constexpr int kDiskFull = 507;

Retry::Verdict verdict_on(const http1::Reply& reply) {
  // The session stores these answers, so they hold for all attempts of a write.
  if (ending_of(reply) == Ending::kOk || reply.status == kConditionFailed ||
      reply.status == kCannotIncrement)
    return Retry::kAnswered;
  if (ending_of(reply) != Ending::kUnreachable) return Retry::kRefused;
  return http1::leaves_doubt(reply) ? Retry::kUnknown : Retry::kFailed;
}

}  // namespace

std::string ControllerAnswer::problem() const {
  if (!reply.problem.empty()) return reply.problem;
  if (reply.header("content-type").starts_with("text/html"))
    return "status " + std::to_string(reply.status) + " from a proxy or another server";
  return "status " + std::to_string(reply.status) + ": " +
         reply.body.substr(0, std::min(reply.body.find('\n'), kProblemBytesMax));
}

Ending ending_of(const http1::Reply& reply) {
  if (reply.status / 100 == 2) return Ending::kOk;
  if (reply.status == kConditionFailed) return Ending::kConflict;
  const bool may_pass = reply.status == 0 || (reply.status / 100 == 5 && reply.status != kDiskFull);
  return may_pass ? Ending::kUnreachable : Ending::kRefused;
}

Duration pause_after(int failures) {
  return kFirstPause * (std::int64_t{1} << std::min(failures, kPauseDoublingsMax));
}

void authorize(http1::Request& request, const ControllerOptions& options) {
  if (options.token.empty()) return;
  request.headers.emplace_back("authorization", "Bearer " + options.token);
}

ControllerRequests::ControllerRequests(World& world, ControllerOptions options)
    : world_(world), options_(std::move(options)) {
  PLUMB_ASSERT(!options_.members.empty());
}

void ControllerRequests::count_stream(const http1::Reply& reply) {
  failed_streams_ = ending_of(reply) == Ending::kUnreachable ? failed_streams_ + 1 : 0;
}

bool ControllerRequests::follow_store(std::size_t member, const http1::Reply& reply) {
  const http1::NamedStore named = http1::store_in(reply.headers);
  if (named.identity == 0 && ending_of(reply) == Ending::kUnreachable) pin_.note_silence(member);
  if (!pin_.receive(member, named.identity, named.is_on_purpose)) return false;
  if (named.identity != 0 && ending_of(reply) == Ending::kOk) pin_.note_service();
  return true;
}

http1::Reply ControllerRequests::attempt(Yield& yield, http1::Request request, Instant deadline) {
  const std::size_t asked = current_;
  std::unique_ptr<http1::Client> client;
  if (idle_.empty()) {
    client = std::make_unique<http1::Client>(world_, options_.members[asked]);
  } else {
    client = std::move(idle_.back());
    idle_.pop_back();
  }
  if (!http1::names_store(request.headers)) http1::name_store(request.headers, {store()});
  http1::Reply reply = client->call(yield, request, deadline);
  // The client's first requests name no store, so two stores may answer them.
  if (!follow_store(asked, reply) && ending_of(reply) != Ending::kUnreachable)
    reply = {.fate = reply.fate, .problem = "the server has another store; see `plumbctl status`"};
  if (ending_of(reply) != Ending::kUnreachable) failed_streams_ = 0;
  if (asked != current_) return reply;
  if (ending_of(reply) == Ending::kUnreachable) {
    idle_.clear();
  } else if (idle_.size() < kIdleConnectionsMax) {
    idle_.push_back(std::move(client));
  }
  return reply;
}

ControllerRequests::Attempts ControllerRequests::repeat(Yield& yield, http1::Request request,
                                                        Instant deadline, const GivesUp& gives_up) {
  authorize(request, options_);
  if (!request.body.empty()) request.headers.emplace_back("content-type", "application/json");
  const Retry retry{.server = current_,
                    .servers = options_.members.size(),
                    .may_repeat = true,
                    .deadline = deadline,
                    .patience = options_.attempt,
                    .patience_grows = true,
                    .pause = pause_after};
  http1::Reply last;
  const Retry::Verdict ended = retry.run(yield, world_, [&](Instant limit) -> Retry::Attempt {
    last = attempt(yield, request, limit);
    if (gives_up && ending_of(last) == Ending::kUnreachable && gives_up()) return {Retry::kRefused};
    return {verdict_on(last)};
  });
  const bool in_doubt = ended == Retry::kUnknown || verdict_on(last) == Retry::kUnknown;
  return {std::move(last), in_doubt};
}

ControllerAnswer ControllerRequests::read(Yield& yield, http1::Request request, Instant deadline,
                                          const GivesUp& gives_up) {
  Attempts attempts = repeat(yield, std::move(request), deadline, gives_up);
  return {ending_of(attempts.last), std::move(attempts.last)};
}

ControllerAnswer ControllerRequests::ensure_session(Yield& yield, Instant deadline) {
  const fiber::Lock lock(opening_session_, yield);
  if (session_ && session_->store == store() &&
      (session_->open.empty() || session_->next - *session_->open.begin() < kSessionWindow)) {
    return {Ending::kOk};
  }
  ControllerAnswer answer = read(yield, {.method = "POST", .path = "/v1/sessions"}, deadline);
  if (answer.ending != Ending::kOk) return answer;
  std::optional<std::string> id = session_from_json(answer.reply.body);
  if (!id) return {Ending::kUnreachable, {.problem = "the server is no controller; check the URL"}};
  session_ = std::make_shared<Session>(Session{.id = *std::move(id), .store = store()});
  return answer;
}

ControllerAnswer ControllerRequests::write(Yield& yield, const http1::Request& request,
                                           Instant deadline) {
  for (;;) {
    ControllerAnswer opened = ensure_session(yield, deadline);
    if (opened.ending != Ending::kOk) return opened;
    const std::shared_ptr<Session> session = session_;
    const std::uint64_t number = session->next++;
    session->open.insert(number);
    http1::Request numbered = request;
    numbered.headers.emplace_back("plum-session", session->id + "," + std::to_string(number) + "," +
                                                      std::to_string(*session->open.begin()));
    if (session->store != 0) http1::name_store(numbered.headers, {session->store});
    const auto has_left_store = [&] { return session->store != 0 && session->store != store(); };
    Attempts attempts = repeat(yield, std::move(numbered), deadline, has_left_store);
    session->open.erase(number);
    const bool is_gone = attempts.last.status == kSessionGone ||
                         (has_left_store() && ending_of(attempts.last) == Ending::kUnreachable);
    if (is_gone && session_ == session) session_ = nullptr;
    if (attempts.in_doubt) return {Ending::kUnknown, std::move(attempts.last)};
    if (!is_gone) return {ending_of(attempts.last), std::move(attempts.last)};
  }
}

}  // namespace plumbline::client
