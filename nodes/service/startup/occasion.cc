#include "nodes/service/startup/occasion.h"

#include <algorithm>
#include <string>
#include <utility>

#include "nodes/base/hash.h"
#include "nodes/fiber/fiber.h"
#include "nodes/replica/first_log.h"
#include "nodes/replica/member_file.h"
#include "nodes/replica/origin_file.h"
#include "nodes/replica/stamp_codec.h"
#include "nodes/service/startup/origin_keeper.h"

namespace plumbline::startup {
namespace {

const trace::Probe kFlagIgnored{"startup.flag_ignored", trace::Probe::Need::kOptional};
const trace::Probe kForkRefused{"startup.fork_refused", trace::Probe::Need::kOptional};

constexpr std::size_t kHashedAtOnce = 1 << 20;
constexpr int kElectionsForCallers = 6;
constexpr Duration kLookAtCallersEvery = milliseconds(20);

Result<std::uint64_t> hash_backup(machine::Snapshot& backup) {
  if (const Bytes content = backup.content_hash(); !content.empty()) return hash_bytes(content) | 1;
  std::uint64_t hash = 0;
  for (std::uint64_t at = 0; at < backup.bytes();) {
    const Result<Bytes> piece = backup.read(Yield::never(), at, kHashedAtOnce);
    if (!piece) return piece.error();
    hash = combine(hash, hash_bytes(*piece));
    at += piece->size();
  }
  return hash | 1;
}

class Preparation {
 public:
  Preparation(World& world, const replica::ReplicaOptions& options, const Occasion& occasion,
              wire::OriginFile found)
      : world_(world), options_(options), occasion_(occasion), found_(std::move(found)) {}

  Result<wire::OriginFile> run() {
    const auto past = replica::read_member_file(Yield::never(), world_.disk);
    is_returning_ = past && past->value_or(witness::Past()).stage != witness::Past::Stage::kMember;
    const Status has_no_log = replica::check_has_no_log(world_.disk);
    if (!has_no_log && has_no_log.error().code != Errc::kInvalid) return has_no_log.error();
    is_empty_ = !is_returning_ && has_no_log.ok();
    // The log is the last thing that a restore writes.
    if (!is_empty_) file_.clear_is_restoring();
    Status done = occasion_.backup != nullptr ? restore_once() : Status();
    if (done) done = force_once();
    if (!done) return done.error();
    if (file_.is_restoring() && file_.store() != 0)
      return refuse("`plumbd init` was interrupted in this data directory", Action::kRepeatInit);
    if (file_.is_restoring())
      return refuse("a restore was interrupted in this data directory", Action::kRepeatRestore);
    complete_origin();
    record_place();
    // A member serves reads also on a full disk. But no store may grow with an unrecorded flag.
    done = save();
    if (!done && file_.was_forced()) return done.error();
    return file_;
  }

 private:
  using Action = Advice::Action;

  Error refuse(const std::string& problem, Action action, const char* flag = "") const {
    return {Errc::kInvalid, advise(options_.advised, problem, {action, world_.self, flag})};
  }

  Error refuse_fork(const char* flag) const {
    world_.trace.reached(kForkRefused);
    return refuse(std::string(flag) +
                      " would cause a split brain, because a running store has node " +
                      std::to_string(world_.self.value) + " as its member",
                  Action::kStopFormer, flag);
  }

  Status ignore(const std::string& text) const {
    world_.trace.reached(kFlagIgnored);
    if (options_.notice) options_.notice({.text = "ignores " + text});
    return {};
  }

  Status save() {
    if (file_.SerializeAsString() == saved_) return {};
    saved_ = file_.SerializeAsString();
    if (saved_.empty()) return world_.disk.remove(Yield::never(), replica::kOriginFile);
    return replica::write_origin_file(Yield::never(), world_.disk, file_);
  }

  bool has_only_origin() const {
    const auto names = world_.disk.list(Yield::never(), "");
    return names && std::ranges::all_of(*names, [](const std::string& name) {
             return name == replica::kOriginFile || name == "lost+found" ||
                    name.starts_with("IDENTITY");
           });
  }

  Status restore_once() {
    // From here on, a start without the flag must not take the directory for a new one.
    file_.set_is_restoring(is_empty_);
    Status done = save();
    if (done) done = restore_or_ignore();
    if (done) {
      file_.clear_is_restoring();
      return done;
    }
    // A store keeps no key of a backup that it refuses. Any other failure may have left some.
    const Errc code = done.error().code;
    if (code != Errc::kInvalid && code != Errc::kCorrupt && !has_only_origin()) return done;
    file_ = found_;
    static_cast<void>(save());
    return done;
  }

  Status restore_or_ignore() {
    const Result<std::uint64_t> backup = hash_backup(*occasion_.backup);
    if (!backup) return backup.error();
    if (!is_empty_) {
      if (file_.origin().backup() != *backup)
        return refuse("cannot restore the backup: the data directory has a store already",
                      Action::kDropFlag, "--restore");
      return ignore(
          "--restore, because its store has begun with that backup; to go back to the backup, "
          "restore it on an empty directory");
    }
    file_.mutable_origin()->set_backup(*backup);
    const Callers callers = occasion_.listen();
    const bool has_acted = callers.count_this_node && callers.backup == *backup;
    if (has_acted && callers.have_quorum && has_only_origin())
      return ignore("--restore, because the store of that backup runs, and has newer data");
    if (has_acted || callers.have_quorum) return refuse_fork("--restore");
    replica::begin_on_purpose(file_);
    file_.set_created_at(here());
    is_empty_ = false;
    const Status saved = save();
    return saved ? occasion_.restore() : saved;
  }

  Status force_once() {
    file_.set_was_forced(static_cast<bool>(occasion_.force_new_cluster));
    if (!file_.was_forced() || is_empty_) return {};
    if (found_.was_forced()) {
      return ignore(
          "--force-new-cluster, because its last start had that flag too; to force another "
          "cluster, first start it once without the flag");
    }
    if (occasion_.listen().have_quorum) return refuse_fork("--force-new-cluster");
    replica::begin_on_purpose(file_);
    return occasion_.force_new_cluster();
  }

  // A node that joins or returns learns the origin from the members.
  void complete_origin() {
    wire::Origin origin = file_.origin();
    if (is_empty_ || is_returning_) {
      const bool founds = is_empty_ && !options_.join;
      origin.set_cause(founds ? wire::Origin::BY_DEFAULT : wire::Origin::UNKNOWN);
      origin.clear_since();
      replica::clear_listed(origin);
      // A node that restarts within its process may have joined long ago, when the cluster was new.
      if (options_.joined_store) {
        const bool knows_it = file_.store() == options_.joined_store.value;
        origin = knows_it ? join_origins(file_.origin(), occasion_.joined) : occasion_.joined;
      }
    }
    if (origin.cause() != wire::Origin::UNKNOWN && origin.since() == 0) {
      origin.set_since(world_.clock.wall().ns);
      // Only `plumbd init` records a store before its first start, and it may have had no list.
      if (!is_empty_ && file_.store() != 0) await_listed(origin, occasion_.listed);
    }
    if (file_.has_origin() || origin.ByteSizeLong() != 0) *file_.mutable_origin() = origin;
  }

  std::uint64_t here() const { return hash_bytes(occasion_.address) | 1; }

  // A store has rivals only at the address where a start has created it.
  void record_place() {
    if (is_empty_ || is_returning_ || !file_.has_created_at()) {
      const bool founds = file_.origin().cause() == wire::Origin::BY_DEFAULT && !options_.join;
      file_.set_created_at(founds ? here() : 0);
    }
    if (file_.created_at() != here()) file_.set_created_at(0);
    if (file_.created_at() == 0 || is_empty_) file_.clear_older_store();
    if (is_empty_ || is_returning_) file_.set_store(options_.joined_store.value);
    file_.set_address(occasion_.address);
  }

  World& world_;
  const replica::ReplicaOptions& options_;
  const Occasion& occasion_;
  const wire::OriginFile found_;
  wire::OriginFile file_ = found_;
  Bytes saved_ = file_.SerializeAsString();
  bool is_returning_ = false;
  bool is_empty_ = false;
};

}  // namespace

void await_listed(wire::Origin& origin, const directory::ListedNodes& listed) {
  if (listed.count == 0) return;
  origin.set_listed(listed.count);
  origin.mutable_listed_others()->Assign(listed.others.begin(), listed.others.end());
}

bool is_unfinished(Disk& store) {
  return replica::read_origin_file(Yield::never(), store).is_restoring() &&
         replica::check_has_no_log(store);
}

Callers listen_for_callers(Yield& yield, World& world, const replica::ReplicaOptions& options) {
  const Duration timeout = options.raft.election_timeout;
  // By then, a leader that needed this node for its quorum has stepped down.
  const Instant settled = world.clock.now() + (timeout + options.raft.grace()) * 2;
  Instant end = world.clock.now() + options.listen_first;
  Callers callers;
  bool is_decided = false;
  world.transport.set_receiver([&](NodeId, BytesView payload) {
    const witness::Stamp stamp = replica::take_stamp(payload).value_or(witness::Stamp());
    wire::PeerMessage message;
    if (!message.ParseFromArray(payload.data(), static_cast<int>(payload.size()))) return;
    if (message.has_origin() && message.group_identity() != 0)
      callers.backup = message.origin().backup();
    if (!stamp.identity && (!message.has_origin() || message.group_identity() == 0)) return;
    if (options.joined_store && stamp.identity && stamp.identity != options.joined_store) return;
    end = std::max(end, settled + timeout * kElectionsForCallers);
    callers.count_this_node = callers.count_this_node || counts_receiver(stamp);
    if (!stamp.leads || world.clock.now() < settled) return;
    callers.have_quorum = callers.have_quorum || counts_receiver(stamp);
    is_decided = true;
  });
  while (!is_decided && world.clock.now() < end)
    world.tasks.sleep_until(yield, world.clock.now() + kLookAtCallersEvery);
  world.transport.set_receiver([](NodeId, BytesView) {});
  return callers;
}

Result<wire::OriginFile> prepare_start(World& world, const replica::ReplicaOptions& options,
                                       const Occasion& occasion) {
  // Without that file, a leftover flag would act again, and half a restore would count as data.
  const Result<wire::OriginFile> found = replica::load_origin_file(Yield::never(), world.disk);
  return found ? Preparation(world, options, occasion, *found).run() : found;
}

}  // namespace plumbline::startup
