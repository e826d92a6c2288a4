#include "network/http2/parts.h"

#include <memory>
#include <utility>

#include "network/http2/message_reader.h"

namespace plumbline::http2 {
namespace {

constexpr char kAcceptsParts[] = "plumbline-accepts-parts";

}  // namespace

CallOptions accepting_parts(CallOptions options) {
  options.metadata.emplace_back(kAcceptsParts, "true");
  return options;
}

std::optional<std::size_t> length_announced_by(BytesView message) {
  if (message.size() != kPrefixBytes || message.front() != '\0') return std::nullopt;
  MessageReader reader(UINT32_MAX);
  reader.next(message);
  return reader.length();
}

bool begin_long_message(Yield& yield, Call& call, std::size_t length) {
  return continue_long_message(yield, call,
                               std::make_shared<HeldBytes>(HeldBytes{message_prefix(length)}));
}

bool continue_long_message(Yield& yield, Call& call, SharedBytes part) {
  if (find(call.metadata(), kAcceptsParts) == nullptr)
    return call.write_part(yield, std::move(part));
  return call.write_shared(yield, {std::move(part)});
}

}  // namespace plumbline::http2
