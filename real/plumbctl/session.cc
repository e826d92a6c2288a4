#include "real/plumbctl/session.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "nodes/client/admin.h"
#include "nodes/world/address.h"
#include "real/plumbctl/outcome.h"
#include "real/plumbctl/text.h"

namespace plumbline::ctl {
namespace {

constexpr Duration kPauseBetweenLooks = milliseconds(50);
constexpr Duration kLeaderPatience = milliseconds(800);

ServerStatus silence_of(const Address& address) {
  return {address, Error{Errc::kRefused, "no answer"}};
}

// Returns a server that follows a leader which has not answered us, or null. The answers of one
// round differ in age: a node that has answered as a candidate may lead in the next answer.
const ServerStatus* find_follower(const std::vector<ServerStatus>& servers) {
  const std::vector<client::Server> answered = reachable(servers);
  for (const ServerStatus& server : servers) {
    const NodeId leader(server.status ? server.status->leader() : 0);
    if (leader && std::ranges::count(answered, leader, &client::Server::node) == 0) return &server;
  }
  return nullptr;
}

// Servers of members that the list lacks, as those that answered know them.
std::vector<Address> not_listed(const std::vector<ServerStatus>& servers) {
  std::set<std::uint32_t> answered;
  std::set<std::string> asked;
  for (const ServerStatus& server : servers) {
    asked.insert(text_of(server.address));
    if (server.status) answered.insert(server.status->node());
  }
  std::vector<Address> others;
  for (const ServerStatus& server : servers) {
    if (!server.status) continue;
    for (const wire::NodeAddresses& node : server.status->nodes()) {
      const auto address = parse_address(node.for_clients());
      const bool is_new = address && answered.count(node.node()) == 0;
      if (is_new && asked.insert(node.for_clients()).second) others.push_back(*address);
    }
  }
  return others;
}

}  // namespace

// Asks servers for their status, in as many rounds as a command needs. A silent machine sends no
// reset, so its request stays open. It delays only the round that has sent it, and if its answer
// does arrive, a later round takes it.
class Session::Survey {
 public:
  // The command needs most of its time for its own work.
  Survey(Session& session, Duration patience, bool uses_frames = true)
      : session_(session),
        patience_(std::min(patience, session.timeout_ / 4)),
        uses_frames_(uses_frames) {}

  bool has_open_request() const { return !requests_.empty(); }

  std::vector<ServerStatus> ask_named(Yield& yield) {
    std::vector<ServerStatus> servers = ask(yield, session_.servers_, session_.deadline_);
    // A client that tries one server after the other must not spend its time on a silent one.
    std::stable_partition(
        session_.servers_.begin(), session_.servers_.end(),
        [this](const Address& server) { return !requests_.contains(text_of(server)); });
    return servers;
  }

  std::vector<ServerStatus> ask_all(Yield& yield) {
    std::vector<ServerStatus> servers = ask_named(yield);
    // The other servers may all be silent, so this does not wait for a first answer.
    for (ServerStatus& other : ask(yield, not_listed(servers), after(latency_ + patience_)))
      servers.emplace_back(std::move(other)).is_named = false;
    return servers;
  }

 private:
  using Answer = std::shared_ptr<std::optional<ServerStatus>>;

  static bool has_spoken(const Answer& answer) {
    return *answer && ((*answer)->status || (*answer)->version.status != 0);
  }
  static bool has_ended(const Answer& answer) { return answer->has_value(); }

  Instant now() const { return session_.world().clock.now(); }
  Instant after(Duration time) const { return std::min(session_.deadline_, now() + time); }

  void send(const Address& address, const Answer& answer) {
    session_.world().tasks.spawn("status", [&session = session_, changed = changed_, address,
                                            answer, uses_frames = uses_frames_](Yield& yield) {
      *answer = session.ask_one(yield, address, uses_frames);
      changed->set();
    });
  }

  void wait(Yield& yield, Instant limit, const auto& is_done) {
    while (!is_done() && changed_->wait_until(yield, session_.world().tasks, limit))
      changed_->clear();
  }

  // Waits until `limit` for the first answer.
  std::vector<ServerStatus> ask(Yield& yield, const std::vector<Address>& addresses,
                                Instant limit) {
    std::vector<Answer> all;
    std::vector<Answer> sent;
    for (const Address& address : addresses) {
      Answer& answer = requests_[text_of(address)];
      if (!answer) {
        answer = sent.emplace_back(std::make_shared<std::optional<ServerStatus>>());
        send(address, answer);
      }
      all.push_back(answer);
    }
    const Instant began = now();
    const auto has_first = [&] { return std::ranges::any_of(all, has_spoken); };
    wait(yield, limit, [&] {
      const bool is_bounded = limit < session_.deadline_;
      return has_first() || std::ranges::all_of(is_bounded ? sent : all, has_ended);
    });
    if (has_first()) {
      latency_ = now() - began;
      wait(yield, after(patience_), [&] { return std::ranges::all_of(sent, has_ended); });
    }
    std::vector<ServerStatus> servers;
    for (std::size_t i = 0; i < all.size(); ++i) {
      servers.push_back(all[i]->value_or(silence_of(addresses[i])));
      if (has_ended(all[i])) requests_.erase(text_of(addresses[i]));
    }
    return servers;
  }

  Session& session_;
  const Duration patience_;
  const bool uses_frames_;
  Duration latency_;                        // of the first answer of the last round
  std::map<std::string, Answer> requests_;  // by address, until a round has taken the answer
  std::shared_ptr<fiber::Event> changed_ = std::make_shared<fiber::Event>();
};

Session::Session(std::vector<Address> servers, Duration timeout, bool has_urls,
                 std::shared_ptr<real::Ciphers> ciphers)
    : servers_(std::move(servers)),
      timeout_(timeout),
      has_urls_(has_urls),
      has_tls_(ciphers != nullptr) {
  real::AsioWorldOptions options;
  options.encryption.servers = std::move(ciphers);
  auto world = real::AsioWorld::open(loop_, std::move(options), silent_);
  PLUMB_ASSERT(world.ok(), "a world without files and listeners always opens");
  world_ = std::move(*world);
  deadline_ = world_->world().clock.now() + timeout_;
}

void Session::run(UniqueFunction<void(Yield&)> body) {
  bool done = false;
  world().tasks.spawn("command", [&done, &body](Yield& yield) {
    body(yield);
    done = true;
  });
  while (!loop_.run_until([&done] { return done; }, timeout_)) {
  }
}

bool Session::pause(Duration length) {
  const Instant end = world().clock.now() + length;
  if (end >= deadline_) return false;
  run([this, end](Yield& yield) { world().tasks.sleep_until(yield, end); });
  return true;
}

void Session::add_token(http1::Request& request) const {
  if (!token_.empty()) request.headers.emplace_back("authorization", "Bearer " + token_);
}

std::vector<http1::Reply> Session::call_each(const std::vector<Address>& servers,
                                             http1::Request request, Duration patience) {
  add_token(request);
  const Instant end = world().clock.now() + std::min(patience, timeout_);
  std::vector<http1::Reply> replies(servers.size());
  std::size_t open = servers.size();
  for (std::size_t i = 0; i < servers.size(); ++i) {
    world().tasks.spawn("call", [&, i](Yield& yield) {
      replies[i] = http1::ask(yield, world(), servers[i], request, end);
      --open;
    });
  }
  while (!loop_.run_until([&open] { return open == 0; }, timeout_)) {
  }
  return replies;
}

std::optional<Address> Session::first_that_accepts(const std::vector<Address>& servers) {
  return call([&](Yield& yield) {
    const auto found = std::ranges::find_if(servers, [&](const Address& server) {
      return world_->world().streams.connect(yield, server).ok();
    });
    return found == servers.end() ? std::nullopt : std::optional(*found);
  });
}

// A store without a Raft group closes a connection that begins with a frame.
ServerStatus Session::ask_one(Yield& yield, const Address& address, bool uses_frames) {
  ServerStatus found = silence_of(address);
  if (uses_frames) {
    const client::Server server{NodeId(), address};
    found.status =
        client::Admin(world(), {.servers = {server}}).ask_status(yield, server, deadline_);
    if (found.status || world().clock.now() >= deadline_) return found;
  }
  found.version = http1::ask(yield, world(), address, {"GET", "/version"}, deadline_);
  return found;
}

std::vector<ServerStatus> Session::ask_versions(Yield& yield, Duration patience) {
  return Survey(*this, patience, /*uses_frames=*/false).ask_named(yield);
}

std::vector<ServerStatus> Session::ask_named(Yield& yield, Duration patience) {
  return Survey(*this, patience).ask_named(yield);
}

std::vector<ServerStatus> Session::ask_all(Yield& yield, Duration patience) {
  return Survey(*this, patience).ask_all(yield);
}

std::vector<ServerStatus> Session::wait_for_leader(Yield& yield, Duration patience) {
  Survey survey(*this, patience);
  // The leader may answer late: the first address of its name may be one that does not answer.
  const Instant answer_due = world().clock.now() + kLeaderPatience;
  for (std::vector<ServerStatus> before;;) {
    std::vector<ServerStatus> servers = survey.ask_all(yield);
    // The last round may end before anyone can answer: what is known remains.
    if (reachable(servers).empty() && !before.empty()) return before;
    const Instant next = world().clock.now() + kPauseBetweenLooks;
    const std::vector<ServerStatus> own = of_own_store(servers);
    if (has_leader(own) || reachable(own).empty() || next >= deadline_) return servers;
    const ServerStatus* const follower = find_follower(own);
    const bool may_answer = survey.has_open_request() && world().clock.now() < answer_due;
    if (!may_answer && follower != nullptr && reaches_leader(yield, *follower)) {
      std::ranges::find(servers, follower->address, &ServerStatus::address)->forwards = true;
      return servers;
    }
    world().tasks.sleep_until(yield, next);
    before = std::move(servers);
  }
}

// A follower still names a leader that has just died. Its probe reads through that leader.
bool Session::reaches_leader(Yield& yield, const ServerStatus& follower) {
  const Instant end = std::min(deadline_, world().clock.now() + kLeaderPatience);
  if (http1::ask(yield, world(), follower.address, {"GET", "/readyz"}, end).status != 200)
    return false;
  const ServerStatus again = ask_one(yield, follower.address, /*uses_frames=*/true);
  return again.status && again.status->term() == follower.status->term();
}

std::vector<diagnosis::Report> reports_of(const std::vector<ServerStatus>& servers) {
  std::vector<diagnosis::Report> reports;
  for (const ServerStatus& server : servers) {
    if (!server.status) continue;
    reports.push_back(diagnosis::report_of(text_of(server.address), *server.status));
    reports.back().is_named = server.is_named;
  }
  return reports;
}

std::vector<ServerStatus> of_own_store(std::vector<ServerStatus> servers) {
  const std::uint64_t own = diagnosis::choose_store(reports_of(servers));
  std::erase_if(servers, [own](const ServerStatus& server) {
    const std::uint64_t store = server.status ? diagnosis::report_of("", *server.status).store : 0;
    return store != 0 && store != own;
  });
  return servers;
}

bool has_follower(const std::vector<ServerStatus>& servers) {
  return !has_leader(servers) && find_follower(servers) != nullptr;
}

bool leads(const wire::Status& status) { return status.role() == "leader"; }

bool is_leader(const ServerStatus& server) { return server.status && leads(*server.status); }

bool has_leader(const std::vector<ServerStatus>& servers) {
  return std::ranges::any_of(servers, is_leader);
}

std::vector<client::Server> reachable(const std::vector<ServerStatus>& servers) {
  std::vector<client::Server> found;
  for (const ServerStatus& server : servers) {
    if (server.status) found.push_back({NodeId(server.status->node()), server.address});
  }
  return found;
}

std::string problem_of(const ServerStatus& server) {
  const std::string address = text_of(server.address);
  const std::string& reason = server.status.error().detail;
  return reason.find(address) == reason.npos ? address + ": " + reason : reason;
}

std::string reason_of(const http1::Reply& reply) {
  std::string why = printable(reply.body.substr(0, reply.body.find_last_not_of('\n') + 1));
  // A proxy sends a whole page.
  if (why.empty() || reply.header("content-type").starts_with("text/html"))
    return "the server has answered with HTTP status " + std::to_string(reply.status);
  return why;
}

std::string why_unreachable(const std::vector<ServerStatus>& servers) {
  std::string text;
  for (const ServerStatus& server : servers) {
    if (server.status) continue;
    if (!text.empty()) text += "; ";
    text += problem_of(server);
  }
  return text;
}

std::string why_no_leader(const std::vector<ServerStatus>& servers) {
  for (const ServerStatus& follower : servers) {
    if (!follower.status) continue;
    for (const wire::NodeAddresses& node : follower.status->nodes()) {
      const auto address = parse_address(node.for_clients());
      if (!address || node.node() != follower.status->leader()) continue;
      const auto silent = std::ranges::find_if(servers, [&](const ServerStatus& server) {
        return !server.status && text_of(server.address) == text_of(*address);
      });
      if (silent == servers.end()) continue;
      return "node " + std::to_string(follower.status->node()) + " follows node " +
             std::to_string(node.node()) + ", which cannot be reached: " + problem_of(*silent);
    }
  }
  return kNoLeader;
}

}  // namespace plumbline::ctl
