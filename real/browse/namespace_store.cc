#include <algorithm>
#include <utility>

#include "nodes/base/utf8.h"
#include "nodes/controller/store.h"
#include "real/browse/stores.h"

namespace plumbline::browse {
namespace {

using namespaces::Tables;
using namespaces::unsigned_of;

constexpr namespaces::PageSize kRowsAtOnce{.bytes = 256 << 10, .items = 256};
// A leader logs its clock more often than this. Without a leader, that clock stands still.
constexpr Duration kLogClockLagMax = seconds(5);

Version version_of(namespaces::Entry entry) {
  return {.key = std::move(entry.key),
          .value = std::move(entry.value.data),
          .type = name_of(entry.value.type),
          .revision = entry.revision,
          .time = entry.updated_at,
          .ttl = (entry.ttl.ns + seconds(1).ns - 1) / seconds(1).ns};
}

Version version_of(const namespaces::Change& change) {
  const auto& [key, value] = change.write;
  if (value) return version_of(namespaces::Entry{key, *value, change.revision, change.time});
  return {.key = key, .revision = change.revision, .time = change.time};
}

namespaces::Item item_of(const Write& write) {
  namespaces::Item item{
      .key = write.key, .ttl_ms = write.ttl * 1000, .if_revision = write.if_revision};
  if (write.value) item.value = namespaces::Value{*namespaces::type_of(write.type), *write.value};
  return item;
}

class NamespaceView final : public View {
 public:
  NamespaceView(const Tables& tables, const std::string& space) : tables_(tables), space_(space) {}

  Revision revision() const override { return tables_.revision(); }
  bool knows(Revision at) const override { return tables_.knows(at); }

  std::uint64_t count(const KeyRange& keys) const override {
    if (keys.key.empty() && keys.endless()) return unsigned_of(tables_.usage(space_).keys);
    return tables_.count(space_, with_end(keys));
  }

  std::vector<Bytes> names(const KeyRange& keys, std::uint64_t skip,
                           std::uint64_t limit) const override {
    return tables_.names(space_, with_end(keys), skip, limit);
  }

  bool scan(const Scan& scan, const std::function<bool(Version)>& visit) const override {
    for (std::optional<std::string> after = scan.after; after;) {
      auto page = tables_.list({space_, scan.prefix, *after, scan.at, scan.values}, kRowsAtOnce);
      for (namespaces::Entry& entry : page.items) {
        if (!visit(version_of(std::move(entry)))) return false;
      }
      after = std::move(page.next);
    }
    return true;
  }

  std::optional<Version> find(const Bytes& key) const override {
    std::optional<namespaces::Entry> entry = tables_.find(space_, key);
    return entry ? std::optional(version_of(std::move(*entry))) : std::nullopt;
  }

  std::optional<Version> version_at(const Bytes& key, Revision at) const override {
    const auto page = tables_.versions(space_, key, at, {.bytes = 1});
    return page.items.empty() ? std::nullopt : std::optional(version_of(page.items.front()));
  }

  Changes changes(watch::Position from, std::size_t bytes) const override {
    const auto page = tables_.changes({space_, from, revision()}, {bytes});
    Changes found{.next = page.next.value_or(watch::Position{revision().next(), 0})};
    for (const auto& change : page.items) found.items.push_back({change.space, version_of(change)});
    return found;
  }

 private:
  static KeyRange with_end(const KeyRange& keys) {
    return keys.endless() ? KeyRange{keys.key, namespaces::names_with("").end} : keys;
  }

  const Tables& tables_;
  const std::string& space_;
};

class NamespaceStore final : public Store, public namespaces::Follower {
 public:
  NamespaceStore(Clock& clock, controller::Store& store) : clock_(clock), store_(store) {
    store.live().add(*this);
  }

  void begin(const namespaces::Summary& /*summary*/) override { applied_at_ = clock_.now(); }
  void follow(const namespaces::Changes& changes) override { begin(changes.summary); }

  bool has_namespaces() const override { return true; }
  Revision revision() const override { return store_.live().summary().revision; }

  std::optional<Refusal> admit(Yield& yield, const Access& access) override {
    if (access.needs != Needs::kToken) {
      const auto problem = namespaces::problem_of_name("namespace", access.space);
      if (problem) return controller::refusal_of(*problem);
    }
    return store_.admit(yield, access);
  }

  bool allows(const Access& access) const override { return !store_.guard().check(access); }

  bool is_writer(const Bytes& caller) const override {
    const access::Token* const token = store_.live().summary().rights->find(caller);
    return store_.guard().has_all_rights(caller) ||
           (token != nullptr &&
            std::ranges::any_of(token->permissions, &access::Permission::write));
  }

  std::string rights_tag(const Bytes& caller) const override {
    const access::Token* const token = store_.live().summary().rights->find(caller);
    return token != nullptr ? tag_of(token->permissions) : "";
  }

  std::optional<Refusal> read(Yield& yield, const Access& access,
                              const std::function<void(const View&)>& look) override {
    return store_.read(yield, access,
                       [&](const Tables& tables) { look(NamespaceView(tables, access.space)); });
  }

  Found find(Yield& yield, const Access& access, const Bytes& key) override {
    // The statistics keep the names of keys that were read, also of absent ones.
    if (const auto problem = namespaces::problem_of_name("key", key)) {
      return {controller::refusal_of(*problem)};
    }
    controller::Store::Found stored = store_.find(yield, access, key);
    if (stored.refusal || !stored.entry) return {stored.refusal};
    Found found;
    if (stored.entry->ttl != Duration()) {
      const Duration now =
          store_.live().summary().clock + std::min(clock_.now() - applied_at_, kLogClockLagMax);
      found.time_left = std::max(stored.entry->expires_at - now, milliseconds(1));
    }
    found.version = version_of(std::move(*stored.entry));
    return found;
  }

  Spaces spaces(Yield& yield, const Access& access, const std::string& after) override {
    Spaces found;
    found.refusal = store_.read(yield, access, [&](const Tables& tables) {
      const auto page = tables.spaces(after, kRowsAtOnce);
      for (const namespaces::Usage& usage : page.items) {
        found.items.push_back({usage.space, unsigned_of(usage.keys), unsigned_of(usage.bytes),
                               unsigned_of(usage.stored_bytes)});
      }
      found.has_more = page.next.has_value();
    });
    return found;
  }

  Ranking ranking(Yield& yield, const Access& /*access*/) override {
    return {store_.catch_up(yield), store_.live().reads.ranking(), store_.live().writes.ranking()};
  }

  std::optional<Refusal> prepare(Write& write) const override {
    if (write.type.empty()) write.type = write.value && is_utf8(*write.value) ? "string" : "bytes";
    if (!namespaces::type_of(write.type)) {
      return Refusal{400, "invalid type " + write.type.substr(0, 100) +
                              "; use string, int, double, bool or bytes"};
    }
    const auto problem =
        problem_of(namespaces::Command{.space = "any", .writes = {item_of(write)}});
    return problem ? std::optional(controller::refusal_of(*problem)) : std::nullopt;
  }

  Written write(Yield& yield, const Access& access, const std::vector<Write>& writes) override {
    namespaces::Command command{.space = access.space};
    for (const Write& write : writes) {
      command.writes.push_back(item_of(write));
      if (!write.keeps_ttl) continue;
      const Found found = find(yield, {{access.caller, Needs::kRead, access.space}}, write.key);
      if (found.refusal) return {found.refusal};
      command.writes.back().ttl_ms = found.time_left.value_or(Duration()).ns / milliseconds(1).ns;
    }
    const controller::Store::Written written = store_.write(yield, access, std::move(command));
    return {written.refusal, written.revision};
  }

 private:
  Clock& clock_;
  controller::Store& store_;
  Instant applied_at_;  // when the state got its reading of the log's clock
};

}  // namespace

std::shared_ptr<Store> store_of(World& world, controller::Node& node) {
  return std::make_shared<NamespaceStore>(world.clock, node.store());
}

}  // namespace plumbline::browse
