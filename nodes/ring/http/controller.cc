#include <utility>

#include "network/http1/server.h"
#include "nodes/ring/http/answers.h"
#include "nodes/ring/http/http.h"
#include "nodes/ring/http/routes.h"

namespace plumbline::ring {
namespace {

// A page of a repair may end with a value that several owners' copies were merged into.
constexpr std::size_t kPeerBodyBytesMax = 4u << 20;

http1::Limits http_limits(const HttpOptions& options) {
  http1::Limits limits;
  if (options.serves_peers) limits.body_bytes = kPeerBodyBytesMax;
  return limits;
}

class HttpController final : public Controller {
 public:
  HttpController(World& world, HttpOptions options)
      : world_(world), options_(std::move(options)), http_(world, http_limits(options_)) {}

  Status start(Node& node) override {
    auto listener = world_.streams.listen(options_.listen);
    if (!listener) return listener.error();
    node_ = &node;
    add_routes();
    options_.listening(**listener);
    world_.tasks.spawn("ring.accept",
                       [this, own = std::move(*listener)](Yield& yield) { accept(yield, *own); });
    return {};
  }

  Counts metrics() const override { return counts_; }

 private:
  using Route = http1::Response (*)(Yield&, Node&, const http1::Request&);

  void add_routes() {
    add_counted("GET", "/kv/**", routes::get_pair, &Counts::hits);
    add_counted("POST", "/kv", routes::put_pair, &Counts::writes);
    add_counted("DELETE", "/kv/**", routes::remove_pair, &Counts::writes);
    add("GET", "/copies/**", routes::get_copy);
    add("GET", "/copies", routes::list_copies);
    add("GET", "/status", routes::get_status);
    add("GET", "/metrics", routes::get_metrics);
    add("GET", "/ring", routes::get_record);
    add("DELETE", "/members/*", routes::remove_member);
    if (options_.serves_peers) add("POST", "/peer/*", routes::take_messages);
    // A discovery calls these two without a key. So a push only makes the node ask it.
    http_.add("GET", "/health", [](Yield&, const http1::Request&) { return http1::Response(); });
    http_.add("POST", "/updateMe", [this](Yield&, const http1::Request& request) {
      if (auto refusal = check_access(request, "")) return *refusal;
      node_->membership().refresh();
      return http1::Response();
    });
    http_.refuse_others_with(501);
  }

  http1::Response run(Yield& yield, Route route, const http1::Request& request) {
    if (auto refusal = check_access(request, options_.api_key)) return *refusal;
    return route(yield, *node_, request);
  }

  void add(const char* method, const char* path, Route route) {
    http_.add(method, path, [this, route](Yield& yield, const http1::Request& request) {
      return run(yield, route, request);
    });
  }

  void add_counted(const char* method, const char* path, Route route, std::uint64_t Counts::*done) {
    http_.add(method, path, [this, route, done](Yield& yield, const http1::Request& request) {
      ++counts_.requests;
      const Instant begin = world_.clock.now();
      http1::Response answer = run(yield, route, request);
      ++(answer.status == 200   ? counts_.*done
         : answer.status == 404 ? counts_.misses
                                : counts_.errors);
      counts_.bytes += request.body.size() + answer.body.size();
      counts_.time = counts_.time + (world_.clock.now() - begin);
      return answer;
    });
  }

  void accept(Yield& yield, Listener& listener) {
    const auto clients = std::make_shared<Clients>(
        Clients::Limits{.connections = options_.clients_max}, node_->options().notice);
    for (;;) {
      auto stream = listener.accept(yield);
      if (!stream) return world_.tasks.halt("cannot accept a client: " + stream.error().message());
      if (http1::Server::Place place = clients->admit()) {
        http_.serve(std::move(*stream), {}, std::move(place));
      } else {
        (*stream)->reset();
      }
    }
  }

  World& world_;
  const HttpOptions options_;
  http1::Server http_;
  Node* node_ = nullptr;
  Counts counts_;
};

}  // namespace

std::unique_ptr<Controller> make_http_controller(World& world, HttpOptions options) {
  return std::make_unique<HttpController>(world, std::move(options));
}

}  // namespace plumbline::ring
