#include "real/plumbd/stores/etcd/etcd_member_flags.h"

#include <algorithm>
#include <filesystem>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "nodes/base/host.h"
#include "nodes/base/utf8.h"
#include "nodes/etcd/members/url.h"
#include "nodes/log/owner.h"
#include "nodes/raft/membership.h"
#include "real/asio/directory_view.h"
#include "real/plumbd/node_defaults.h"
#include "real/plumbd/node_flags.h"
#include "real/plumbd/stores/etcd/membership_file.h"
#include "real/plumbd/stores/etcd/named_member.h"
#include "real/plumbd/stores/etcd/restored_directory.h"

namespace plumbline::process {
namespace {

constexpr std::size_t kUrlsOfFlagMax = 16;

struct GivenUrls {
  std::vector<std::string> texts;
  std::vector<etcd::Url> urls;
};

std::vector<std::string> split_at_commas(const std::string& list) {
  std::vector<std::string> items;
  for (std::size_t begin = 0; begin < list.size();) {
    const std::size_t end = std::min(list.find(',', begin), list.size());
    std::string item = list.substr(begin, end - begin);
    item.erase(0, item.find_first_not_of(' '));
    item.erase(item.find_last_not_of(' ') + 1);
    if (!item.empty()) items.push_back(std::move(item));
    begin = end + 1;
  }
  return items;
}

Error no_url(const std::string& flag, const std::string& text) {
  return invalid(flag + " " + text +
                 " is no URL; write it as http://HOST:PORT or https://HOST:PORT");
}

// unix://PATH, or unixs://PATH with TLS. The slashes are optional.
std::optional<etcd::Url> parse_socket_url(std::string_view text) {
  const bool has_tls = text.starts_with("unixs:");
  if (!has_tls && !text.starts_with("unix:")) return std::nullopt;
  text.remove_prefix(text.find(':') + 1);
  if (text.starts_with("//")) text.remove_prefix(2);
  if (text.empty() || !is_utf8(text)) return std::nullopt;
  return etcd::Url{has_tls, socket_address(text)};
}

bool is_on_network(const etcd::Url& url) { return socket_path_of(url.address).empty(); }

Result<GivenUrls> parse_given_urls(const std::string& flag, const std::string& list) {
  GivenUrls given{split_at_commas(list), {}};
  if (given.texts.empty() || given.texts.size() > kUrlsOfFlagMax) {
    return invalid(flag + " has " + std::to_string(given.texts.size()) + " URLs; give 1 to " +
                   std::to_string(kUrlsOfFlagMax));
  }
  for (const std::string& text : given.texts) {
    std::optional<etcd::Url> url = etcd::parse_url(text);
    if (!url && flag.find("-client-") != std::string::npos) url = parse_socket_url(text);
    if (!url) return no_url(flag, text);
    given.urls.push_back(*url);
  }
  return given;
}

// `texts` has only those that are advertised by default. The first of `urls` is the one that other
// members name to plumbctl, so sockets come last.
Result<GivenUrls> parse_client_urls(const EtcdFlags& etcd) {
  auto all = parse_given_urls("--listen-client-urls", etcd.listen_client_urls);
  if (!all) return all;
  if (!etcd.listen_client_http_urls.empty()) {
    auto http = parse_given_urls("--listen-client-http-urls", etcd.listen_client_http_urls);
    if (!http) return http;
    all->urls.insert(all->urls.end(), http->urls.begin(), http->urls.end());
  }
  std::stable_partition(all->urls.begin(), all->urls.end(), is_on_network);
  return all;
}

// A name that appears several times has several URLs. `etcdctl member add` prints no name for other
// members that have not started.
Result<std::vector<membership::Seat>> parse_initial_cluster(const std::string& list) {
  std::vector<membership::Seat> seats;
  std::set<std::string> addresses;
  for (const std::string& item : split_at_commas(list)) {
    const std::size_t equals = item.find('=');
    const std::string name = item.substr(0, equals);
    const bool is_ascii =
        std::all_of(name.begin(), name.end(), [](char c) { return c >= ' ' && c <= '~'; });
    if (equals == std::string::npos || !is_ascii) {
      return invalid("--initial-cluster " + item + ": write it as NAME=http://HOST:PORT, in ASCII");
    }
    const std::string text = item.substr(equals + 1);
    const std::optional<etcd::Url> url = etcd::parse_url(text);
    if (!url) return no_url("--initial-cluster", text);
    if (!addresses.insert(text_of(url->address)).second) {
      return invalid("--initial-cluster has the address of " + text +
                     " twice; correct one of them");
    }
    const auto known = std::find_if(seats.begin(), seats.end(),
                                    [&](const auto& seat) { return seat.name() == name; });
    membership::Seat& seat = known == seats.end() ? seats.emplace_back() : *known;
    seat.set_name(name);
    seat.add_peer_urls(text);
  }
  if (seats.size() <= raft::kMembersMax) return seats;
  return invalid("--initial-cluster has " + std::to_string(seats.size()) +
                 " members; the limit is " + std::to_string(raft::kMembersMax));
}

// Of a member whose data directory is empty.
Result<Naming> name_new_member(const EtcdFlags& etcd, bool joins) {
  const bool is_advertised = !etcd.initial_advertise_peer_urls.empty();
  const auto own =
      parse_given_urls("--initial-advertise-peer-urls",
                       is_advertised ? etcd.initial_advertise_peer_urls : etcd.listen_peer_urls);
  if (!own) return own.error();
  std::string alone;
  for (const std::string& url : own->texts) alone += etcd.name + "=" + url + ",";
  const auto seats =
      parse_initial_cluster(etcd.initial_cluster.empty() ? alone : etcd.initial_cluster);
  if (!seats) return seats.error();
  Naming naming;
  const membership::Seat* self = nullptr;
  for (const membership::Seat& seat : *seats) {
    if (seat.name() == etcd.name) {
      self = &seat;
    } else {
      naming.other_urls.insert(naming.other_urls.end(), seat.peer_urls().begin(),
                               seat.peer_urls().end());
    }
  }
  if (self == nullptr) {
    return invalid("--name " + etcd.name + " is not in --initial-cluster; correct one of them");
  }
  if (is_advertised && !etcd::share_an_address(self->peer_urls(), own->texts)) {
    return invalid("--initial-advertise-peer-urls has " + own->texts.front() +
                   ", but --initial-cluster has " + etcd.name + "=" + self->peer_urls(0) +
                   "; correct one of them");
  }
  if (etcd.initial_cluster_state == "new" && !joins) {
    naming.membership = found_cluster(etcd.name, *seats, etcd.initial_cluster_token);
  } else if (naming.other_urls.empty() && !joins) {
    return invalid(
        "--initial-cluster-state existing needs the other members in --initial-cluster; use the "
        "variables that `etcdctl member add` has printed");
  }
  naming.membership.set_name(etcd.name);
  return naming;
}

Status check_restart(const CLI::App& command, const EtcdFlags& etcd, const std::string& data,
                     const membership::Membership& stored) {
  const std::string belongs = "data directory " + data + " belongs to ";
  if (stored.name() != etcd.name) {
    return invalid(belongs + "member " + stored.name() + ", not to " + etcd.name +
                   "; correct --name or --data-dir");
  }
  if (command.count("--initial-cluster-token") != 0 && stored.founders() != 0 &&
      stored.token() != etcd.initial_cluster_token) {
    return invalid(belongs + "the cluster with the token " + stored.token() + ", not " +
                   etcd.initial_cluster_token +
                   "; correct --initial-cluster-token, or name an empty directory");
  }
  return {};
}

// For data without the file MEMBERS. A first member gets the same numbers from the same flags. One
// that was added takes them from its data, and learns the other addresses from its log and its
// peers.
Result<Naming> name_again(const EtcdFlags& etcd, const std::string& data,
                          const directory::Owner& owner, bool joins) {
  Result<Naming> naming = name_new_member(etcd, joins);
  if (!naming) return naming;
  membership::Membership& own = naming->membership;
  if (own.number() == 0) {
    own.set_number(owner.node.value);
    own.set_cluster(owner.cluster);
  }
  if (own.number() == owner.node.value && own.cluster() == owner.cluster) return naming;
  return invalid("data directory " + data +
                 " has a store that was started with --node, or its file MEMBERS is missing; start "
                 "it with the flags of its first start");
}

// With --no-bootstrap, an empty member waits for a leader, as with --initial-cluster-state
// existing.
Result<Naming> name_empty_member(const EtcdFlags& etcd, bool joins, bool no_bootstrap) {
  Result<Naming> naming = name_new_member(etcd, joins || no_bootstrap);
  if (!naming || joins || !no_bootstrap || !naming->other_urls.empty()) return naming;
  return invalid(
      "the data directory is empty, and --initial-cluster has no other member; check the "
      "directory, or leave out --no-bootstrap to create a cluster");
}

Result<Naming> name_member(const CLI::App& command, const EtcdFlags& etcd, const std::string& data,
                           bool no_bootstrap) {
  if (no_bootstrap && command.count("--restore") != 0) {
    return invalid(
        "--restore creates a cluster, which --no-bootstrap forbids; with the flags of etcd, leave "
        "out --no-bootstrap for the start that restores, and --restore afterwards");
  }
  const Result<membership::Membership> stored = read_membership(data);
  if (!stored && stored.error().code != Errc::kNotFound) return stored.error();
  if (stored && !stored->name().empty()) {
    if (const Status same = check_restart(command, etcd, data, *stored); !same) return same.error();
    return Naming{.membership = *stored, .other_urls = {}};
  }
  const bool joins = command.count("--join-to") != 0;
  if (!joins && is_restored_by_etcd(data)) {
    const Result<EtcdFlags> restored = with_restored_members(etcd, data);
    return restored ? name_new_member(*restored, joins) : restored.error();
  }
  if (const Status own = check_is_not_of_etcd(data); !own) return own.error();
  const auto view = real::DirectoryView::open(data, log::read_owner);
  if (!view && view.error().code == Errc::kNotFound)
    return name_empty_member(etcd, joins, no_bootstrap);
  const auto found = view ? directory::read_contents(view->place()) : view.error();
  if (!found) return found.error();
  return found->has_data ? name_again(etcd, data, found->owner(), joins)
                         : name_empty_member(etcd, joins, no_bootstrap);
}

// The transport has one address. It is the one that other machines reach, at the advertised port.
const etcd::Url& choose_peer_url(const std::vector<etcd::Url>& urls, const EtcdFlags& etcd) {
  const std::vector<std::string> advertised = split_at_commas(etcd.initial_advertise_peer_urls);
  const auto first = advertised.empty() ? std::nullopt : etcd::parse_url(advertised.front());
  const auto rank = [&](const etcd::Url& url) {
    return std::tuple(first && url.address == first->address,
                      first && url.address.port == first->address.port,
                      !is_loopback_host(url.address.host));
  };
  return *std::max_element(urls.begin(), urls.end(),
                           [&](const auto& a, const auto& b) { return rank(a) < rank(b); });
}

Address advertised_address(const etcd::Url& listens, const EtcdFlags& etcd) {
  const std::vector<std::string> advertised = split_at_commas(etcd.initial_advertise_peer_urls);
  const auto first = advertised.empty() ? std::nullopt : etcd::parse_url(advertised.front());
  return first ? first->address : reachable_address(listens.address);
}

Status check_advertised(const etcd::Url& listens, const EtcdFlags& etcd,
                        const std::vector<std::string>& join_to) {
  const Address own = advertised_address(listens, etcd);
  const bool is_given = !etcd.initial_advertise_peer_urls.empty();
  return refuse_wildcard(is_given ? "--initial-advertise-peer-urls" : "--listen-peer-urls",
                         is_given ? own : listens.address, own, join_to,
                         "--initial-advertise-peer-urls http://HOST:PORT");
}

// A listener on 0.0.0.0 also takes its port on all addresses of IPv6.
bool is_served_by_earlier(const std::vector<etcd::Url>& urls, std::size_t index) {
  const etcd::Url& url = urls[index];
  if (!is_on_network(url) || url.address.host.find(':') == std::string::npos) return false;
  for (std::size_t i = 0; i < index; ++i) {
    if (urls[i].address == Address{"0.0.0.0", url.address.port})
      return urls[i].is_https == url.is_https;
  }
  return false;
}

// As in etcd, the URLs decide where TLS is used. Returns the flags that therefore have no effect.
Result<std::vector<std::string>> follow_schemes(const std::vector<etcd::Url>& clients,
                                                const etcd::Url& peer, tls::Options& options) {
  std::vector<std::string> ignored;
  const auto follow = [&](bool is_https, tls::Settings& settings, const std::string& flag,
                          const std::string& prefix) -> Status {
    if (is_https && !settings.has_certificate()) {
      return invalid(flag + " has https, but there is no certificate; add " + prefix +
                     "cert-file and " + prefix + "key-file, or " + prefix + "auto-tls");
    }
    if (is_https) return {};
    if (!settings.cert_file.empty()) ignored.push_back(prefix + "cert-file");
    if (settings.automatic) ignored.push_back(prefix + "auto-tls");
    if (!settings.trusted_ca_file.empty()) ignored.push_back(prefix + "trusted-ca-file");
    if (settings.client_cert_auth) ignored.push_back(prefix + "client-cert-auth");
    settings = {};
    return {};
  };
  Status followed = follow(std::ranges::any_of(clients, &etcd::Url::is_https), options.clients,
                           "--listen-client-urls", "--");
  if (followed) followed = follow(peer.is_https, options.peers, "--listen-peer-urls", "--peer-");
  if (!followed) return followed.error();
  return ignored;
}

}  // namespace

Status check_is_not_of_etcd(const std::string& data) {
  std::error_code ignored;
  if (!std::filesystem::exists(data + "/member", ignored)) return {};
  return invalid("data directory " + data +
                 " has the files of etcd itself; run `etcdctl snapshot save etcd.db` while etcd "
                 "runs, stop it, and start each member once with an empty directory and `--restore "
                 "etcd.db`. If etcd was stopped cleanly, `--restore " +
                 data + "/member/snap/db` works too");
}

Status set_client_urls(const std::string& list, ReplicaSettings& settings) {
  if (list.empty()) return {};
  const auto given = parse_given_urls("--advertise-client-urls", list);
  if (!given) return given.error();
  settings.mvcc.members.client_urls = given->texts;
  return {};
}

Result<ReplicaSettings> understand_named(const CLI::App& command, ReplicaFlags flags,
                                         const EtcdFlags& etcd) {
  const auto clients = parse_client_urls(etcd);
  if (!clients) return clients.error();
  const auto peers = parse_given_urls("--listen-peer-urls", etcd.listen_peer_urls);
  if (!peers) return peers.error();
  const etcd::Url& peer = choose_peer_url(peers->urls, etcd);
  const auto ignored = follow_schemes(clients->urls, peer, flags.tls);
  if (!ignored) return ignored.error();
  const auto listens =
      parse_listen("--listen-peer-urls", text_of(peer.address), flags.may_be_public());
  if (!listens) return listens.error();
  for (const etcd::Url& url : clients->urls) {
    if (!is_on_network(url)) continue;
    const auto address =
        parse_listen("--listen-client-urls", text_of(url.address), flags.may_be_public());
    if (!address) return address.error();
  }
  if (flags.data.empty()) flags.data = etcd.data_dir.empty() ? etcd.name + ".etcd" : etcd.data_dir;
  // A member with a name does not look for its cluster; the leader calls it.
  const bool no_bootstrap = std::exchange(flags.bootstrap.no_bootstrap, false);
  Result<Naming> naming = name_member(command, etcd, flags.data, no_bootstrap);
  if (!naming) return naming.error();
  naming->forces_new_cluster = etcd.force_new_cluster;
  if (!flags.join_to.empty() && naming->membership.number() == 0) {
    if (const Status good = check_advertised(peer, etcd, flags.join_to); !good) return good.error();
  }

  // As the only member of a store, until it takes its seat.
  flags.node = 1;
  flags.peers = {"1=" + text_of(advertised_address(peer, etcd))};
  flags.listen_peers = text_of(peer.address);
  const etcd::Url& first = clients->urls.front();
  flags.listen = is_on_network(first) ? text_of(first.address) : "127.0.0.1:0";
  Result<ReplicaSettings> settings = understand(flags);
  if (!settings) return settings;
  if (naming->membership.number() != 0) take_seat(naming->membership, *settings);
  // A first member that has kept only its file MEMBERS must not create the cluster again.
  if (no_bootstrap && !is_restored_by_etcd(flags.data)) settings->options.join = true;
  if (std::optional<Joining>& joining = settings->joining) {
    joining->node = {};
    joining->has_data = naming->membership.number() != 0;
  }
  settings->naming = std::move(*naming);
  settings->options.client_address = first.address;
  settings->options.name = etcd.name;
  const EtcdFlags unset;
  if (etcd.listen_peer_urls == unset.listen_peer_urls && etcd.initial_cluster.empty() &&
      etcd.initial_advertise_peer_urls.empty() && !etcd.force_new_cluster)
    settings->options.listen_first = {};
  settings->options.heals = etcd.heal;
  settings->without_effect = *ignored;
  for (const etcd::Url& url : clients->urls) {
    if (!url.is_https) settings->plain_client_addresses.push_back(url.address);
  }
  for (std::size_t i = 1; i < clients->urls.size(); ++i) {
    if (is_served_by_earlier(clients->urls, i)) continue;
    settings->options.other_client_addresses.push_back(clients->urls[i].address);
  }
  for (std::size_t i = 0; i < peers->urls.size(); ++i) {
    if (&peers->urls[i] == &peer) continue;
    settings->without_effect.push_back("--listen-peer-urls " + peers->texts[i]);
  }
  const bool has_fixed_port = first.address.port != 0 || !is_on_network(first);
  if (has_fixed_port) settings->mvcc.members.client_urls = clients->texts;
  const Status advertised = set_client_urls(etcd.advertise_client_urls, *settings);
  return advertised ? settings : advertised.error();
}

}  // namespace plumbline::process
