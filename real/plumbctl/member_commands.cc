#include <algorithm>
#include <memory>

#include "nodes/base/parse_number.h"
#include "nodes/world/address.h"
#include "real/plumbctl/commands.h"
#include "real/plumbctl/members.h"
#include "real/plumbctl/stores/table.h"

namespace plumbline::ctl {
namespace {

constexpr Duration kPauseBetweenTries = milliseconds(100);

// Arguments as they were typed.
struct MemberFlags : MemberName {
  std::string added;  // NODE=HOST:PORT
  bool learner = false;
  bool accepts_loss = false;
};

Cluster find_group(Session& session) {
  const Store store = look(session, Need::kLeader);
  return store.kind->group(store);
}

std::string nodes_of(const Cluster& cluster) {
  std::string text;
  for (const Member& member : cluster.members) {
    text += (text.empty() ? "" : ", ") + std::to_string(member.node.value);
  }
  return text;
}

// A node has two replicas while one replaces the other.
Member find_member(const Cluster& cluster, const MemberName& asked) {
  const std::string node = "node " + std::to_string(asked.node);
  std::vector<Member> found;
  for (const Member& member : cluster.members) {
    const bool is_replica = asked.replica == 0 || member.replica.value == asked.replica;
    if (member.node.value == asked.node && is_replica) found.push_back(member);
  }
  if (found.size() == 1) return found.front();
  if (found.size() > 1) {
    throw Failure{Outcome::kRefused,
                  node + " has two replicas, " + std::to_string(found[0].replica.value) + " and " +
                      std::to_string(found[1].replica.value) + "; name one with --replica"};
  }
  const std::string replica =
      asked.replica == 0 ? "" : " with replica " + std::to_string(asked.replica);
  throw Failure{Outcome::kRefused,
                node + replica + " is no member; members are on nodes " + nodes_of(cluster)};
}

struct NewMember {
  NodeId node;
  std::string address;
};

NewMember parse_new_member(const std::string& text) {
  const std::size_t equals = std::min(text.find('='), text.size());
  const std::uint32_t number = parse_number<std::uint32_t>(text.substr(0, equals)).value_or(0);
  const auto address =
      parse_address(std::string_view(text).substr(std::min(equals + 1, text.size())));
  if (number != 0 && address && address->port != 0)
    return NewMember{NodeId(number), text_of(*address)};
  throw Failure{Outcome::kUsage, "\"" + text +
                                     "\" is not NODE=HOST:PORT, with the address where the other"
                                     " members reach the node"};
}

std::string name_of(ReplicaId replica, NodeId node) {
  return "Replica " + std::to_string(replica.value) + " on node " + std::to_string(node.value);
}

std::string peers_line(const NewMember& added) {
  return std::to_string(added.node.value) + "=" + added.address;
}

std::string program_of(const std::string& store) {
  const char* const program = kind_named(store).program;
  return program != nullptr ? program : "plumbd replica --store " + store;
}

std::string start_command(const Cluster& cluster, const NewMember& added) {
  std::string peers;
  for (const auto& [peer, address] : cluster.addresses) {
    const bool is_member = std::ranges::count(cluster.members, peer, &Member::node) != 0;
    if (is_member && peer != added.node) peers += std::to_string(peer.value) + "=" + address + ",";
  }
  return program_of(cluster.store) + " --node " + std::to_string(added.node.value) +
         " --join --replica " + std::to_string(cluster.next_replica.value) +
         " --data DIRECTORY --listen HOST:PORT --peer " + peers + peers_line(added);
}

// What the operator has to do now.
std::string next_steps(const Cluster& cluster, const NewMember& added) {
  std::string text;
  // The flags and files of a member override the log.
  const bool is_logged = cluster.logs_addresses && !cluster.addresses.contains(added.node);
  if (!is_logged && address_of(cluster, added.node) != added.address) {
    text += "Add this line to the peers file of every other member, and send each a SIGHUP:\n  " +
            peers_line(added) + "\n";
  }
  return text + "Start the node with an empty data directory:\n  " + start_command(cluster, added) +
         "\n";
}

Report add_member(Session& session, const Cluster& cluster, const NewMember& added,
                  client::MemberChange change, bool force, const std::string& when_it_votes) {
  change.replica = cluster.next_replica;
  change.node = added.node;
  change.address = added.address;
  Report report = change_members(session, cluster, change, force);
  if (report.outcome != Outcome::kDone) return report;
  report.fields = {{"node", change.node.value}, {"replica", change.replica.value}};
  report.fields["peers_line"] = peers_line(added);
  report.fields["command"] = start_command(cluster, added);
  report.text = name_of(change.replica, change.node) + " is a member now. " + when_it_votes + "\n" +
                next_steps(cluster, added);
  return report;
}

Report run_add(Session& session, const MemberFlags& asked) {
  const auto added = parse_new_member(asked.added);
  const Cluster cluster = find_group(session);
  const auto& members = cluster.members;
  if (std::any_of(members.begin(), members.end(),
                  [&](const Member& member) { return member.node == added.node; })) {
    const std::string node = std::to_string(added.node.value);
    return {Outcome::kRefused, "node " + node +
                                   " is a member already; if it has lost its disk, use `plumbctl"
                                   " members replace " +
                                   node + "`"};
  }
  client::MemberChange change;
  if (!asked.learner) change.kind = client::MemberChange::Kind::kAddVoter;
  return add_member(session, cluster, added, change, asked.force,
                    asked.learner ? "It votes after `plumbctl members promote`."
                                  : "It votes as soon as it has all data.");
}

bool runs_with_data(const Cluster& cluster, const Member& member) {
  return member.status && member.status->group_identity() == cluster.identity;
}

Report run_replace(Session& session, const MemberFlags& asked) {
  const Store store = look(session, Need::kLeader);
  const Cluster cluster = store.kind->group(store);
  const auto replaced = find_member(cluster, asked);
  const std::string same =
      std::to_string(replaced.node.value) + "=" + address_of(cluster, replaced.node);
  const auto added = parse_new_member(asked.added.empty() ? same : asked.added);
  // The leader refuses to give up data that it can see, but a silent node may still have its disk.
  const bool gives_up_disk = added.node == replaced.node && !runs_with_data(cluster, replaced);
  if (gives_up_disk && !asked.accepts_loss && store.kind->lost_with != nullptr) {
    if (const std::string lost = store.kind->lost_with(store, replaced.node); !lost.empty()) {
      return {Outcome::kRefused,
              "only the disk of node " + std::to_string(replaced.node.value) +
                  " may have some acknowledged writes of " + lost +
                  "; start the node on that disk, or add --accept-loss to give it up"};
    }
  }
  client::MemberChange change;
  change.kind = client::MemberChange::Kind::kAddVoter;
  change.replaces = replaced.replica;
  return add_member(session, cluster, added, change, asked.force,
                    "When it has all data, it votes and replica " +
                        std::to_string(replaced.replica.value) + " leaves.");
}

Report change_member(Session& session, const Cluster& cluster, const MemberName& asked,
                     client::MemberChange::Kind kind, const std::string& done) {
  const auto member = find_member(cluster, asked);
  client::MemberChange change;
  change.kind = kind;
  change.replica = member.replica;
  Report report = change_members(session, cluster, change, asked.force);
  report.fields = {{"node", member.node.value}, {"replica", member.replica.value}};
  if (report.outcome == Outcome::kDone) {
    report.text = name_of(member.replica, member.node) + " " + done + "\n";
  }
  return report;
}

Report run_remove(Session& session, const MemberFlags& asked) {
  const Store store = look(session, Need::kLeader);
  return store.kind->remove_member(store, asked);
}

Report run_promote(Session& session, const MemberFlags& asked) {
  return change_member(session, find_group(session), asked, client::MemberChange::Kind::kPromote,
                       "votes now.");
}

Report run_refill(Session& session, const MemberFlags& asked) {
  const Store store = look(session, Need::kAnyServer);
  if (store.kind->refill == nullptr)
    return {Outcome::kRefused, "only a hash ring is refilled by hand; see `plumbctl status`"};
  if (asked.accepts_loss) return store.kind->refill(store);
  return {Outcome::kRefused,
          "a refill loses the writes that only the lost disks have, and an old copy may bring "
          "deleted keys back; to accept that, add --accept-loss"};
}

Report list_members(Session& session) {
  const Store store = look(session, Need::kAnyServer);
  return store.kind->list_members(store);
}

// A change that an earlier command began may still be in progress, or may end between the look at
// the members and the request. The request then has no effect, and is repeated with the members as
// they are by then.
template <typename Run>
Report run_after_others(Session& session, const MemberFlags& asked, Run run) {
  Report report = run(session, asked);
  while ((report.text == kChangePending || report.text == kMembersDiffer) &&
         session.pause(kPauseBetweenTries)) {
    Report next = reported([&] { return run(session, asked); });
    if (next.outcome == Outcome::kUnreachable) break;
    report = std::move(next);
  }
  return report;
}

Report run_transfer(Session& session, const MemberFlags& asked) {
  const Cluster cluster = find_group(session);
  const ReplicaId to = asked.node == 0 ? ReplicaId() : find_member(cluster, asked).replica;
  if (to && asked.node == cluster.leader.value) {
    return {Outcome::kDone, "Node " + std::to_string(asked.node) + " leads already.\n"};
  }
  // The leader gives up after one election timeout, which a busy follower can miss. It takes no
  // writes meanwhile, so the number of tries is small.
  constexpr int kTriesMax = 4;
  Report report = transfer_leadership(session, cluster, to);
  for (int tries = 1;
       tries < kTriesMax && report.text == kMemberLags && session.pause(kPauseBetweenTries);
       ++tries) {
    Report next = transfer_leadership(session, cluster, to);
    if (next.outcome != Outcome::kUnreachable) report = std::move(next);
  }
  if (report.outcome != Outcome::kDone) return report;
  const NodeId leader = find_group(session).leader;
  report.fields["leader"] = leader.value;
  report.text = "Node " + std::to_string(leader.value) + " leads now.\n";
  return report;
}

}  // namespace

Report remove_from_group(const Store& store, const MemberName& asked) {
  return change_member(store.session, group_with_leader(store), asked,
                       client::MemberChange::Kind::kRemove,
                       "is no longer a member. Stop its process and delete its data directory.");
}

void add_member_commands(CLI::App& app, CommonFlags& flags, Report& report) {
  const auto asked = std::make_shared<MemberFlags>();
  const auto add = [&](CLI::App& parent, const char* name, const char* what, auto run) {
    CLI::App* const command = parent.add_subcommand(name, what);
    add_common_flags(*command, flags);
    command->callback([&flags, &report, asked, run] {
      report = with_session(
          flags, [&](Session& session) { return run_after_others(session, *asked, run); });
    });
    return command;
  };
  const auto add_for_member = [&](CLI::App& parent, const char* name, const char* what, auto run) {
    CLI::App* const command = add(parent, name, what, run);
    command->add_option("NODE", asked->node, "the member's node")->required();
    command->add_option("--replica", asked->replica, "which replica, if the node has two");
    return command;
  };
  add(app, "transfer", "Hand leadership over", run_transfer)
      ->add_option("NODE", asked->node, "the next leader (default: the member that lags least)");

  CLI::App* const members = app.add_subcommand("members", "List the members, or change them");
  add_common_flags(*members, flags);
  members->require_subcommand(0, 1);
  members->callback([&flags, &report, members] {
    if (members->get_subcommands().empty()) report = with_session(flags, list_members);
  });
  CLI::App* const added = add(*members, "add", "Add a member on another node", run_add);
  added
      ->add_option("MEMBER", asked->added,
                   "NODE=HOST:PORT: the node, and where other members reach it")
      ->required();
  added->add_flag("--learner", asked->learner, "it gets all data, and votes after `promote`");
  CLI::App* const replace =
      add_for_member(*members, "replace", "Replace a member by a new one", run_replace);
  replace->add_option(
      "NEW", asked->added,
      "NODE=HOST:PORT of the new member (default: the same node, with an empty disk)");
  replace->add_flag("--accept-loss", asked->accepts_loss,
                    "of the writes of a partition that only the former disk has");
  add_for_member(*members, "remove", "Remove a member", run_remove);
  add_for_member(*members, "promote", "Let a learner vote", run_promote);
  for (CLI::App* const change : members->get_subcommands({}))
    change->add_flag("--force", asked->force, "even if it costs the quorum, or a member's address");
  add(*members, "refill", "Let a hash ring go on without the data of lost disks", run_refill)
      ->add_flag("--accept-loss", asked->accepts_loss, "of the writes that only those disks have");
}

}  // namespace plumbline::ctl
