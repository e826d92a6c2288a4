// POST /peer/SENDER carries any number of messages, each after its length in 4 bytes.

#include <deque>
#include <map>
#include <optional>
#include <utility>

#include "network/http1/client.h"
#include "nodes/base/little_endian.h"
#include "nodes/base/parse_number.h"
#include "nodes/ring/http/answers.h"
#include "nodes/ring/http/http.h"
#include "nodes/ring/http/routes.h"
#include "nodes/world/address.h"

namespace plumbline::ring {
namespace {

constexpr std::size_t kLengthBytes = sizeof(std::uint32_t);
constexpr std::size_t kPostBytes = 1u << 20;  // unless one message is longer
constexpr std::size_t kWaitingPostsMax = 16;  // further messages are lost
constexpr Duration kPostPatience = seconds(2);
constexpr Duration kPauseAfterFailure = milliseconds(100);

class HttpCarrier final : public Carrier {
 public:
  HttpCarrier(World& world, std::string api_key) : world_(world), api_key_(std::move(api_key)) {}

  void set_addresses(NodeId node, const hash_ring::Addresses& addresses) override {
    const Result<Address> address = parse_address(addresses.http);
    if (!address) return;
    const auto [place, is_new] = links_.try_emplace(node);
    Link& link = place->second;
    link.address = *address;
    if (is_new) world_.tasks.spawn("ring.post", [this, &link](Yield& yield) { post(yield, link); });
  }

  void send(NodeId to, MessageLabel /*label*/, Bytes message) override {
    const auto link = links_.find(to);
    if (link == links_.end()) return;
    std::deque<Bytes>& bodies = link->second.bodies;
    if (bodies.size() >= kWaitingPostsMax) return;
    if (bodies.empty() || bodies.back().size() + message.size() > kPostBytes) bodies.emplace_back();
    append_number(bodies.back(), static_cast<std::uint32_t>(message.size()));
    bodies.back() += message;
    link->second.has_bodies.set();
  }

 private:
  struct Link {
    Address address;
    std::deque<Bytes> bodies;
    fiber::Event has_bodies;
  };

  void post(Yield& yield, Link& link) {
    http1::Request request{.method = "POST",
                           .path = "/peer/" + std::to_string(world_.self.value),
                           .headers = {{"x-api-key", api_key_}}};
    for (;;) {
      const Address address = link.address;
      http1::Client client(world_, address);
      while (address == link.address) {
        link.has_bodies.wait(yield);
        request.body = std::move(link.bodies.front());
        link.bodies.pop_front();
        if (link.bodies.empty()) link.has_bodies.clear();
        if (client.call(yield, request, world_.clock.now() + kPostPatience).status == 200) continue;
        world_.tasks.sleep_until(yield, world_.clock.now() + kPauseAfterFailure);
      }
    }
  }

  World& world_;
  const std::string api_key_;
  std::map<NodeId, Link> links_;
};

}  // namespace

http1::Response routes::take_messages(Yield& /*yield*/, Node& node, const Request& request) {
  const auto from = parse_number<std::uint32_t>(request.arguments[0]);
  BytesView rest = request.body;
  while (from && rest.size() >= kLengthBytes) {
    const auto length = number_at<std::uint32_t>(rest, 0);
    if (length > rest.size() - kLengthBytes) break;
    node.receive(NodeId(*from), rest.substr(kLengthBytes, length));
    rest.remove_prefix(kLengthBytes + length);
  }
  return from && rest.empty() ? Response() : refuse(400, "this route takes only messages of nodes");
}

std::unique_ptr<Carrier> make_http_carrier(World& world, std::string api_key) {
  return std::make_unique<HttpCarrier>(world, std::move(api_key));
}

}  // namespace plumbline::ring
