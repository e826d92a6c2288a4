#include "real/plumbd/salvage_commands.h"

#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <memory>
#include <optional>
#include <vector>

#include "nodes/log/owner.h"
#include "nodes/replica/member_file.h"
#include "nodes/service/directory/layout.h"
#include "nodes/service/directory/rival.h"
#include "nodes/service/salvage/recover.h"
#include "nodes/service/salvage/report.h"
#include "nodes/world/aside.h"
#include "real/asio/asio_world.h"
#include "real/asio/data_directory.h"
#include "real/asio/directory_view.h"
#include "real/asio/loop.h"
#include "real/plumbd/descriptors.h"
#include "real/plumbd/log_line.h"
#include "real/plumbd/node_flags.h"
#include "real/plumbd/scratch_disk.h"
#include "real/plumbd/stores/table.h"

namespace plumbline::process {
namespace {

void print_now(const std::string& text) {
  std::fputs(text.c_str(), stdout);
  std::fflush(stdout);
}

std::string start_command(const std::string& data, const directory::Owner& owner) {
  const std::string node = std::to_string(owner.node.value);
  std::string text =
      directory::command_for(owner.store.empty() ? kDefaultStore : owner.store) + " --node " + node;
  if (owner.cluster != 1) text += " --cluster-id " + std::to_string(owner.cluster);
  if (owner.replica && owner.replica.value != owner.node.value)
    text += " --join --replica " + std::to_string(owner.replica.value);
  text += " --data " + data + " --peer " + node + "=HOST:PORT --listen HOST:PORT --no-bootstrap";
  return text + kind_named(owner.store).more_start_flags;
}

Status recover_surveyed(Yield& yield, World& world, const SalvageFlags& flags,
                        const salvage::Survey& survey, const std::string& command) {
  const auto losses = salvage::losses_of(survey);
  if (!losses) {
    return Error{
        Errc::kCorrupt,
        "cannot recover " + flags.data + ": " + losses.error().detail +
            "; recover the directory of another member, or restore a backup" +
            (survey.aside.empty() ? "" : "; to use what is in store/aside, add --from-aside")};
  }
  print_now(losses->empty() ? "\nA recovery loses nothing.\n" : "\nA recovery loses:\n");
  for (const std::string& loss : *losses) print_now("  - " + loss + "\n");
  if (!losses->empty() && !flags.accepts_loss) {
    return invalid("nothing was changed; to recover " + flags.data +
                   " with this loss, repeat the command with --accept-loss");
  }
  if (const Status done = salvage::recover(yield, world, survey); !done) {
    return Error{done.error().code,
                 "cannot write to " + flags.data + ": " + done.error().message() +
                     "; correct that, and repeat the command",
                 /*by_system=*/true};
  }
  print_now("\nNode " + std::to_string(survey.owner.node.value) +
            " is now the only member of a new store. The files that were replaced are in " +
            flags.data +
            "/store/aside.\nStop all former members. Start this node as before, or with these "
            "flags and its other settings:\n  " +
            command + "\nThen add new members, each with an empty data directory.\n");
  return {};
}

// `scratch` is `world` with a disk that keeps all changes in memory.
Status inspect_and_recover(Yield& yield, World& world, World& scratch, const SalvageFlags& flags,
                           const directory::Contents& contents) {
  salvage::Report report(contents);
  std::string command;
  for (const StoreKind* const any : store_kinds()) {
    if (any->inspect_files != nullptr) command += any->inspect_files(flags.data, report);
  }
  if (command.empty()) command = start_command(flags.data, contents.owner());
  const auto print_report = [&](const Status& read) {
    if (!read) report.add_damage("unknown, because the directory cannot be read to its end");
    print_now(report.text());
    return read;
  };
  const StoreKind& kind = kind_named(contents.owner().store);
  if (kind.inspect != nullptr) return print_report(kind.inspect(yield, scratch, report));
  const auto survey = salvage::take_survey(yield, scratch, contents.owner(), kind.engine);
  if (!survey) return print_report(survey.error());
  report.add(*survey);
  print_now(report.text());
  return flags.command == SalvageFlags::Command::kRecover
             ? recover_surveyed(yield, world, flags, *survey, command)
             : Status();
}

// A member that has returned has newer data than what it has set aside.
Status take_data_back(Disk& disk, const std::string& data) {
  const auto past = replica::read_member_file(Yield::never(), disk);
  if (!past) return past.error();
  if (past->value_or(witness::Past()).stage == witness::Past::Stage::kMember) {
    return invalid("--from-aside is for a node that waits to return, but " + data +
                   " has the data of a member; leave the flag out");
  }
  const Result<bool> taken = take_back(Yield::never(), disk);
  if (!taken) return taken.error();
  return *taken ? Status() : invalid(data + " has nothing in store/aside; leave out --from-aside");
}

Status run_in_world(const SalvageFlags& flags, const directory::Contents& contents) {
  real::EventLoop loop;
  trace::NullSink silent;
  // Jobs of an engine may use these two until the world has ended.
  Result<std::unique_ptr<Disk>> disk = Errc::kNotFound;
  std::optional<World> scratch;
  const auto machine = real::AsioWorld::open(
      loop, {.self = contents.owner().node, .directory = flags.data + "/store"}, silent);
  if (!machine) return machine.error();
  World& world = (*machine)->world();
  if (const auto take = kind_named(contents.owner().store).take_back; flags.from_aside && take) {
    const Result<std::string> text = take(world.disk);
    if (!text) return text.error();
    print_now(*text);
    return {};
  }
  if (flags.from_aside) {
    if (Status taken = take_data_back(world.disk, flags.data); !taken) return taken;
  }
  disk = make_scratch_disk(world.disk);
  if (!disk) return disk.error();
  World& copy = scratch.emplace(World{world.self, world.incarnation, world.clock, world.tasks,
                                      world.transport, world.streams, **disk, world.random,
                                      world.workers, world.trace});
  Status done;
  world.tasks.spawn("salvage", [&](Yield& yield) {
    done = inspect_and_recover(yield, world, copy, flags, contents);
    loop.stop();
  });
  loop.run();
  (*machine)->stop();
  return done;
}

Status check_may_recover(const SalvageFlags& flags, const directory::Owner& owner) {
  const std::string& data = flags.data;
  const StoreKind& kind = kind_named(owner.store);
  if (kind.recovery_refusal != nullptr && !(flags.from_aside && kind.take_back != nullptr))
    return invalid(data + " " + kind.recovery_refusal);
  if (!owner.node)
    return Error{Errc::kCorrupt,
                 "cannot recover " + data + ": neither IDENTITY nor the log names its node"};
  struct stat store = {};
  if (::geteuid() == 0 && ::stat((data + "/store").c_str(), &store) == 0 && store.st_uid != 0) {
    return invalid(data + " belongs to the user with the id " + std::to_string(store.st_uid) +
                   ", who could not use files of root; run the command as that user");
  }
  return {};
}

Status open_and_run(const SalvageFlags& flags) {
  const Error no_store = invalid(
      flags.data + " has no data of a store; name the directory that the node has as --data");
  const auto view = real::DirectoryView::open(flags.data, log::read_owner);
  if (!view) return view.error().code == Errc::kNotFound ? no_store : view.error();
  if (flags.command == SalvageFlags::Command::kConfirm) {
    const auto found = directory::read_contents(view->place());
    if (!found || !found->has_data) return found ? no_store : found.error();
    Status done = directory::confirm_cluster(Yield::never(), *view->place().store);
    if (done)
      print_now("The cluster in " + flags.data +
                " is confirmed. It serves while a majority of its members runs.\n");
    return done;
  }
  const bool recovers = flags.command == SalvageFlags::Command::kRecover;
  const auto lock = real::DirectoryLock::acquire_existing(flags.data, /*is_exclusive=*/recovers);
  if (!lock) return lock.error();
  const auto contents = directory::read_contents(view->place());
  if (!contents) return contents.error();
  if (!contents->has_data) return no_store;
  if (Status may = recovers ? check_may_recover(flags, contents->owner()) : Status(); !may)
    return may;
  descriptors_for_clients();  // raises the limit, for an engine with many tables
  return run_in_world(flags, *contents);
}

}  // namespace

void add_salvage_commands(CLI::App& app, SalvageFlags& flags) {
  const auto add = [&](SalvageFlags::Command which, const char* name, const char* what) {
    CLI::App* const command = app.add_subcommand(name, what);
    command->add_option("DIRECTORY", flags.data, "data directory of a stopped node")->required();
    return command->callback([&flags, which] { flags.command = which; });
  };
  add(SalvageFlags::Command::kInspect, "inspect",
      "Show what a data directory has, without changing it");
  CLI::App* const recover =
      add(SalvageFlags::Command::kRecover, "recover",
          "Make a store of one member from what is readable in a data directory");
  recover->add_flag("--accept-loss", flags.accepts_loss,
                    "recover although acknowledged writes may be lost");
  recover
      ->add_flag("--from-aside", flags.from_aside,
                 "first take back the data that the node has set aside")
      ->needs("--accept-loss");
  add(SalvageFlags::Command::kConfirm, "confirm",
      "Let a new cluster begin without its missing nodes, or one serve that another calls")
      ->get_option("DIRECTORY")
      ->description("data directory of a node that waits or refuses clients; it may run");
}

Exit run_salvage(const SalvageFlags& flags) {
  // An interrupted command must not exit with status 0, as a node does.
  for (const int number : {SIGTERM, SIGINT}) ::signal(number, SIG_DFL);
  const Status done = open_and_run(flags);
  if (done) return Exit::kStopped;
  const Error& why = done.error();
  log_refusal(why.sentence());
  return why.code == Errc::kCorrupt ? Exit::kHalted : exit_of(why);
}

}  // namespace plumbline::process
