#include "nodes/partition/host/registry_machine.h"

#include "nodes/base/hash.h"
#include "nodes/partition/pipeline/apply.h"
#include "nodes/partition/placement/shape.h"

namespace plumbline::partition {
namespace {

constexpr std::uint64_t kFieldHeadBytes = 4;  // of a placement in a snapshot, at most
constexpr const char* kNoRegistryCommand =
    "no command of the registry, or one of another version; keys belong to the service "
    "mkv.DataPlane";

std::optional<mkv::Command> decode_registry_command(BytesView bytes) {
  mkv::Command command;
  const bool is_known =
      command.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())) &&
      command.version() == pipeline::kCommandVersion &&
      (command.kind() == mkv::Command::BEGIN_JOB || command.kind() == mkv::Command::END_STEP);
  return is_known ? std::optional(std::move(command)) : std::nullopt;
}

}  // namespace

Status RegistryMachine::load(Yield& yield, LogIndex /*index*/, machine::Snapshot& from) {
  const Result<Bytes> bytes = machine::read_all(yield, from);
  if (!bytes) return bytes.error();
  mkv::RegistryState saved;
  if (!saved.ParseFromString(*bytes) || saved.version() != kRegistryVersion) {
    return Error{Errc::kInvalid, "the snapshot is not that of a registry, or of another version"};
  }
  digest_ = saved.digest();
  registry_ = placement::Registry(std::move(saved));
  bytes_ = bytes->size();
  return {};
}

std::optional<std::string> RegistryMachine::refusal(BytesView command) const {
  return decode_registry_command(command) ? std::nullopt
                                          : std::optional<std::string>(kNoRegistryCommand);
}

Result<machine::Answer> RegistryMachine::apply(Yield& /*yield*/, LogIndex /*index*/,
                                               BytesView bytes) {
  const std::optional<mkv::Command> command = decode_registry_command(bytes);
  if (!command) return Error{Errc::kInvalid, kNoRegistryCommand};
  mkv::Reply reply = placement::make_reply(mkv::Reply::DONE);
  if (command->kind() == mkv::Command::BEGIN_JOB) {
    *reply.mutable_ending() = registry_.begin(command->job());
  } else {
    registry_.end_step(command->ending());
  }
  machine::Answer answer{.revision = revision(), .value = reply.SerializeAsString()};
  digest_ = hash_bytes(*answer.value, combine(digest_, answer.revision.value));
  bytes_.reset();
  on_change_();
  return answer;
}

Result<std::shared_ptr<machine::Capture>> RegistryMachine::capture(Yield& /*yield*/) {
  mkv::RegistryState saved = registry_.save();
  saved.set_version(kRegistryVersion);
  saved.set_digest(digest_);
  return machine::copied(saved.SerializeAsString());
}

std::uint64_t RegistryMachine::capture_bytes() const {
  if (bytes_) return *bytes_;
  bytes_ = registry_.state().ByteSizeLong();
  for (const auto& [start, one] : registry_.placements())
    *bytes_ += kFieldHeadBytes + one.ByteSizeLong();
  return *bytes_;
}

}  // namespace plumbline::partition
