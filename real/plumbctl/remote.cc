#include "real/plumbctl/remote.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <utility>

#include "network/http1/effect.h"
#include "network/http1/store_header.h"
#include "nodes/base/base64.h"
#include "nodes/base/json/json.h"
#include "nodes/base/parse_number.h"
#include "nodes/base/retry.h"
#include "nodes/base/utf8.h"
#include "real/plumbctl/stores/table.h"
#include "real/plumbctl/stores/wording.h"
#include "real/plumbctl/text.h"

namespace plumbline::ctl {
namespace {

constexpr Duration kPauseBetweenMembers = milliseconds(50);
constexpr http1::SizeLimits kAnswerSize{.body_bytes = 16 << 20};

// A store may read all of its data before it sends the first byte of a backup.
constexpr Duration kDownloadWait = seconds(300);

Failure failure_of(const http1::Reply& reply, bool changes) {
  std::string why = reason_of(reply);
  if (reply.status == 404 || reply.status == 501) {
    return {Outcome::kRefused, "the server does not have this request (" + why +
                                   "); correct --servers, or upgrade plumbd"};
  }
  if (changes && http1::leaves_doubt(reply)) {
    const bool is_lost = reply.status == 0 || reply.status == 504;
    return {Outcome::kUnknown, is_lost ? kAnswerLost : why + kMayHaveEffect};
  }
  if (reply.status == 0) return {Outcome::kUnreachable, reply.problem};
  if (reply.status >= 502 && reply.status <= 504) return {Outcome::kUnreachable, why};
  if (reply.status == 401)
    why = std::string("the store needs a valid token in ") + kTokenVariable + ", or --user";
  return {Outcome::kRefused, why};
}

}  // namespace

Remote::Remote(const Store& store, const CommonFlags& flags)
    : session_(store.session),
      flags_(flags),
      timeout_(session_.next_deadline() - now()),
      kind_(store.kind),
      members_(addresses_of(store)),
      store_(store.identity()) {
  if (flags.space && !is_utf8(*flags.space)) throw Failure{Outcome::kUsage, "-n is not UTF-8"};
  if (!kind_->has_keys) throw Failure{Outcome::kRefused, kNoKeys + std::string(kind_->name)};
  if (kind_->has_one_leader && !store.servers.empty() && !has_follower(store.servers))
    require_leader(store);
}

http1::Request Remote::request_for(const std::string& name, Json arguments) const {
  if (flags_.space) {
    arguments["namespace"] = *flags_.space;
  } else if (kind_->has_namespaces && name != "namespaces" && name != "changes") {
    throw Failure{Outcome::kUsage, kNeedsNamespace};
  }
  return {.method = "POST", .path = "/plumbctl/v1/" + name, .body = dump_json(arguments)};
}

http1::Reply Remote::send(http1::Request request, Call call, Duration wait) {
  session_.add_token(request);
  http1::name_store(request.headers, {store_});
  const Instant end = now() + timeout_ + wait;
  const bool changes = call == Call::kChange || call == Call::kDelete;
  // A change needs time for its answer. A read leaves time for a second member.
  const Retry retry{.server = member_,
                    .servers = members_.size(),
                    .may_repeat = !changes,
                    .deadline = end,
                    .pause = Retry::always(kPauseBetweenMembers),
                    .reserve = changes ? timeout_ / 2 : Duration()};
  Instant next_limit = call == Call::kRead && members_.size() > 1 ? end - timeout_ / 2 : end;
  http1::Reply reply;
  session_.run([&](Yield& yield) {
    retry.run(yield, session_.world(), [&](Instant) -> Retry::Attempt {
      const Instant limit = std::exchange(next_limit, end);
      if (!client_) client_.emplace(session_.world(), members_[member_], kAnswerSize);
      reply = call == Call::kDownload ? client_->begin(yield, request, limit + kDownloadWait)
                                      : client_->call(yield, request, limit);
      if (reply.status == 200) return {Retry::kAnswered};
      if (call == Call::kDownload) reply.body = client_->read_decoded(yield, now() + timeout_);
      client_.reset();
      const Outcome outcome = failure_of(reply, changes).outcome;
      if (call == Call::kDelete && reply.status == 507) return {Retry::kFailed};
      if (outcome == Outcome::kRefused) return {Retry::kRefused};
      return {outcome == Outcome::kUnknown ? Retry::kUnknown : Retry::kFailed};
    });
  });
  if (reply.status != 200) throw failure_of(reply, changes);
  if (store_ == 0) store_ = http1::store_in(reply.headers).identity;
  return reply;
}

Remote::Json Remote::read(const std::string& name, Json arguments, Duration wait) {
  return parse_json_or_throw<Json>(
      send(request_for(name, std::move(arguments)), Call::kRead, wait).body);
}

Remote::Json Remote::change(const std::string& name, Json arguments) {
  return parse_json_or_throw<Json>(
      send(request_for(name, std::move(arguments)), Call::kChange).body);
}

Remote::Json Remote::remove(const std::string& name, Json arguments) {
  return parse_json_or_throw<Json>(
      send(request_for(name, std::move(arguments)), Call::kDelete).body);
}

http1::Reply Remote::post(const std::string& path, const Json& body) {
  return send({.method = "POST", .path = path, .body = dump_json(body)}, Call::kChange);
}

void Remote::download(const http1::Request& request, const TakeBytes& take) {
  const http1::Reply reply = send(request, Call::kDownload);
  const auto length = parse_number<std::uint64_t>(reply.header("content-length"));
  for (std::uint64_t taken = 0; taken != length;) {
    Bytes piece;
    session_.run(
        [&](Yield& yield) { piece = client_->read_decoded(yield, now() + kDownloadWait); });
    if (piece.empty() && !length) return;
    if (piece.empty()) {
      throw Failure{Outcome::kUnreachable,
                    "the backup has ended after " + std::to_string(taken) + " bytes; repeat it"};
    }
    taken += piece.size();
    take(piece);
  }
}

Report with_remote(const CommonFlags& flags, const std::function<Report(Remote&)>& command) {
  return with_session(flags, [&](Session& session) {
    Remote remote(find_store_for_http(session, Need::kLeader), flags);
    return command(remote);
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
