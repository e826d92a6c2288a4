#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "network/http1/message.h"
#include "scenarios/run/sim_cluster.h"
#include "scenarios/stores/raft/replica_system.h"
#include "scenarios/workload/choosing_loop.h"

// A backup has each write that was acknowledged before it began, or is refused.
namespace plumbline::scenarios {

inline constexpr const char* kBackupWorkload = "backups";
// Beside a key, a client may write one with this prefix in the same transaction. Before it, the
// client writes and deletes one with the second prefix.
inline constexpr const char* kSiblingPrefix = "!with-";
inline constexpr const char* kDeletedPrefix = "!deleted-";

// Writes new keys, each with its name as its value, and asks any member for a backup in between.
class BackupLoop : public ChoosingLoop {
 public:
  explicit BackupLoop(ClientContext context) : ChoosingLoop(context) {}

 protected:
  virtual checker::Outcome write(Yield& yield, const std::string& key) = 0;
  // False: the key may remain.
  virtual bool write_and_delete(Yield& /*yield*/, const std::string& /*key*/) { return true; }
  // The name tells when the backup began.
  virtual void back_up(Yield& yield, const Server& server, const std::string& name) = 0;

  // Keeps a complete download on the disk of this client.
  void keep(Yield& yield, const std::string& name, BytesView file);
  // The same for the answer to GET /v1/backup.
  void download(Yield& yield, const Server& server, const std::string& name,
                http1::Headers headers = {});

 private:
  void operate(Yield& yield, std::uint64_t n) override;
  void end(Yield& yield) override;
  void write_new_key(Yield& yield, std::uint64_t n);
  std::string next_name();
};

// What a backup has of the keys from `start` up to `end`. An empty end is none.
struct BackedUp {
  std::map<std::string, std::string> values;
  std::string start = {};
  std::string end = {};
  bool is_of_one_instant = false;
  bool has_siblings = false;
};
std::optional<Violation> check_backup(SimCluster& cluster, const std::string& name,
                                      const BackedUp& found);

// By name.
std::map<std::string, Bytes> downloads_of(SimCluster& cluster);
Violation refuse_backup(SimCluster& cluster, const std::string& name, const std::string& problem);
// Reads a restored store through a backup of its own. Each value follows `head_bytes` of its
// record.
std::optional<BackedUp> read_archive(Yield& yield, World& world, const Address& server,
                                     const std::string& store, std::size_t head_bytes,
                                     http1::Headers headers = {});

// How a kind of store starts from a backup.
struct Restoring {
  std::uint32_t members = 1;  // that restore the same file
  std::function<Result<Revision>(World&, const replica::ReplicaOptions&, machine::Snapshot&)>
      restore;
  MakeReplica make_member;
  // As a client. Nothing: the server has not answered.
  std::function<std::optional<BackedUp>(Yield&, World&, const Address&)> read_all;
  bool has_revision = true;  // one for the whole store
};
// Restores each file that clients have kept into a new simulated cluster, and checks what that
// serves. One file is restored twice. No two of these clusters may have the same identity, and
// each begins above the revisions of those before it, although the newest file comes first. Every
// second cluster first gets a damaged copy. It must refuse that, and still take the good one.
std::optional<Violation> check_downloads(SimCluster& cluster, const Restoring& restoring);

// -- Parts of a Restorable.
std::optional<Bytes> fetch_backup(Yield& yield, World& world, const Address& server,
                                  http1::Headers headers = {});
std::optional<Bytes> describe_values(const std::optional<BackedUp>& found);
Result<std::unique_ptr<Node>> restore_alone(const Restoring& restoring, NodeContext context,
                                            const Bytes& file);

// A cluster of the class `Base` whose backups are checked at the end of the run.
template <class Base, std::optional<Violation> (*kCheck)(SimCluster&)>
class WithBackups final : public Base {
 public:
  using Base::Base;

  void at_end() override {
    Base::at_end();
    for (const ClientSlot& client : this->clients()) {
      if (client.spec.kind != kBackupWorkload || violation()) continue;
      bad_backup_ = kCheck(*this);
      return;
    }
  }
  std::optional<Violation> violation() const override {
    return bad_backup_ ? bad_backup_ : Base::violation();
  }

 private:
  std::optional<Violation> bad_backup_;
};

}  // namespace plumbline::scenarios
