#include "nodes/partition/node.h"
#include "nodes/partition/router.h"
#include "real/browse/level.h"
#include "real/browse/plain_stores.h"

namespace plumbline::browse {
namespace {

constexpr std::uint32_t kScannedRowsMax = 4096;
constexpr Duration kLockPause = milliseconds(10);

std::optional<Refusal> refusal_in(const mkv::Reply& reply) {
  const mkv::Response& response = reply.response();
  switch (reply.fate()) {
    case mkv::Reply::DONE: break;
    case mkv::Reply::INVALID: return Refusal{400, reply.detail()};
    case mkv::Reply::EXHAUSTED: return Refusal{503, reply.detail()};
    case mkv::Reply::ELSEWHERE:
      if (response.partition().group() != 0 && response.partition().id() == 0)
        return Refusal{400, "no partition has the key; add one"};
      return Refusal{503, "the partition has no leader; see `plumbctl status`"};
    default: return unknown_outcome();
  }
  if (response.status() == mkv::CONFLICT) return Refusal{kConditionFailed};
  return std::nullopt;
}

class PartitionStore final : public PlainStore {
 public:
  PartitionStore(World& world, partition::Node& node) : world_(world), node_(node) {}

  Traits traits() const override {
    return {"partition", pipeline::kRequestBytesMax, /*has_ttl=*/true, /*has_revisions=*/true};
  }

  Page read_page(Yield& yield, const Bytes& prefix, const Bytes& after) override {
    const KeyRange keys = keys_with(prefix);
    mkv::Call call;
    call.set_kind(mkv::Call::SCAN);
    call.set_key(std::max(prefix, after));
    if (!call.key().starts_with(prefix)) return {};
    call.mutable_scan()->set_start(call.key());
    call.mutable_scan()->set_end(keys.endless() ? "" : keys.end);
    call.mutable_scan()->set_max_count(kScannedRowsMax);
    const mkv::Reply reply = send(yield, call);
    const mkv::Partition& found = reply.response().partition();
    const bool is_vacant = found.group() != 0 && found.id() == 0;
    Page page{is_vacant ? std::nullopt : refusal_in(reply)};
    for (const mkv::Row& row : reply.response().rows()) page.items.push_back(version_in(row));
    const Bytes& next = is_vacant ? found.end() : reply.response().next();
    if (!next.empty()) page.next = next;
    return page;
  }

  Found find(Yield& yield, const Bytes& key) override {
    const mkv::Reply reply = send(yield, call_for(mkv::Operation::GET, key));
    Found found{refusal_in(reply)};
    for (const mkv::Row& row : reply.response().rows()) {
      if (row.absent()) continue;
      found.version.emplace(version_in(row)).key = key;
      if (row.expires() != 0) found.time_left = time_left_of(row);
    }
    return found;
  }

  Written write(Yield& yield, const Write& write, const Found& seen) override {
    mkv::Call call =
        call_for(write.value ? mkv::Operation::PUT : mkv::Operation::REMOVE, write.key);
    mkv::Operation& operation = *call.mutable_command()->mutable_operations(0);
    operation.set_value(write.value.value_or(""));
    const Duration ttl = write.keeps_ttl ? seen.time_left.value_or(Duration()) : seconds(write.ttl);
    operation.set_ttl_seconds(static_cast<double>(ttl.ns) / 1e9);
    if (write.if_revision) operation.set_etag(write.if_revision->value);
    const mkv::Reply reply = send(yield, call);
    return {refusal_in(reply), Revision(reply.response().etag())};
  }

 private:
  static mkv::Call call_for(mkv::Operation::Kind kind, const Bytes& key) {
    mkv::Call call;
    call.set_kind(mkv::Call::REQUEST);
    call.set_key(key);
    mkv::Operation& operation = *call.mutable_command()->add_operations();
    operation.set_kind(kind);
    operation.set_key(key);
    return call;
  }

  // While the store is being created, its keys have no partition yet.
  mkv::Reply send(Yield& yield, const mkv::Call& call) {
    for (const Instant end = world_.clock.now() + kStoreWait; world_.clock.now() < end;) {
      const mkv::Job* const job = node_.registry().find_job(call.key());
      if (!node_.registry().placements().empty() &&
          (job == nullptr || job->kind() != mkv::Job::FOUND)) {
        mkv::Reply reply = node_.router().send(yield, call, end);
        if (reply.response().status() != mkv::TRY_AGAIN) return reply;
      }
      world_.tasks.sleep_until(yield, world_.clock.now() + kLockPause);
    }
    return placement::make_reply(mkv::Reply::EXHAUSTED, "the key is not available yet; try again");
  }

  Duration time_left_of(const mkv::Row& row) const {
    const std::int64_t left =
        static_cast<std::int64_t>(row.expires()) - world_.clock.wall().ns / 1000;
    return std::max(microseconds(left), milliseconds(1));
  }

  Version version_in(const mkv::Row& row) const {
    return {.key = row.key(),
            .value = row.value(),
            .revision = Revision(row.etag()),
            .time = static_cast<std::int64_t>(row.etag() / 1'000'000),
            .ttl = row.expires() == 0 ? 0 : (time_left_of(row).ns - 1) / seconds(1).ns + 1};
  }

  World& world_;
  partition::Node& node_;
};

}  // namespace

std::shared_ptr<PlainStore> store_of(World& world, partition::Node& node) {
  return std::make_shared<PartitionStore>(world, node);
}

}  // namespace plumbline::browse
