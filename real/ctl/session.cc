#include "real/ctl/session.h"

#include <algorithm>
#include <set>
#include <utility>

#include "nodes/client/admin.h"
#include "real/asio/address.h"
#include "real/ctl/outcome.h"

namespace plumbline::ctl {
namespace {

constexpr Duration kPauseBetweenLooks = milliseconds(50);
constexpr Duration kLeaderPatience = milliseconds(800);

// Answers that arrive, shared with the fibers that wait for them.
struct Answers {
  std::vector<ServerStatus> servers;
  std::size_t open = 0;
  bool any = false;
  fiber::Event changed;
};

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
    asked.insert(real::text_of(server.address));
    if (server.status) answered.insert(server.status->node());
  }
  std::vector<Address> others;
  for (const ServerStatus& server : servers) {
    if (!server.status) continue;
    for (const wire::NodeAddresses& node : server.status->nodes()) {
      const auto address = real::parse_address(node.for_clients());
      const bool is_new = address && answered.count(node.node()) == 0;
      if (is_new && asked.insert(node.for_clients()).second) others.push_back(*address);
    }
  }
  return others;
}

}  // namespace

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
  if (token_.empty()) return;
  request.headers.emplace_back("authorization", "Bearer " + token_);
  request.headers.emplace_back("x-api-key", token_);  // a ring of 0.2.0 knows only this one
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

// They are on loopback, so each connection is accepted or refused at once.
void Session::choose_servers(const std::vector<std::vector<Address>>& lists) {
  run([&](Yield& yield) {
    const auto accepts = [&](const Address& server) {
      return world_->world().streams.connect(yield, server).ok();
    };
    const auto found = std::ranges::find_if(
        lists, [&](const auto& list) { return std::ranges::any_of(list, accepts); });
    if (found != lists.end()) servers_ = *found;
  });
}

// A store without a Raft group closes a connection that begins with a frame.
ServerStatus Session::ask_one(Yield& yield, const Address& address, bool uses_frames) {
  ServerStatus found{address, Error{Errc::kRefused, "no answer"}};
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
  return ask(yield, servers_, patience, /*uses_frames=*/false);
}

std::vector<ServerStatus> Session::ask(Yield& yield, const std::vector<Address>& addresses,
                                       Duration patience, bool uses_frames) {
  const auto answers = std::make_shared<Answers>();
  for (const Address& address : addresses) {
    const std::size_t which = answers->servers.size();
    answers->servers.push_back({address, Error{Errc::kRefused, "no answer"}});
    ++answers->open;
    world().tasks.spawn("status", [this, answers, which, address, uses_frames](Yield& own) {
      const ServerStatus& server = answers->servers[which] = ask_one(own, address, uses_frames);
      answers->any = answers->any || server.status || server.version.status != 0;
      --answers->open;
      answers->changed.set();
    });
  }
  Instant until = deadline_;
  while (answers->open > 0 && answers->changed.wait_until(yield, world().tasks, until)) {
    answers->changed.clear();
    if (answers->any && until == deadline_) {
      until = std::min(deadline_, world().clock.now() + patience);
    }
  }
  return answers->servers;
}

std::vector<ServerStatus> Session::ask_all(Yield& yield, Duration patience) {
  std::vector<ServerStatus> servers = ask(yield, servers_, patience);
  const std::vector<Address> others = not_listed(servers);
  if (others.empty()) return servers;
  for (ServerStatus& other : ask(yield, others, patience))
    servers.emplace_back(std::move(other)).is_named = false;
  return servers;
}

std::vector<ServerStatus> Session::wait_for_leader(Yield& yield, Duration patience) {
  std::vector<ServerStatus> before;
  // The leader may answer late: the first address of its name may be one that does not answer.
  for (;; patience = std::min(patience * 2, timeout_)) {
    std::vector<ServerStatus> servers = ask_all(yield, patience);
    // The last round may end before anyone can answer: what is known remains.
    if (reachable(servers).empty() && !before.empty()) return before;
    const Instant next = world().clock.now() + kPauseBetweenLooks;
    const std::vector<ServerStatus> own = of_own_store(servers);
    if (has_leader(own) || reachable(own).empty() || next >= deadline_) return servers;
    const ServerStatus* const follower = find_follower(own);
    if (patience >= kLeaderPatience && follower != nullptr && reaches_leader(yield, *follower)) {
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
    reports.push_back(diagnosis::report_of(real::text_of(server.address), *server.status));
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
  const std::string address = real::text_of(server.address);
  const std::string& reason = server.status.error().detail;
  return reason.find(address) == reason.npos ? address + ": " + reason : reason;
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
      const auto address = real::parse_address(node.for_clients());
      if (!address || node.node() != follower.status->leader()) continue;
      const auto silent = std::ranges::find_if(servers, [&](const ServerStatus& server) {
        return !server.status && real::text_of(server.address) == real::text_of(*address);
      });
      if (silent == servers.end()) continue;
      return "node " + std::to_string(follower.status->node()) + " follows node " +
             std::to_string(node.node()) + ", which cannot be reached: " + problem_of(*silent);
    }
  }
  return kNoLeader;
}

}  // namespace plumbline::ctl
