#include "real/plumbctl/store.h"

#include <algorithm>
#include <cstdlib>

#include "nodes/base/typed_text.h"
#include "nodes/world/address.h"
#include "real/plumbctl/old_nodes.h"
#include "real/plumbctl/stores/table.h"

namespace plumbline::ctl {

namespace {

void refuse_two_stores(const std::vector<diagnosis::Report>& reports) {
  const diagnosis::Report* first = nullptr;
  for (const diagnosis::Report& one : reports) {
    if (!one.is_named || one.store == 0) continue;
    if (first == nullptr) first = &one;
    if (first->store == one.store) continue;
    throw Failure{Outcome::kRefused,
                  first->server + " and " + one.server +
                      " have different stores, so nothing was done; see `plumbctl status`, or name "
                      "only servers of one store"};
  }
}

std::vector<diagnosis::Report> ask_ring(Session& session) {
  std::vector<diagnosis::Report> reports;
  const std::vector<Address>& servers = session.servers();
  const auto replies = session.call_each(servers, {"GET", "/status"}, kPatience);
  for (std::size_t i = 0; i < servers.size(); ++i) {
    if (auto report = diagnosis::report_of_ring(text_of(servers[i]), replies[i].body))
      reports.push_back(std::move(*report));
  }
  return reports;
}

// Sets the store's secret, and makes sure that the named servers have one store.
Store opened(Store store) {
  const char* const name = store.kind->secret_variable;
  if (const char* const secret = name == nullptr ? nullptr : std::getenv(name))
    store.session.set_token(std::string(trimmed(secret)));
  if (store.need == Need::kDiagnosis) return store;
  Session& session = store.session;
  if (store.servers.empty() && session.servers().size() > 1) {
    const auto ask = [&](Yield& yield) { return reports_of(session.ask_named(yield, kPatience)); };
    store.reports = store.kind->has_group ? session.call(ask) : ask_ring(session);
  }
  refuse_two_stores(store.reports);
  return store;
}

// For a server whose answer to GET /version names no kind of store.
Failure failure_without_kind(const ServerStatus& server) {
  const int status = server.version.status;
  const std::string address = text_of(server.address);
  if (status == 200 || status == 404 || status == 501) {
    return {Outcome::kRefused, address + " names no store at /version; correct --servers, or let " +
                                   "the proxy pass that path. If it is a node of Plumbline, it " +
                                   describe_old_node()};
  }
  return {status >= 500 ? Outcome::kUnreachable : Outcome::kRefused,
          address + ": " + reason_of(server.version)};
}

const StoreKind* kind_by_http(const std::vector<ServerStatus>& servers) {
  for (const ServerStatus& server : servers) {
    if (const StoreKind* const kind = kind_in_version(server.version)) return kind;
  }
  return nullptr;
}

// Returns null if the servers are no URLs, or if none of them speaks HTTP.
const StoreKind* kind_at_urls(Session& session) {
  if (!session.has_urls()) return nullptr;
  const auto servers =
      session.call([&](Yield& yield) { return session.ask_versions(yield, kPatience); });
  refuse_old_nodes(servers);
  if (const StoreKind* const kind = kind_by_http(servers)) return kind;
  for (const ServerStatus& server : servers) {
    if (server.version.status != 0) throw failure_without_kind(server);
  }
  return nullptr;
}

Store ask_servers(Session& session, Need need, Duration patience) {
  Store store{session, &store_kinds().back(), need, session.call([&](Yield& yield) {
                return need == Need::kLeader ? session.wait_for_leader(yield, patience)
                                             : session.ask_all(yield, patience);
              })};
  refuse_old_nodes(store.servers);
  store.reports = reports_of(store.servers);
  const auto waits = [](const diagnosis::Report& one) { return !one.waits_for.empty(); };
  if (!store.reports.empty() && std::ranges::all_of(store.reports, waits))
    throw Failure{Outcome::kUnreachable,
                  sentence_of(diagnosis::diagnose(store.reports).findings.front())};
  store.servers = of_own_store(std::move(store.servers));
  // If the list mixes kinds, the earliest row counts.
  for (const ServerStatus& server : store.servers) {
    if (server.status) store.kind = std::min(store.kind, &kind_of(*server.status));
  }
  if (!reachable(store.servers).empty()) return opened(store);
  const StoreKind* const kind = kind_by_http(store.servers);
  if (kind == nullptr)
    throw Failure{Outcome::kUnreachable,
                  "no server can be reached: " + why_unreachable(store.servers)};
  if (!kind->has_group) return opened({session, kind, need, {}});
  throw Failure{Outcome::kUnreachable,
                "only HTTP reaches this store, as through a proxy; name a member itself, or write "
                "http:// before the proxy for commands about keys"};
}

}  // namespace

Store find_store(Session& session, Need need, Duration patience) {
  const StoreKind* const kind = kind_at_urls(session);
  if (kind != nullptr && !kind->has_group) return opened({session, kind, need, {}});
  return ask_servers(session, need, patience);
}

Store find_store_for_http(Session& session, Need need) {
  const StoreKind* const kind = kind_at_urls(session);
  return kind != nullptr ? opened({session, kind, need, {}})
                         : ask_servers(session, need, kPatience);
}

Store with_statuses(const Store& store) {
  if (!store.servers.empty() || !store.kind->has_group) return store;
  return ask_servers(store.session, store.need, kPatience);
}

std::vector<Address> addresses_of(const Store& store) {
  if (store.servers.empty()) return store.session.servers();
  std::vector<ServerStatus> servers = store.servers;
  std::erase_if(
      servers, [&](const auto& one) { return !one.status || &kind_of(*one.status) != store.kind; });
  std::stable_partition(servers.begin(), servers.end(),
                        [](const ServerStatus& one) { return one.status->group_identity() != 0; });
  std::stable_partition(servers.begin(), servers.end(), is_leader);
  std::vector<Address> addresses;
  for (const ServerStatus& server : servers) {
    if (server.status->group_identity() == servers.front().status->group_identity())
      addresses.push_back(server.address);
  }
  return addresses;
}

void require_leader(const Store& store) {
  if (!has_leader(store.servers) && std::ranges::none_of(store.servers, &ServerStatus::forwards))
    throw Failure{Outcome::kUnreachable, why_no_leader(store.servers)};
}

}  // namespace plumbline::ctl
