#include "real/plumbd/joining.h"

#include "nodes/base/host.h"
#include "nodes/log/owner.h"
#include "nodes/service/startup/occasion.h"
#include "real/asio/address.h"
#include "real/asio/data_directory.h"
#include "real/asio/directory_view.h"
#include "real/asio/server_name.h"
#include "real/plumbd/log_line.h"
#include "real/plumbd/node_flags.h"
#include "real/plumbd/stores/table.h"
#include "real/plumbd/supervisor.h"
#include "real/plumbd/waiting_file.h"
#include "real/tls/node_tls.h"

namespace plumbline::process {
namespace {

// Runs `task` on a machine without a directory, and without a port for peers.
Status run_without_node(real::AsioWorldOptions options, const Contacts& contacts,
                        const tls::Options& own, const std::vector<Address>& listens,
                        const startup::Host::Task& task) {
  const bool has_tls = contacts.has_tls && !contacts.servers.empty();
  if (has_tls) {
    const auto ciphers = tls::ciphers_for_join(
        own, [](const Notice& notice) { log_line("warning", "this node " + notice.text); });
    if (!ciphers) return ciphers.error();
    options.encryption.servers = *ciphers;
  }
  real::EventLoop loop;
  trace::NullSink silent;
  const auto opened = real::AsioWorld::open(loop, std::move(options), silent);
  if (!opened) return opened.error();
  real::AsioWorld& machine = **opened;
  for (const Address& address : listens) {
    if (const auto listener = machine.world().streams.listen(address); !listener)
      return listener.error();
  }
  const auto route = [&machine](NodeId node, const Address& address) {
    machine.set_peer(node, address);
    return real::route_through_peer_port(node);
  };
  Status done;
  std::shared_ptr<void> kept;
  machine.world().tasks.spawn("join", [&](Yield& yield) {
    done = task(yield, {has_tls ? machine.tls_world() : machine.world(), machine.world(), route},
                kept);
    loop.stop();
  });
  loop.run();
  machine.stop();
  return done;
}

void log_waiting(bool has_no_end, const std::string& line) {
  log_line("info", line);
  if (has_no_end) announce_waiting(line);
}

}  // namespace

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
                 const std::function<Status(Yield&, World&)>& attempt,
                 const ServeMeanwhile& serve) {
  const auto task = [&](Yield& yield, const auto& outside, std::shared_ptr<void>& kept) -> Status {
    if (serve) {
      const Result<std::shared_ptr<void>> served = serve(outside.listener);
      if (!served) return served.error();
      kept = *served;
    }
    return startup::repeat_join(yield, outside.caller, patience, attempt,
                                std::bind_front(log_waiting, patience == startup::kWithoutEnd));
  };
  if (!serve) return run_without_node({}, contacts, own, listens, task);
  const auto tls = tls::NodeTls::open(own, /*calls_servers=*/false, {});
  if (!tls) return tls.error();
  return run_without_node({.encryption = tls->encryption()}, contacts, own, listens, task);
}

startup::Plan plan_of(ReplicaSettings& settings) {
  const Joining joining = settings.joining.value_or(Joining());
  const auto secret = kind_named(settings.store).admin_secret;
  return {.options = settings.options,
          .book = settings.book,
          .directory = settings.data,
          .join = {.servers = joining.contacts.servers,
                   .store = settings.store,
                   .node = joining.node,
                   .token = joining.token.empty() && secret != nullptr ? secret(settings)
                                                                       : joining.token,
                   .expected = settings.bootstrap.expected,
                   .waits = settings.bootstrap.waits()},
          .backup = settings.backup.get(),
          .forces_new_cluster = settings.naming && settings.naming->forces_new_cluster};
}

JoiningHost::JoiningHost(const ReplicaSettings& settings)
    : given_(settings), waiting_(std::make_shared<WaitingFile>(settings.data)) {}

std::optional<directory::Contents> JoiningHost::read_directory() {
  const auto view = real::DirectoryView::open(given_.data, log::read_owner);
  auto found = view ? directory::read_contents(view->place()) : view.error();
  // The node reports any other error when it opens the directory.
  if (!found) return directory::Contents{.has_data = found.error().code != Errc::kNotFound};
  if (!found->has_data) return *found;
  const auto lock = real::DirectoryLock::acquire_existing(given_.data, /*is_exclusive=*/false);
  if (!lock) return std::nullopt;
  // A `plumbd init` that has failed may have removed its files just before it gave up the lock.
  found = directory::read_contents(view->place());
  if (!found) return directory::Contents{.has_data = true};
  found->is_unfinished = startup::is_unfinished(*view->place().store);
  return *found;
}

Status JoiningHost::run_outside(Purpose purpose, const Task& task) {
  const Contacts contacts = given_.joining.value_or(Joining()).contacts;
  real::AsioWorldOptions options{
      .self = given_.options.log.identity.node, .cluster = given_.cluster, .kind = given_.store};
  std::vector<Address> listens;
  if (purpose == Purpose::kJoin) {
    Status usable = contacts.servers.empty()
                        ? Status()
                        : check_own_address(given_.book.at(options.self), contacts);
    if (!usable) return usable;
    if (const auto lock = real::DirectoryLock::acquire(given_.data); !lock) return lock.error();
    listens = given_.options.other_client_addresses;
    listens.insert(listens.end(), {given_.options.client_address, given_.listen_peers});
  }
  const bool meets_peers = given_.bootstrap.waits() || given_.bootstrap.is_init;
  const Result<real::Encryption> own = meets_peers ? encryption() : real::Encryption();
  if (!own) return own.error();
  options.encryption = *own;
  Status done = run_without_node(std::move(options), contacts, given_.tls, listens, task);
  waiting_->remove();
  return done;
}

void JoiningHost::leave_status(const wire::Status& status) { waiting_->write(status); }

std::optional<wire::Status> JoiningHost::read_waiting_status() { return waiting_->read(); }

void JoiningHost::report_waiting(const std::string& line) {
  log_waiting(given_.bootstrap.waits(), line);
}

}  // namespace plumbline::process
