#include "nodes/ring/codec.h"

#include <algorithm>
#include <utility>

#include "network/ring/messages.pb.h"

namespace plumbline::ring {
namespace {

constexpr std::uint32_t kFormat = 2;
constexpr std::uint32_t kStateFormatOfProtocol2 = 3;
constexpr std::uint64_t kSignBit = std::uint64_t{1} << 63;

using WireMembers = google::protobuf::RepeatedPtrField<wire::Member>;

// So that the order of the bytes is the order of the numbers.
void append_ordered(Bytes& into, std::int64_t number) {
  const std::uint64_t shifted = static_cast<std::uint64_t>(number) ^ kSignBit;
  for (int shift = 56; shift >= 0; shift -= 8) into += static_cast<char>(shifted >> shift);
}

std::int64_t read_ordered(BytesView bytes) {
  std::uint64_t shifted = 0;
  for (const char byte : bytes) shifted = shifted << 8 | static_cast<unsigned char>(byte);
  return static_cast<std::int64_t>(shifted ^ kSignBit);
}

bool parse(BytesView bytes, google::protobuf::MessageLite& into) {
  return into.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
}

void to_wire(const quorum::Version& version, wire::Version& out) {
  out.set_time(version.time);
  out.set_counter(version.counter);
  out.set_node(version.node.value);
  out.set_incarnation(version.incarnation.value);
}

quorum::Version from_wire(const wire::Version& in) {
  return {in.time(), in.counter(), NodeId(in.node()), Incarnation(in.incarnation())};
}

void to_wire(const hash_ring::Moment& moment, wire::Moment& out) {
  out.set_disk(moment.disk);
  out.set_start(moment.start);
  out.set_writes(moment.writes);
}

hash_ring::Moment from_wire(const wire::Moment& in) { return {in.disk(), in.start(), in.writes()}; }

void to_wire(const Entry& entry, wire::Entry& out) {
  const quorum::Copy& copy = entry.copy;
  out.set_key(entry.key);
  if (copy.version != quorum::Version()) to_wire(copy.version, *out.mutable_version());
  if (copy.removed != quorum::Version()) to_wire(copy.removed, *out.mutable_removed());
  if (copy.value) out.set_value(*copy.value);
}

Entry take_from_wire(wire::Entry& in) {
  Entry entry{std::move(*in.mutable_key()),
              {.version = from_wire(in.version()), .removed = from_wire(in.removed())}};
  if (in.has_value()) entry.copy.value = std::move(*in.mutable_value());
  return entry;
}

void to_wire(const std::vector<hash_ring::Member>& members, WireMembers& out) {
  for (const hash_ring::Member& member : members) {
    wire::Member& one = *out.Add();
    one.set_node(member.node.value);
    one.set_name(member.name);
    one.set_weight(member.weight);
  }
}

std::vector<hash_ring::Member> from_wire(const WireMembers& in) {
  std::vector<hash_ring::Member> members;
  for (const wire::Member& one : in) {
    members.push_back({NodeId(one.node()), one.name(), one.weight()});
  }
  return members;
}

void to_wire(const hash_ring::Record& record, wire::Record& out) {
  out.set_format(kFormat);
  out.set_ring(record.ring);
  out.set_epoch(record.epoch);
  if (record.protocol > 1) out.set_protocol(record.protocol);
  out.set_identity(record.identity);
  out.set_copies(record.settings.copies);
  out.set_read_quorum(record.settings.quorums.read);
  out.set_write_quorum(record.settings.quorums.write);
  out.set_points(record.settings.points);
  out.set_hash(record.settings.hash);
  out.set_merger(record.settings.merger);
  out.set_step(static_cast<std::uint32_t>(record.step));
  to_wire(record.members, *out.mutable_members());
  to_wire(record.next, *out.mutable_next());
  to_wire(record.wanted, *out.mutable_wanted());
  for (const auto& [node, addresses] : record.addresses) {
    wire::Addresses& one = *out.add_addresses();
    one.set_node(node.value);
    one.set_peers(addresses.peers);
    one.set_http(addresses.http);
  }
}

std::optional<hash_ring::Record> from_wire(const wire::Record& in) {
  constexpr auto kLastStep = static_cast<std::uint32_t>(hash_ring::Step::kSwitched);
  if (in.format() != kFormat || in.step() > kLastStep) return std::nullopt;
  hash_ring::Record record{.ring = in.ring(),
                           .epoch = in.epoch(),
                           .settings = {in.copies(),
                                        {in.read_quorum(), in.write_quorum()},
                                        in.points(),
                                        in.hash(),
                                        in.merger()},
                           .step = static_cast<hash_ring::Step>(in.step()),
                           .members = from_wire(in.members()),
                           .next = from_wire(in.next()),
                           .wanted = from_wire(in.wanted()),
                           .protocol = std::max(in.protocol(), 1U),
                           .identity = in.identity()};
  for (const wire::Addresses& one : in.addresses()) {
    record.addresses[NodeId(one.node())] = {one.peers(), one.http()};
  }
  if (hash_ring::problem_of(record)) return std::nullopt;
  return record;
}

void to_wire(const View& view, wire::View& out) {
  to_wire(view.record, *out.mutable_record());
  for (const auto& [disk, node] : view.disks) {
    out.add_disks(disk);
    out.add_disk_nodes(node.value);
  }
}

std::optional<View> from_wire(const wire::View& in) {
  std::optional<hash_ring::Record> record = from_wire(in.record());
  if (!record || in.disks_size() != in.disk_nodes_size()) return std::nullopt;
  View view{std::move(*record)};
  for (int i = 0; i < in.disks_size(); ++i) view.disks[in.disks(i)] = NodeId(in.disk_nodes(i));
  return view;
}

void put_listed(const directory::ListedNodes& listed, auto& out) {
  out.set_listed(listed.count);
  for (const std::string& address : listed.others) out.add_listed_others(address);
}

directory::ListedNodes listed_in(const auto& in) {
  return {in.listed(), {in.listed_others().begin(), in.listed_others().end()}};
}

}  // namespace

Bytes encode(const Entry& entry) {
  wire::Entry out;
  to_wire(entry, out);
  return out.SerializeAsString();
}

std::optional<Entry> decode_entry(BytesView bytes) {
  wire::Entry in;
  if (!parse(bytes, in)) return std::nullopt;
  return take_from_wire(in);
}

Bytes encode(const hash_ring::Record& record) {
  wire::Record out;
  to_wire(record, out);
  return out.SerializeAsString();
}

std::optional<hash_ring::Record> decode_record(BytesView bytes) {
  wire::Record in;
  return parse(bytes, in) ? from_wire(in) : std::nullopt;
}

Bytes encode(const State& state) {
  wire::State out;
  out.set_format(state.view.record.protocol >= 2 ? kStateFormatOfProtocol2 : kFormat);
  to_wire(state.view, *out.mutable_view());
  out.set_whole(state.whole);
  out.set_joined(state.joined);
  out.set_informed(state.informed);
  out.set_mark(state.horizon.mark);
  out.set_fence(state.horizon.fence);
  out.set_floor(state.horizon.floor);
  out.set_waited(state.horizon.waited.ns);
  out.set_disk(state.past.disk);
  for (const auto& [token, writes] : state.past.starts) {
    to_wire(hash_ring::Moment{0, token, writes}, *out.add_starts());
  }
  for (const auto& [node, moment] : state.seen) {
    wire::Seen& one = *out.add_seen();
    one.set_node(node.value);
    to_wire(moment, *one.mutable_moment());
  }
  out.set_is_back(state.is_back);
  out.set_older_ring(state.older_ring);
  out.set_created_at(state.created_at);
  put_listed(state.listed, out);
  if (state.old_floor) out.set_old_floor(*state.old_floor);
  return out.SerializeAsString();
}

std::optional<State> decode_state(BytesView bytes) {
  wire::State in;
  if (!parse(bytes, in)) return std::nullopt;
  if (in.format() != kFormat && in.format() != kStateFormatOfProtocol2) return std::nullopt;
  std::optional<View> view = from_wire(in.view());
  if (!view) return std::nullopt;
  State state{std::move(*view),
              in.whole(),
              in.joined(),
              in.informed(),
              {in.mark(), in.fence(), in.floor(), nanoseconds(in.waited())}};
  state.past.disk = in.disk();
  for (const wire::Moment& one : in.starts()) state.past.add_start({one.start(), one.writes()});
  for (const wire::Seen& one : in.seen()) state.seen[NodeId(one.node())] = from_wire(one.moment());
  state.is_back = in.is_back();
  state.older_ring = in.older_ring();
  state.created_at = in.created_at();
  state.listed = listed_in(in);
  if (in.has_old_floor()) state.old_floor = in.old_floor();
  return state;
}

Bytes encode(const Message& message) {
  wire::Message out;
  out.set_format(kFormat);
  out.set_kind(static_cast<std::uint32_t>(message.kind));
  out.set_stamp(message.stamp);
  out.set_call(message.call);
  out.set_mark(message.mark);
  out.set_refused(message.refused);
  for (const Entry& entry : message.entries) to_wire(entry, *out.add_entries());
  if (!message.from.empty()) out.set_from(message.from);
  if (!message.until.empty()) out.set_until(message.until);
  for (const std::uint64_t digest : message.digests) out.add_digests(digest);
  if (message.view) to_wire(*message.view, *out.mutable_view());
  out.set_whole(message.report.whole);
  out.set_is_back(message.report.is_back);
  out.set_is_restored(message.report.is_restored);
  out.set_copied(message.report.copied);
  out.set_fence(message.report.fence);
  out.set_synced(message.report.synced);
  if (message.report.digest) out.set_digest(*message.report.digest);
  out.set_protocol(message.report.protocol);
  if (message.clock) out.set_clock(message.clock->ns);
  out.set_full(message.full);
  put_listed(message.listed, out);
  const hash_ring::Testimony& testimony = message.testimony;
  if (testimony.own.start != 0) to_wire(testimony.own, *out.mutable_own());
  if (testimony.seen.start != 0) to_wire(testimony.seen, *out.mutable_seen());
  if (testimony.checked.start != 0) to_wire(testimony.checked, *out.mutable_checked());
  out.set_denies(testimony.denies);
  return out.SerializeAsString();
}

std::optional<Message> decode_message(BytesView bytes) {
  using Kind = Message::Kind;
  wire::Message in;
  if (!parse(bytes, in) || in.format() != kFormat) return std::nullopt;
  if (in.kind() == 0 || in.kind() > static_cast<std::uint32_t>(Kind::kPage)) return std::nullopt;
  Message message{.kind = static_cast<Kind>(in.kind()),
                  .stamp = in.stamp(),
                  .call = in.call(),
                  .mark = in.mark(),
                  .refused = in.refused(),
                  .from = in.from(),
                  .until = in.until(),
                  .digests = {in.digests().begin(), in.digests().end()},
                  .report = {in.whole(), in.copied(), in.fence(), in.synced()}};
  message.report.is_back = in.is_back();
  message.report.is_restored = in.is_restored();
  if (in.has_digest()) message.report.digest = in.digest();
  message.report.protocol = in.protocol();
  if (in.has_clock()) message.clock = WallTime{in.clock()};
  message.full = in.full();
  message.listed = listed_in(in);
  message.testimony = {from_wire(in.own()), from_wire(in.seen()), from_wire(in.checked()),
                       in.denies()};
  for (wire::Entry& entry : *in.mutable_entries()) message.entries.push_back(take_from_wire(entry));
  if (in.has_view()) message.view = from_wire(in.view());
  const bool has_one_key = message.kind == Kind::kGet || message.kind == Kind::kGetNoValue ||
                           (message.kind == Kind::kCopy && !message.refused);
  if (has_one_key && message.entries.size() != 1) return std::nullopt;
  if (message.kind == Kind::kView && !message.view) return std::nullopt;
  return message;
}

Bytes row_of(const hash_ring::Position& position, BytesView key) {
  Bytes row = kCopiesBegin;
  append_ordered(row, position.first);
  append_ordered(row, position.second);
  row.append(key);
  return row;
}

hash_ring::Position position_in(BytesView row) {
  return {read_ordered(row.substr(1, 8)), read_ordered(row.substr(9, 8))};
}

}  // namespace plumbline::ring
