#include "tests/nodes/replica/hosted/store.h"

#include <string>
#include <utility>

#include "nodes/base/hash.h"
#include "nodes/base/little_endian.h"

namespace plumbline::replica::test {
namespace {

constexpr std::size_t kStoredRowBytes = 28;

Bytes bytes_of(GroupId id, const Store::Row& row) {
  Bytes bytes;
  append_number(bytes, id.value);
  for (const std::uint64_t number : {row.applied.value, row.count, row.digest})
    append_number(bytes, number);
  return bytes;
}

Store::Row row_of(BytesView bytes) {
  return {number_at<LogIndex>(bytes, 4), number_at<std::uint64_t>(bytes, 12),
          number_at<std::uint64_t>(bytes, 20)};
}

}  // namespace

class Store::Tally final : public machine::Machine {
 public:
  Tally(Store& store, GroupId id) : store_(store), id_(id) {}

  Status open(Yield& /*yield*/) override {
    if (store_.rows.contains(id_)) row_ = store_.rows.at(id_);
    return {};
  }
  Status load(Yield& yield, LogIndex /*index*/, machine::Snapshot& from) override {
    const Result<Bytes> state = machine::read_all(yield, from);
    if (!state) return state.error();
    row_ = row_of(*state);
    ++store_.snapshots_loaded;
    return {};
  }
  std::optional<LogIndex> durable() const override { return row_.applied; }
  std::optional<std::string> refusal(BytesView /*command*/) const override { return {}; }
  Result<Answer> apply(Yield& /*yield*/, LogIndex index, BytesView command) override {
    if (command == end_replica().view()) {
      store_.hosted()->end(id_);
      return Answer{};
    }
    if (command.starts_with('s')) children_.push_back(number_at<GroupId>(command, 1));
    row_.digest = combine(row_.digest, hash_bytes(command, index.value));
    return Answer{.revision = Revision(++row_.count)};
  }
  Status end_batch(Yield& yield, LogIndex applied) override {
    if (!store_.hosted()->has(id_)) return {};
    pause(yield);
    row_.applied = applied;
    store_.rows[id_] = row_;
    for (const GroupId child : std::exchange(children_, {})) store_.create(child);
    return {};
  }
  void read(BytesView /*request*/, Answered done) override {
    const auto stored = store_.rows.find(id_);
    done(Answer{.revision = Revision(stored == store_.rows.end() ? 0 : stored->second.count)});
  }
  Revision revision() const override { return Revision(row_.count); }
  std::uint64_t digest() const override { return row_.digest; }
  Result<std::shared_ptr<machine::Capture>> capture(Yield& yield) override {
    Bytes state = bytes_of(id_, row_);
    pause(yield);
    return machine::copied(std::move(state));
  }
  std::uint64_t capture_bytes() const override { return 0; }

 private:
  void pause(Yield& yield) const {
    store_.world.tasks.sleep_until(yield, store_.world.clock.now() + microseconds(20));
  }

  Store& store_;
  GroupId id_;
  Row row_;
  std::vector<GroupId> children_;
};

Store::Store(World& world, ReplicaOptions options)
    : Replica(world, std::vector{std::move(options)}, this), world(world) {}

Blob Store::split(GroupId child) {
  Bytes command = "s";
  append_number(command, child.value);
  return Blob(command);
}

void Store::create(GroupId id) {
  Birth birth{.group = id,
              .identity = raft::GroupIdentity(7),
              .campaigns = id.value % 3 + 1 == world.self.value};
  for (std::uint32_t i = 1; i <= 3; ++i) birth.members.push_back({ReplicaId(i), NodeId(i)});
  if (hosted()->begin(std::move(birth))) rows[id] = {.applied = kBirthIndex, .digest = id.value};
}

Status Store::open(Yield& yield) {
  auto file = world.disk.open(yield, "engine", OpenMode::kRead);
  if (!file) return file.error().code == Errc::kNotFound ? Status() : Status(file.error());
  Bytes bytes((*file)->size(yield).value(), '\0');
  if (const auto got = (*file)->read(yield, 0, bytes); !got) return got.error();
  for (std::size_t at = 0; at < bytes.size(); at += kStoredRowBytes) {
    const auto id = number_at<GroupId>(bytes, at);
    const Row row = row_of(BytesView(bytes).substr(at));
    if (row.applied == kBirthIndex) create(id);
    if (hosted()->has(id)) rows[id] = row;
  }
  return world.disk.sync_directory(yield, "");
}

Status Store::flush(Yield& yield) {
  Bytes bytes;
  for (const auto& [id, row] : rows) bytes += bytes_of(id, row);
  static_cast<void>(world.disk.remove(yield, "engine.tmp"));
  auto file = world.disk.open(yield, "engine.tmp", OpenMode::kCreate);
  if (!file) return file.error();
  Status done = (*file)->write(yield, 0, bytes);
  if (done) done = (*file)->sync(yield);
  if (done) done = world.disk.rename(yield, "engine.tmp", "engine");
  return done ? world.disk.sync_directory(yield, "") : done;
}

std::unique_ptr<machine::Machine> Store::make_machine(GroupId group) {
  return std::make_unique<Tally>(*this, group);
}

}  // namespace plumbline::replica::test
