#include "real/plumbd/stores/etcd/named_member.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <memory>
#include <optional>
#include <utility>

#include "nodes/base/hash.h"
#include "nodes/etcd/members/url.h"
#include "real/asio/asio_world.h"
#include "real/asio/loop.h"
#include "real/asio/transport_format.h"
#include "real/plumbd/log_line.h"
#include "real/plumbd/replica_flags.h"
#include "real/plumbd/stores/etcd/rosters.h"

namespace plumbline::process {
namespace {

// Members dial a peer once a second. An election may add to that.
constexpr Duration kSeatWithin = seconds(10);
constexpr int kSeatElections = 4;
constexpr int kCallersMax = 256;

// Answers the connections of the members as their transports expect, whichever number they dial.
class SeatWait {
 public:
  SeatWait(World& world, Listener& listener, const Naming& naming) : naming_(naming) {
    world.tasks.spawn("accept", [this, &world, &listener](Yield& yield) {
      while (auto stream = listener.accept(yield)) {
        if (callers_ == kCallersMax) continue;
        ++callers_;
        world.tasks.spawn("caller", [this, caller = std::move(*stream)](Yield& own) {
          serve(own, *caller);
          --callers_;
        });
      }
    });
  }

  const std::optional<membership::Membership>& found() const { return found_; }

 private:
  static std::optional<real::Hello> greet(Yield& yield, Stream& stream) {
    std::array<char, real::kHelloBytes> bytes{};
    for (std::size_t size = 0; size < bytes.size();) {
      const Result<std::size_t> got = stream.read(yield, std::span<char>(bytes).subspan(size));
      if (!got || *got == 0) return std::nullopt;
      size += *got;
    }
    const std::optional<real::Hello> hello = real::decode_hello({bytes.data(), bytes.size()});
    if (!hello) return std::nullopt;
    const real::Hello answer{.cluster = hello->cluster,
                             .from = hello->to,
                             .incarnation = Incarnation(1),
                             .to = hello->from,
                             .kind = "mvcc"};
    const std::optional<std::string> other = real::find_other_kind(*hello, answer.kind);
    if (other) log_line("warning", "this member refuses " + *other);
    return stream.write(yield, real::encode_hello(answer)) && !other ? hello : std::nullopt;
  }

  void serve(Yield& yield, Stream& stream) {
    const std::optional<real::Hello> hello = greet(yield, stream);
    if (!hello) return;
    for (real::FrameReader frames;;) {
      const real::FrameReader::Next next = frames.next();
      if (next == real::FrameReader::Next::kMalformed) return;
      if (next == real::FrameReader::Next::kFrame) {
        if (const auto message = decode_roster(frames.frame())) consider(*hello, *message);
        continue;
      }
      const Result<std::size_t> got = stream.read(yield, frames.room());
      if (!got || *got == 0) return;
      frames.committed(*got);
    }
  }

  // Only the leader counts: a member that lags may dial for a removed member of the same URL.
  void consider(const real::Hello& hello, const membership::RosterMessage& message) {
    const auto& seats = message.roster().seats();
    const auto is_own = [&](const membership::Seat& seat) { return seat.node() == hello.to.value; };
    const auto is_named = [&](const membership::Seat& seat) {
      return etcd::share_an_address(seat.peer_urls(), naming_.other_urls);
    };
    if (!message.is_from_leader() || std::none_of(seats.begin(), seats.end(), is_own) ||
        std::none_of(seats.begin(), seats.end(), is_named)) {
      return;
    }
    found_ = naming_.membership;
    found_->set_number(hello.to.value);
    found_->set_cluster(hello.cluster);
    *found_->mutable_roster() = message.roster();
  }

  const Naming& naming_;
  int callers_ = 0;
  std::optional<membership::Membership> found_;
};

Result<membership::Membership> listen_for_seat(const ReplicaSettings& settings,
                                               const Naming& naming,
                                               const std::shared_ptr<real::Ciphers>& ciphers) {
  real::EventLoop loop;
  trace::NullSink silent;
  const auto world = real::AsioWorld::open(loop, {.encryption = {.clients = ciphers}}, silent);
  if (!world) return world.error();
  const auto listener = (*world)->world().streams.listen(settings.listen_peers);
  if (!listener) return listener.error();
  const std::string where = text_of(settings.listen_peers);
  log_line("info", "member " + naming.membership.name() + " waits for the leader at " + where);
  const SeatWait wait((*world)->world(), **listener, naming);
  const Duration limit = kSeatWithin + settings.options.raft.election_timeout * kSeatElections;
  loop.run_until([&] { return wait.found().has_value(); }, limit);
  (*world)->stop();
  if (const auto& found = wait.found()) return *found;
  return Error{Errc::kInvalid,
               "no leader of --initial-cluster has connected to " + where + " within " +
                   std::to_string(limit.ns / seconds(1).ns) +
                   " s; run `etcdctl member add` with the peer URL of this member, and check that "
                   "the cluster has a leader",
               /*by_system=*/true};
}

// The names of the others arrive with the first roster.
membership::Membership seat_after_join(const ReplicaSettings& settings,
                                       membership::Membership own) {
  const std::string scheme = settings.tls.peers.has_certificate() ? "https://" : "http://";
  own.set_number(settings.options.log.identity.node.value);
  own.set_cluster(settings.cluster);
  for (const auto& [node, address] : settings.book) {
    membership::Seat& seat = *own.mutable_roster()->add_seats();
    seat.set_replica(node.value);
    seat.set_node(node.value);
    seat.add_peer_urls(scheme + text_of(address));
    if (node.value == own.number()) seat.set_name(own.name());
  }
  return own;
}

}  // namespace

membership::Membership found_cluster(const std::string& name, std::vector<membership::Seat> seats,
                                     const std::string& token) {
  const auto urls_of = [](const membership::Seat& seat) {
    std::vector<std::string> urls(seat.peer_urls().begin(), seat.peer_urls().end());
    std::sort(urls.begin(), urls.end());
    return urls;
  };
  std::sort(seats.begin(), seats.end(),
            [&](const auto& a, const auto& b) { return urls_of(a) < urls_of(b); });
  membership::Membership membership;
  std::uint64_t cluster = hash_name(token);
  std::uint32_t number = 0;
  for (membership::Seat& seat : seats) {
    seat.set_replica(++number);
    seat.set_node(number);
    if (seat.name() == name) membership.set_number(number);
    for (const std::string& url : urls_of(seat)) cluster = combine(cluster, hash_name(url));
    *membership.mutable_roster()->add_seats() = std::move(seat);
  }
  membership.set_name(name);
  membership.set_cluster(cluster);
  membership.set_founders(number);
  membership.set_token(token);
  return membership;
}

void take_seat(const membership::Membership& membership, ReplicaSettings& settings) {
  const NodeId self(membership.number());
  replica::ReplicaOptions& options = settings.options;
  settings.cluster = membership.cluster();
  options.log.identity = {.cluster = membership.cluster(), .node = self};
  options.self = ReplicaId(self.value);
  options.join = membership.founders() == 0;
  options.members.clear();
  for (std::uint32_t number = 1; number <= membership.founders(); ++number) {
    options.members.push_back({ReplicaId(number), NodeId(number)});
  }
  settings.book = {{self, settings.listen_peers}};
  // A removed member has no seat.
  settings.mvcc.members.named = {{options.self, membership.name(), {}}};
  for (const membership::Seat& seat : membership.roster().seats()) {
    const auto& urls = seat.peer_urls();
    const std::optional<etcd::Url> url = urls.empty() ? std::nullopt : etcd::parse_url(urls[0]);
    if (!url) continue;
    settings.book[NodeId(seat.node())] = url->address;
    auto& named = settings.mvcc.members.named;
    etcd::NamedMember& member = seat.node() == self.value ? named.front() : named.emplace_back();
    member = {ReplicaId(seat.replica()), seat.name(), {urls.begin(), urls.end()}};
  }
}

Status await_seat(ReplicaSettings& settings, const std::shared_ptr<real::Ciphers>& ciphers) {
  if (!settings.naming || settings.naming->membership.number() != 0) return {};
  Naming& naming = *settings.naming;
  const Result<membership::Membership> found = settings.joining
                                                   ? seat_after_join(settings, naming.membership)
                                                   : listen_for_seat(settings, naming, ciphers);
  if (!found) return found.error();
  for (const membership::Seat& seat : found->roster().seats()) {
    if (seat.node() == found->number() && seat.has_started() && !settings.options.heals) {
      return Error{Errc::kInvalid, lost_data_line(found->name(), seat.replica())};
    }
  }
  naming.membership = *found;
  take_seat(*found, settings);
  return {};
}

std::string lost_data_line(const std::string& name, std::uint32_t number) {
  std::array<char, 2 * sizeof number + 1> id{};
  std::snprintf(id.data(), id.size(), "%x", number);
  return "member " + name +
         " has already been bootstrapped, but its data is gone; run `etcdctl member remove " +
         id.data() +
         "`, add it again, and start it with an empty data directory; or start it with --heal";
}

}  // namespace plumbline::process
