#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "nodes/partition/placement/policy.h"
#include "nodes/partition/placement/range.h"
#include "real/plumbctl/commands.h"
#include "real/plumbctl/members.h"
#include "real/plumbctl/stores/partition/binlog_command.h"
#include "real/plumbctl/stores/partition/partition_files.h"
#include "real/plumbctl/stores/partition/partitions.h"
#include "real/plumbctl/stores/partition/planner_commands.h"

namespace plumbline::ctl {
namespace {

// A move may copy much data.
constexpr double kControlSeconds = 3600;
constexpr const char* kNeedsId = "give the id of a partition, or a vacant group with --group";

struct PartitionWords {
  std::uint64_t id = 0;
  std::optional<std::string> start;
  std::string end;
  std::vector<std::string> keys;
  std::vector<std::uint32_t> nodes;
  std::uint32_t node = 0;
  std::uint32_t group = 0;
  bool accept_loss = false;
  bool force = false;
  std::string policy = "raft";
  std::vector<std::string> stages;
  bool purge = false;
  std::string path;
  std::optional<std::string> binlog;
  std::uint64_t from = 0;
  bool follow = false;
  std::optional<std::string> resume;
  bool all = false;
  bool cancel = false;
};

using RunOnPartitions = Report (*)(Session&, const PartitionWords&);

template <class Response, class Show>
Report call_control(Session& session, const char* method,
                    const google::protobuf::MessageLite& request, Show show) {
  return with_partitions(session, [&](Yield& yield, partition::Client& store) {
    const http2::Reply reply =
        store.control(yield, method, request.SerializeAsString(), session.deadline());
    Response response;
    if (!reply.status.ok() || !response.ParseFromString(reply.message))
      return control_failure(reply);
    Report report;
    show(response, report);
    return report;
  });
}

std::vector<mkv::Partition> ranges_in(const mkv::Partitions& found) {
  std::vector<mkv::Partition> all(found.partitions().begin(), found.partitions().end());
  all.insert(all.end(), found.vacant().begin(), found.vacant().end());
  return all;
}

Report change_partitions(Session& session, const char* method,
                         const google::protobuf::MessageLite& request) {
  return call_control<mkv::Partitions>(session, method, request,
                                       [](const mkv::Partitions& found, Report& report) {
                                         show_partitions(ranges_in(found), report);
                                       });
}

// The text is "node N", `before`, the position, and `after`.
Report ask_for_position(Session& session, const char* method,
                        const google::protobuf::MessageLite& request, const std::string& before,
                        const std::string& after) {
  return call_control<mkv::Position>(
      session, method, request, [&](const mkv::Position& at, Report& report) {
        report.text = "node " + std::to_string(at.node()) + before + " up to position " +
                      std::to_string(at.position()) + ", timestamp " +
                      std::to_string(at.timestamp()) + after + "\n";
        report.fields = {
            {"node", at.node()}, {"position", at.position()}, {"timestamp", at.timestamp()}};
      });
}

Report add_partition(Session& session, const PartitionWords& words) {
  const auto policy = placement::parse_policy(words.policy);
  if (!policy) return {Outcome::kUsage, "--policy: " + policy.error().detail};
  mkv::AddPartitionRequest request;
  request.set_id(words.id);
  placement::set_range(request, {words.start.value_or(""), words.end});
  request.set_policy(*policy);
  for (const std::uint32_t node : words.nodes) request.add_nodes(node);
  for (const std::string& stage : words.stages) request.add_stages(stage);
  return change_partitions(session, "AddPartition", request);
}

Report remove_partition(Session& session, const PartitionWords& words) {
  mkv::RmPartRequest request;
  request.set_id(words.id);
  if (words.start) request.set_start(*words.start);
  request.set_end(words.end);
  request.set_purge(words.purge);
  return call_control<mkv::Partitions>(
      session, "RmPart", request, [&](const mkv::Partitions&, Report& report) {
        report.text = words.purge
                          ? "removed, with the values\n"
                          : "removed; the values stay for a partition that is added there\n";
      });
}

Report split_partition(Session& session, const PartitionWords& words) {
  mkv::SplitRequest request;
  request.set_id(words.id);
  for (const std::string& key : std::set(words.keys.begin(), words.keys.end()))
    request.add_keys(key);
  return change_partitions(session, "Split", request);
}

Report merge_partitions(Session& session, const PartitionWords& words) {
  mkv::MergeRequest request;
  request.set_id(words.id);
  return change_partitions(session, "Merge", request);
}

Report move_partition(Session& session, const PartitionWords& words) {
  mkv::MoveRequest request;
  request.set_id(words.id);
  for (const std::uint32_t node : words.nodes) request.add_nodes(node);
  request.set_force(words.force);
  return change_partitions(session, "Move", request);
}

Report promote_replica(Session& session, const PartitionWords& words) {
  if (words.id == 0 && words.group == 0) return {Outcome::kUsage, kNeedsId};
  if (!words.accept_loss) {
    return {Outcome::kRefused,
            "a promotion loses the acknowledged writes that node " + std::to_string(words.node) +
                " lacks; start the other nodes of the partition, or add --accept-loss"};
  }
  mkv::PromoteRequest request;
  request.set_group(words.group);
  request.set_id(words.id);
  request.set_node(words.node);
  return ask_for_position(
      session, "Promote", request, " continues the partition, with the changes",
      "; any later ones are lost, also parts of transactions across partitions");
}

Report reset_partition(Session& session, const PartitionWords& words) {
  if (words.id == 0 && words.group == 0) return {Outcome::kUsage, kNeedsId};
  mkv::ResetRequest request;
  request.set_id(words.id);
  request.set_group(words.group);
  request.set_accept_loss(words.accept_loss);
  return change_partitions(session, "Reset", request);
}

Report drain_node(Session& session, const PartitionWords& words) {
  mkv::DrainRequest request;
  request.set_node(words.node);
  request.set_force(words.force);
  request.set_accept_loss(words.accept_loss);
  return change_partitions(session, "Drain", request);
}

Report snapshot_partition(Session& session, const PartitionWords& words) {
  mkv::SnapshotRequest request;
  request.set_id(words.id);
  request.set_path(words.path);
  request.set_node(words.node);
  return ask_for_position(
      session, "Snapshot", request, " writes store/exports/" + words.path + ", with the changes",
      words.node == 0 ? "" : "; later ones are not in it, even if they were acknowledged");
}

Report list_registry(Session& session, const PartitionWords& /*words*/) {
  std::vector<mkv::Partition> all;
  Report listed = call_control<mkv::Partitions>(
      session, "ListPart", mkv::ListPartRequest(),
      [&all](const mkv::Partitions& found, Report&) { all = ranges_in(found); });
  if (listed.outcome != Outcome::kDone) return listed;
  return describe_partitions(look(session, Need::kAnyServer), std::move(all));
}

Report restore_partition(Session& session, const PartitionWords& words) {
  return restore_snapshot(session, words.path, words.binlog);
}

Report show_binlog(Session& session, const PartitionWords& words) {
  if (words.id != 0) return print_binlog(session, words.id, words.from, words.follow);
  return print_range_binlog(session, {words.start.value_or(""), words.end}, words.resume,
                            words.follow);
}

Report plan_partitions(Session& session, const PartitionWords& /*words*/) {
  return show_plan(session);
}

template <mkv::SteerRequest::Action action>
Report steer(Session& session, const PartitionWords& words) {
  if (action == mkv::SteerRequest::UNPIN && words.id == 0 && !words.all)
    return {Outcome::kUsage, "give the id of a partition, or --all"};
  mkv::SteerRequest request;
  request.set_action(words.all      ? mkv::SteerRequest::UNPIN_ALL
                     : words.cancel ? mkv::SteerRequest::CANCEL_DRAIN
                                    : action);
  request.set_id(words.id);
  request.set_node(words.node);
  return steer_planner(session, request);
}

// Adds commands, and the options that several of them have.
struct PartitionCommands {
  CLI::App* add(CLI::App& parent, const char* name, const char* help, RunOnPartitions run,
                bool waits = false) const {
    CLI::App* const command = parent.add_subcommand(name, help);
    add_common_flags(*command, flags);
    if (waits) command->get_option("--timeout")->default_str("3600");
    command->callback([*this, command, run, waits] {
      if (waits && command->count("--timeout") + app.count("--timeout") == 0)
        flags.timeout_seconds = kControlSeconds;
      report = with_session(flags, [&](Session& session) { return run(session, *words); });
    });
    return command;
  }
  CLI::Option* id(CLI::App* command, const char* name = "id") const {
    return command->add_option(name, words->id, "of the partition")->check(at_least(1));
  }
  CLI::App* named(CLI::App* command) const {
    id(command)->required();
    return command;
  }
  CLI::App* named_or_vacant(CLI::App* command) const {
    CLI::Option* const partition = id(command);
    command
        ->add_option("--group", words->group, "instead of an id: a vacant group that status names")
        ->excludes(partition);
    return command;
  }
  CLI::App* ranged(CLI::App* command) const {
    add_text_option(*command, "--start", words->start, "the first key of the range");
    command->add_option("--end", words->end, "the first key after it (default: it has no end)");
    return command;
  }
  CLI::App* forcible(CLI::App* command) const {
    command->add_flag("--force", words->force, "even if it may cost a partition its quorum");
    return command;
  }
  CLI::Option* nodes(CLI::App* command) const {
    return command->add_option("--nodes", words->nodes, "all that shall have a replica: N,N,...")
        ->delimiter(',')
        ->allow_extra_args(false);
  }
  void add_all() const;
  void add_planner(CLI::App& all) const;
  void add_binlog() const;

  CLI::App& app;
  CommonFlags& flags;
  Report& report;
  std::shared_ptr<PartitionWords> words = std::make_shared<PartitionWords>();
};

void PartitionCommands::add_all() const {
  CLI::App& all =
      *app.add_subcommand("partition", "Show and change the partitions of a partitioned store")
           ->require_subcommand(1);
  add(all, "list", "Show all partitions", list_registry);
  CLI::App* command =
      ranged(add(all, "add", "Add a partition for keys that have none", add_partition, true));
  id(command, "--id");
  nodes(command);
  command->add_option("--policy", words->policy, "raft, two-phase, disk or memory")
      ->capture_default_str();
  command->add_option("--stage", words->stages, "of the pipeline; repeat it in their order");
  command =
      ranged(add(all, "remove", "Remove a partition, or those of a range", remove_partition, true));
  id(command);
  command->add_flag("--purge", words->purge, "delete the values too");
  named(add(all, "split", "Split a partition", split_partition, true))
      ->add_option("keys", words->keys, "the first of each new partition")
      ->required();
  named(add(all, "merge", "Merge a partition with the next one", merge_partitions, true));
  nodes(forcible(named(add(all, "move", "Move the replicas of a partition", move_partition, true))))
      ->required();
  command = forcible(add(all, "drain", "Move all replicas away from a node", drain_node, true));
  command->add_option("node", words->node, "that shall have no replica")->required();
  command->add_flag("--accept-loss", words->accept_loss, "of copies that no other node can take");
  named_or_vacant(
      add(all, "reset", "Let a partition without any copy begin empty", reset_partition, true))
      ->add_flag("--accept-loss", words->accept_loss, "of all its values");
  command = named_or_vacant(
      add(all, "promote", "Go on without a lost majority; writes that this replica lacks are lost",
          promote_replica, true));
  command->add_flag("--accept-loss", words->accept_loss, "of those writes");
  command->add_option("--node", words->node, "whose replica stays")->required();
  command = named(add(all, "snapshot", "Let a node write a snapshot", snapshot_partition));
  command
      ->add_option("--node", words->node,
                   "write this node's replica, which needs no leader and may lag")
      ->check(at_least(1));
  command->add_option("name", words->path, "of a new directory in DATA/store/exports")->required();
  command = add(all, "restore", "Write the keys of a snapshot to the store", restore_partition);
  command->add_option("directory", words->path, "of the snapshot")->required();
  add_text_option(*command, "--binlog", words->binlog, "a file with the output of plumbctl binlog");
  add_planner(all);
  add_binlog();
}

void PartitionCommands::add_planner(CLI::App& all) const {
  using Steer = mkv::SteerRequest;
  add(all, "plan", "Show the load of each node, and the planner's next steps", plan_partitions);
  add(all, "pause", "Let the planner begin no more steps", steer<Steer::PAUSE>);
  add(all, "resume", "Turn the planner on", steer<Steer::RESUME>);
  named(add(all, "pin", "Keep the planner from moving or merging a partition", steer<Steer::PIN>,
            true));
  CLI::App* command =
      add(all, "unpin", "Leave a partition to the planner", steer<Steer::UNPIN>, true);
  command->add_flag("--all", words->all, "instead of an id")->excludes(id(command));
  command = add(*app.get_subcommand("members"), "drain",
                "Let the planner of a partitioned store empty a node", steer<Steer::DRAIN>, true);
  command->add_option("NODE", words->node, "the member's node")->required()->check(at_least(1));
  command->add_flag("--cancel", words->cancel, "let the node take replicas again");
}

void PartitionCommands::add_binlog() const {
  CLI::App* const command =
      ranged(add(app, "binlog", "Print the changes of a range of keys as JSON lines", show_binlog));
  command->add_flag("--follow", words->follow, "wait for further changes");
  add_text_option(*command, "--resume", words->resume,
                  "continue after the earlier output in this file, or - for standard input");
  CLI::Option* const partition = id(command)
                                     ->description("only the changes of this partition")
                                     ->excludes("--start", "--end", "--resume");
  command->add_option("--from", words->from, "its first position (default: the oldest)")
      ->check(at_least(0))
      ->needs(partition);
}

}  // namespace

void add_partition_commands(CLI::App& app, CommonFlags& flags, Report& report) {
  PartitionCommands{app, flags, report}.add_all();
}

}  // namespace plumbline::ctl
