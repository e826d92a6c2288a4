#include "scenarios/stores/raft/unauthorised_loop.h"

#include <algorithm>
#include <utility>

#include "nodes/client/channel.h"
#include "scenarios/cluster/cluster.h"

namespace plumbline::scenarios {
namespace {

constexpr std::uint64_t kOperationsPerToken = 25;
constexpr int kLastRenewalsMax = 10;
// No run has this replica, so a request that is obeyed changes no member.
constexpr std::uint32_t kNoSuchReplica = 999'999;

}  // namespace

UnauthorisedLoop::UnauthorisedLoop(ClientContext context) : ChoosingLoop(context) {
  context.recorder.history().meta.semantics = "guarded-key-value";
}

const Server& UnauthorisedLoop::server() const {
  return context_.servers[context_.slot.id % context_.servers.size()];
}

void UnauthorisedLoop::operate(Yield& yield, std::uint64_t n) {
  if (refused_.empty() || n % kOperationsPerToken == 0) renew_tokens(yield, n);
  if (refused_.empty()) return;
  call(yield, methods_[draw("rights.method", methods_.size())],
       refused_[draw("rights.token", refused_.size())]);
}

void UnauthorisedLoop::end(Yield& yield) {
  for (int i = 0; i < kLastRenewalsMax; ++i) {
    if (renew_tokens(yield, context_.slot.next_operation++)) break;
    context_.world.tasks.sleep_until(yield, attempt_deadline());
  }
  for (const Method& method : methods_) {
    for (const Token& token : refused_) call(yield, method, token);
  }
}

bool UnauthorisedLoop::renew_tokens(Yield& yield, std::uint64_t n) {
  std::vector<Token> tokens = grant_and_revoke(yield, "u" + std::to_string(unique_value(n)));
  if (tokens.empty()) return false;
  refused_ = std::move(tokens);
  return true;
}

void UnauthorisedLoop::call(Yield& yield, const Method& method, const Token& token) {
  record_use(token.name, method.name, [&] { return method.is_obeyed(yield, token.secret); });
}

bool UnauthorisedLoop::record_grant(const std::string& token, const std::function<bool()>& call) {
  const checker::Value rights(checker::Value::List(1, checker::Value("write")));
  const std::size_t index = context_.recorder.invoked(context_.slot.id, checker::Function::kAdd,
                                                      token, std::vector(1, rights));
  const bool done = call();
  context_.recorder.answered(index, done ? checker::Outcome::kOk : checker::Outcome::kUnknown);
  return done;
}

bool UnauthorisedLoop::record_revocation(const std::string& token,
                                         const std::function<bool()>& call) {
  const std::size_t index = context_.recorder.invoked(context_.slot.id, checker::Function::kRemove,
                                                      token, {checker::Value(token)});
  const bool done = call();
  context_.recorder.answered(index, done ? checker::Outcome::kOk : checker::Outcome::kUnknown);
  return done;
}

bool UnauthorisedLoop::record_use(const std::string& token, const std::string& method,
                                  const std::function<bool()>& call) {
  const std::size_t index = context_.recorder.invoked(context_.slot.id, checker::Function::kWrite,
                                                      token, {checker::Value(method)});
  const bool is_obeyed = call();
  checker::Operation answer;
  answer.outcome = is_obeyed ? checker::Outcome::kOk : checker::Outcome::kFail;
  answer.set_server(name_of(server().node));
  context_.recorder.answered(index, std::move(answer));
  return is_obeyed;
}

wire::ClientReply UnauthorisedLoop::send_frame(Yield& yield, wire::ClientRequest request) {
  request.set_version(1);
  request.set_id(1);
  request.set_group(1);
  return client::Channel(context_.world, server()).call(yield, request, attempt_deadline()).reply;
}

bool UnauthorisedLoop::has_second_protocol(Yield& yield) {
  wire::ClientRequest request;
  request.mutable_status();
  return send_frame(yield, request).status().protocol() >= 2;
}

void UnauthorisedLoop::add_frames(const std::vector<std::string>& refusals) {
  const auto add = [&](const char* name, const wire::ClientRequest& request) {
    methods_.push_back({name, [this, request, refusals](Yield& yield, const std::string& secret) {
                          wire::ClientRequest own = request;
                          own.set_token(secret);
                          const wire::ClientReply reply = send_frame(yield, std::move(own));
                          if (reply.result() != wire::ClientReply::INVALID)
                            return reply.result() == wire::ClientReply::OK;
                          return std::ranges::none_of(refusals, [&](const std::string& word) {
                            return reply.detail().find(word) != std::string::npos;
                          });
                        }});
  };
  wire::ClientRequest request;
  request.mutable_get()->set_key("k");
  add("get", request);
  request.mutable_get()->set_serializable(true);
  add("get --stale", request);
  request.mutable_command()->set_kind(wire::Command::PUT);
  request.mutable_command()->set_key("k");
  add("put", request);
  request.mutable_transfer()->set_to(kNoSuchReplica);
  add("transfer", request);
  wire::MemberChange& change = *request.mutable_change()->add_changes();
  change.set_kind(wire::MemberChange::REMOVE);
  change.set_replica(kNoSuchReplica);
  add("members remove", request);
}

}  // namespace plumbline::scenarios
