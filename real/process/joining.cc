#include "real/process/joining.h"

#include "nodes/base/host.h"
#include "real/asio/address.h"
#include "real/asio/data_directory.h"
#include "real/asio/server_name.h"
#include "real/process/log_line.h"
#include "real/process/node_flags.h"
#include "real/process/stores/table.h"
#include "real/tls/node_tls.h"

namespace plumbline::process {

Result<Contacts> parse_contacts(const std::vector<std::string>& texts, const tls::Options& own) {
  Contacts contacts{.servers = {}, .has_tls = own.clients.has_certificate()};
  for (const std::string& text : texts) {
    const Result<real::ServerName> server = real::parse_server(text);
    if (!server) return invalid("--join-to " + server.error().detail);
    contacts.servers.push_back(server->address);
    if (!server->scheme.empty()) contacts.has_tls = server->scheme == "https";
  }
  return contacts;
}

Status check_own_address(const Address& own, const Contacts& contacts) {
  const Result<bool> is_local = real::is_loopback(contacts.servers.front());
  if (own.port != 0 && (!is_loopback_host(own.host) || !is_local || *is_local)) return {};
  return invalid(
      "--join-to needs --listen-peers HOST:PORT, with an address of this machine that "
      "the other nodes reach");
}

Status ask_store(const Contacts& contacts, const tls::Options& own,
                 const std::vector<Address>& listens, Duration patience,
                 const std::function<Status(Yield&, World&)>& attempt) {
  const Result<tls::NodeTls> tls =
      contacts.has_tls ? tls::NodeTls::open(own, /*calls_servers=*/true, {}) : tls::NodeTls();
  if (!tls) return tls.error();
  real::EventLoop loop;
  trace::NullSink silent;
  const auto machine =
      real::AsioWorld::open(loop, {.encryption = {.servers = tls->encryption().servers}}, silent);
  if (!machine) return machine.error();
  World& world = contacts.has_tls ? (*machine)->tls_world() : (*machine)->world();
  for (const Address& address : listens) {
    if (const auto listener = world.streams.listen(address); !listener) return listener.error();
  }
  Status done;
  world.tasks.spawn("join", [&](Yield& yield) {
    done = startup::repeat_join(yield, world, patience, attempt,
                                [](const std::string& line) { log_line("info", line); });
    loop.stop();
  });
  loop.run();
  (*machine)->stop();
  return done;
}

Status join_group(ReplicaSettings& settings) {
  if (!settings.joining) return {};
  Joining& joining = *settings.joining;
  const auto secret = kind_named(settings.store).admin_secret;
  if (joining.token.empty() && secret != nullptr) joining.token = secret(settings);
  replica::ReplicaOptions& options = settings.options;
  const Address own = settings.book.at(options.log.identity.node);
  const startup::Attempt join = startup::prepare_join(
      {joining.contacts.servers, settings.store, joining.node, joining.has_data, joining.token},
      options, settings.book, joining.joined);
  const auto attempt = [&](Yield& yield, World& world) {
    Status joined = join(yield, world);
    if (joining.joined.contact) joining.identity = joining.joined.contact->identity.value;
    joining.learned = joining.joined.learned;
    return joined;
  };
  if (joining.has_data) {
    static_cast<void>(ask_store(joining.contacts, settings.tls, {}, {}, attempt));
    return {};
  }
  if (Status usable = check_own_address(own, joining.contacts); !usable) return usable;
  if (const auto lock = real::DirectoryLock::acquire(settings.data); !lock) return lock.error();
  std::vector<Address> listens = options.other_client_addresses;
  listens.insert(listens.end(), {options.client_address, settings.listen_peers});
  Status done = ask_store(joining.contacts, settings.tls, listens, kJoinPatience, attempt);
  settings.cluster = options.log.identity.cluster;
  return done;
}

}  // namespace plumbline::process
