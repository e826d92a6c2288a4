#include "real/harness/server/client_process.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <array>

#include "nodes/world/time_limit.h"
#include "real/asio/reserved_port.h"
#include "real/harness/server/client_protocol.h"
#include "scenarios/cluster/cluster.h"

namespace plumbline::harness {
namespace {

constexpr std::size_t kAnswerBytesMax = 16 << 20;
constexpr int kSilentStartsMax = 20;
// A client that ends at once would otherwise take all processor time.
constexpr Duration kPauseAfterEnd = milliseconds(200);

Status connect_to_port(int socket, std::uint16_t port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  const int on = 1;
  ::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  if (::connect(socket, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0) return {};
  return system_failure("cannot connect a client");
}

}  // namespace

ClientProcess::ClientProcess(const ServerFile& file, const std::string& folder,
                             scenarios::ClientContext context)
    : context_(context),
      node_(context.servers[(context.slot.id - 1) % context.servers.size()].node),
      command_{.program = ServerFile::kShell,
               .arguments = file.arguments(context.servers, node_, "client"),
               .output = folder + "/c" + std::to_string(context.slot.id) + ".log",
               .environment = {"WORKLOAD=" + context.slot.spec.kind,
                               "KEYS=" + std::to_string(context.slot.spec.keys.low)}} {}

// A world has streams but no pipes, so the process reads and writes one end of a connection.
Status ClientProcess::start(Yield& yield) {
  const real::ReservedPort port;
  const auto listener = context_.world.streams.listen(port.address());
  if (!listener) return listener.error();
  const Handle channel(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (Status done = connect_to_port(channel.get(), port.address().port); !done) return done;
  auto stream = (*listener)->accept(yield);
  if (!stream) return stream.error();
  command_.channel = channel.get();
  auto process = ProcessTree::start(command_);
  if (!process) return process.error();
  stream_ = std::move(*stream);
  process_ = std::move(*process);
  return {};
}

std::optional<std::string> ClientProcess::exchange(Yield& yield, const std::string& request) {
  World& world = context_.world;
  const Instant end = world.clock.now() + milliseconds(context_.slot.spec.timeout_ms);
  const TimeLimit limit(world.tasks, end, *stream_);
  if (!stream_->write(yield, request)) return std::nullopt;
  std::string line;
  for (std::array<char, 4096> part{}; !line.ends_with('\n') && line.size() < kAnswerBytesMax;) {
    const Result<std::size_t> read = stream_->read(yield, part);
    if (!read || *read == 0) return std::nullopt;
    line.append(part.data(), *read);
  }
  return line;
}

checker::Operation ClientProcess::call(Yield& yield, checker::Function function,
                                       const std::string& key, checker::Value::List arguments) {
  scenarios::Recorder& recorder = context_.recorder;
  const Status started = process_ ? Status() : start(yield);
  if (!started) blame_client(recorder, started.error().detail);
  const std::size_t index = recorder.invoked(context_.slot.id, function, key, std::move(arguments));
  checker::Operation answer = recorder.history().operations[index];
  const auto line = started ? exchange(yield, request_line(answer)) : std::nullopt;
  const Result<checker::Operation> parsed = parse_answer(answer, line.value_or(""));
  if (parsed) {
    answer = *parsed;
  } else {
    answer.outcome = checker::Outcome::kUnknown;
    answer.set_note("the client has ended, or has not answered in time");
    process_.reset();
  }
  if (line && !parsed) {
    blame_client(recorder, "a client has answered " + std::string(name_of(function)) + " with " +
                               to_text(checker::Value(*line)) + ": " + parsed.error().detail);
  }
  has_answered_ = has_answered_ || line;
  if (!has_answered_ && ++silent_starts_ == kSilentStartsMax)
    blame_client(recorder,
                 "a client has never answered; flush each line, and see " + command_.output);
  answer.set_server(scenarios::name_of(node_));
  recorder.answered(index, answer);
  if (!parsed) context_.world.tasks.sleep_until(yield, context_.world.clock.now() + kPauseAfterEnd);
  return answer;
}

}  // namespace plumbline::harness
