#include "nodes/raft/types.h"

namespace plumbline::raft {
namespace {

// One byte of version, the next id, then four lists, each a count of one byte and its items: voters
// and outgoing voters (id), learners (id, promote, replaces), seats (id, node). Numbers have four
// bytes, little-endian; each list ascends by id.
constexpr unsigned char kVersion = 2;
// After the first protocol these follow: its number, members_since (eight bytes), and for each seat
// its start (number, token).
constexpr unsigned char kVersionWithStarts = 3;
// Then a list of addresses (node, length in one byte, text), if there is one.
constexpr unsigned char kVersionWithAddresses = 4;

class Writer {
 public:
  void byte(std::size_t value) { bytes_.push_back(static_cast<char>(value)); }
  void number(std::uint32_t value) {
    for (int i = 0; i < 4; ++i) byte((value >> (8 * i)) & 0xff);
  }
  template <class Tag>
  void id(Id<Tag, std::uint32_t> id) {
    number(id.value);
  }
  void voters(const Voters& voters) {
    byte(voters.size());
    for (const ReplicaId voter : voters) id(voter);
  }
  void addresses(const Addresses& addresses) {
    byte(addresses.size());
    for (const auto& [node, address] : addresses) {
      id(node);
      byte(address.size());
      bytes_ += address;
    }
  }
  Blob blob() const { return Blob(bytes_); }

 private:
  Bytes bytes_;
};

class PayloadReader {
 public:
  explicit PayloadReader(BytesView bytes) : bytes_(bytes) {}

  unsigned char byte() {
    if (at_ == bytes_.size()) {
      ok_ = false;
      return 0;
    }
    return static_cast<unsigned char>(bytes_[at_++]);
  }
  bool flag() {
    const unsigned char got = byte();
    ok_ = ok_ && got <= 1;
    return got != 0;
  }
  template <class AnyId>
  AnyId id() {
    std::uint32_t value = 0;
    for (int i = 0; i < 4; ++i) value |= std::uint32_t{byte()} << (8 * i);
    return AnyId(value);
  }
  // An id of a list: above the one before.
  ReplicaId next_of(ReplicaId& previous) {
    const ReplicaId got = id<ReplicaId>();
    ok_ = ok_ && got > previous;
    previous = got;
    return got;
  }
  void voters(Voters& voters) {
    ReplicaId previous;
    for (unsigned char left = byte(); ok_ && left > 0; --left) voters.push_back(next_of(previous));
  }
  void addresses(Addresses& addresses) {
    for (unsigned char left = byte(); ok_ && left > 0; --left) {
      const auto node = id<NodeId>();
      ok_ = ok_ && (addresses.empty() || addresses.rbegin()->first < node);
      std::string& address = addresses[node] = std::string(byte(), '\0');
      for (char& c : address) c = static_cast<char>(byte());
    }
    ok_ = ok_ && !addresses.empty();
  }
  bool ended_well() const { return ok_ && at_ == bytes_.size(); }
  bool ok() const { return ok_; }

 private:
  BytesView bytes_;
  std::size_t at_ = 0;
  bool ok_ = true;
};

}  // namespace

Blob encode(const Configuration& configuration) {
  Writer out;
  const bool has_starts = configuration.protocol > kFirstProtocol;
  const bool has_addresses = has_starts && !configuration.addresses.empty();
  out.byte(has_addresses ? kVersionWithAddresses : has_starts ? kVersionWithStarts : kVersion);
  out.id(configuration.next_id);
  out.voters(configuration.voters);
  out.voters(configuration.outgoing);
  out.byte(configuration.learners.size());
  for (const Learner& learner : configuration.learners) {
    out.id(learner.id);
    out.byte(learner.promote ? 1 : 0);
    out.id(learner.replaces);
  }
  out.byte(configuration.seats.size());
  for (const Seat& seat : configuration.seats) {
    out.id(seat.id);
    out.id(seat.node);
  }
  if (!has_starts) return out.blob();
  out.number(configuration.protocol);
  out.number(static_cast<std::uint32_t>(configuration.members_since.value));
  out.number(static_cast<std::uint32_t>(configuration.members_since.value >> 32));
  for (const Seat& seat : configuration.seats) {
    out.number(seat.start.number);
    out.number(seat.start.token);
  }
  if (has_addresses) out.addresses(configuration.addresses);
  return out.blob();
}

std::optional<Configuration> decode_configuration(BytesView payload) {
  PayloadReader in(payload);
  const unsigned char version = in.byte();
  if (version < kVersion || version > kVersionWithAddresses) return std::nullopt;
  Configuration configuration;
  configuration.next_id = in.id<ReplicaId>();
  in.voters(configuration.voters);
  in.voters(configuration.outgoing);
  ReplicaId previous;
  for (unsigned char left = in.byte(); in.ok() && left > 0; --left) {
    const ReplicaId id = in.next_of(previous);
    const bool promote = in.flag();
    configuration.learners.push_back({id, promote, in.id<ReplicaId>()});
  }
  previous = ReplicaId();
  for (unsigned char left = in.byte(); in.ok() && left > 0; --left) {
    const ReplicaId id = in.next_of(previous);
    configuration.seats.push_back({id, in.id<NodeId>()});
  }
  if (version >= kVersionWithStarts) {
    configuration.protocol = in.id<std::uint32_t>();
    if (configuration.protocol <= kFirstProtocol) return std::nullopt;
    configuration.members_since = in.id<LogIndex>();
    configuration.members_since.value |= in.id<std::uint64_t>() << 32;
    for (Seat& seat : configuration.seats) {
      seat.start = {in.id<std::uint32_t>(), in.id<std::uint32_t>()};
    }
  }
  if (version == kVersionWithAddresses) in.addresses(configuration.addresses);
  if (!in.ended_well() || configuration.voters.empty()) return std::nullopt;
  return configuration;
}

}  // namespace plumbline::raft
