#include "real/ctl/remote.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <utility>

#include "nodes/base/base64.h"
#include "nodes/base/parse_number.h"
#include "nodes/base/utf8.h"
#include "real/ctl/text.h"

namespace plumbline::ctl {
namespace {

constexpr Duration kMemberPatience = milliseconds(200);
constexpr Duration kPauseBetweenMembers = milliseconds(50);
constexpr http1::SizeLimits kAnswerSize{.body_bytes = 16 << 20};

[[noreturn]] void refuse_kind(const std::string& store) {
  throw Failure{
      Outcome::kRefused,
      "only stores of the kinds controller and mvcc can do this; this one is of the kind " +
          (store.empty() ? "map" : store)};
}

Failure failure_of(const http1::Reply& reply, bool changes) {
  std::string why = printable(reply.body.substr(0, reply.body.find_last_not_of('\n') + 1));
  if (why.empty()) why = "the server has answered with HTTP status " + std::to_string(reply.status);
  // 502 is from a proxy.
  if (changes &&
      (reply.fate == http1::Reply::Fate::kSilent || reply.status == 502 || reply.status == 504)) {
    return {Outcome::kUnknown,
            "the request was sent and its answer was lost: it may have taken effect, or may yet"};
  }
  if (reply.status == 0) return {Outcome::kUnreachable, reply.problem};
  if (reply.status >= 502 && reply.status <= 504) return {Outcome::kUnreachable, why};
  if (reply.status == 401)
    why = std::string("the store needs a valid token in ") + kTokenVariable + ", or --user";
  return {Outcome::kRefused, why};
}

}  // namespace

Remote::Remote(Session& session, const CommonFlags& flags)
    : session_(session), flags_(flags), timeout_(session.deadline() - now()) {
  if (flags.space && !is_utf8(*flags.space)) throw Failure{Outcome::kUsage, "-n is not UTF-8"};
  if (session.speaks_http()) {
    // A controller behind a proxy gives no status.
    if (!flags.space) refuse_kind("ring");
    members_ = session.servers();
  } else {
    find_members();
  }
}

void Remote::find_members() {
  std::vector<ServerStatus> servers;
  session_.run([&](Yield& yield) { servers = session_.wait_for_leader(yield, kMemberPatience); });
  if (reachable(servers).empty()) {
    throw Failure{Outcome::kUnreachable, "no server can be reached: " + why_unreachable(servers)};
  }
  const std::string no_leader = why_no_leader(servers);
  std::erase_if(servers, [](const ServerStatus& server) { return !server.status; });
  // The default list may lead to two stores.
  const auto named = flags_.space ? std::ranges::find_if(servers, is_of_controller) : servers.end();
  const wire::Status& first = *(named == servers.end() ? servers.front() : *named).status;
  is_controller_ = first.store() == "controller";
  if (!is_controller_ && first.store() != "mvcc") refuse_kind(first.store());
  // Sent at the end of its time, a write would have no known outcome.
  if (!has_leader(servers)) throw Failure{Outcome::kUnreachable, no_leader};
  for (const ServerStatus& server : servers) {
    if (server.status->group_identity() == first.group_identity())
      members_.push_back(server.address);
  }
}

http1::Request Remote::request_for(const std::string& name, Json arguments) const {
  if (flags_.space) {
    arguments["namespace"] = *flags_.space;
  } else if (is_controller_ && name != "namespaces" && name != "changes") {
    throw Failure{Outcome::kUsage, kNeedsNamespace};
  }
  return {.method = "POST", .path = "/plumbctl/v1/" + name, .body = arguments.dump()};
}

http1::Reply Remote::send(http1::Request request, Kind kind, Duration wait) {
  if (!session_.token().empty()) {
    request.headers.emplace_back("authorization", "Bearer " + session_.token());
  }
  const Instant end = now() + timeout_ + wait;
  // A change needs time for its answer. A read leaves time for a second member.
  const Instant last_attempt = kind == Kind::kChange ? end - timeout_ / 2 : end;
  Instant limit = kind == Kind::kRead && members_.size() > 1 ? end - timeout_ / 2 : end;
  for (;; limit = end) {
    if (!client_)
      client_ = std::make_unique<http1::Client>(session_.world(), members_[0], kAnswerSize);
    http1::Reply reply;
    session_.run([&](Yield& yield) {
      reply = kind == Kind::kDownload ? client_->begin(yield, request, limit)
                                      : client_->call(yield, request, limit);
      if (kind == Kind::kDownload && reply.status != 200) reply.body = client_->read(yield, limit);
    });
    if (reply.status == 200) return reply;
    const Failure failure = failure_of(reply, kind == Kind::kChange);
    const Instant next = now() + kPauseBetweenMembers;
    if (failure.outcome != Outcome::kUnreachable || next >= last_attempt) throw Failure(failure);
    client_.reset();
    std::rotate(members_.begin(), members_.begin() + 1, members_.end());
    session_.run([&](Yield& yield) { session_.world().tasks.sleep_until(yield, next); });
  }
}

Remote::Json Remote::read(const std::string& name, Json arguments, Duration wait) {
  return Json::parse(send(request_for(name, std::move(arguments)), Kind::kRead, wait).body);
}

Remote::Json Remote::change(const std::string& name, Json arguments) {
  return Json::parse(send(request_for(name, std::move(arguments)), Kind::kChange).body);
}

http1::Reply Remote::change_controller(const std::string& path, const Json& body) {
  return send({.method = "POST", .path = path, .body = body.dump()}, Kind::kChange);
}

void Remote::download_backup(const std::function<void(BytesView)>& take) {
  const http1::Reply reply = send({.method = "GET", .path = "/v1/backup"}, Kind::kDownload);
  const auto length = parse_number<std::uint64_t>(reply.header("content-length"));
  for (std::uint64_t taken = 0; taken != length;) {
    Bytes piece;
    session_.run([&](Yield& yield) { piece = client_->read(yield, now() + timeout_); });
    if (piece.empty()) {
      throw Failure{Outcome::kUnreachable,
                    "the backup has ended after " + std::to_string(taken) + " bytes; repeat it"};
    }
    taken += piece.size();
    take(piece);
  }
}

Report with_remote(const CommonFlags& flags, const std::function<Report(Remote&)>& command) {
  CommonFlags with_controller = flags;
  with_controller.tries_controller = true;
  return with_session(with_controller, [&](Session& session) -> Report {
    try {
      Remote remote(session, flags);
      return command(remote);
    } catch (const Failure& failure) {
      return {failure.outcome, failure.message};
    } catch (const nlohmann::json::exception& error) {
      return {Outcome::kUnknown, "the server's answer cannot be read: " + printable(error.what())};
    }
  });
}

Bytes bytes_in(const Remote::Json& object, const char* name) {
  std::optional<Bytes> bytes = decode_base64(object.at(name).get_ref<const std::string&>());
  if (!bytes)
    throw Failure{Outcome::kRefused, std::string("the server's ") + name + " is no Base64"};
  return std::move(*bytes);
}

Bytes argument(const CommonFlags& flags, const std::string& text, const char* what) {
  const Result<Bytes> bytes = decode(text, flags.hex, what);
  if (!bytes) throw Failure{Outcome::kUsage, bytes.error().detail};
  return *bytes;
}

Failure after_changes(Failure failure, std::uint64_t done) {
  if (done == 0) return failure;
  return {Outcome::kUnknown, failure.message + "; " + std::to_string(done) +
                                 " keys were changed before that; repeat the command for the rest"};
}

void print_now(BytesView text) {
  std::fwrite(text.data(), 1, text.size(), stdout);
  if (std::fflush(stdout) == 0 && std::ferror(stdout) == 0) return;
  throw Failure{Outcome::kUsage,
                std::string("cannot write to standard output: ") + std::strerror(errno)};
}

}  // namespace plumbline::ctl
