#include <utility>

#include "nodes/base/json/json.h"
#include "scenarios/stores/controller/controller_loop.h"
#include "scenarios/stores/controller/typed_number.h"
#include "scenarios/stores/controller/workloads.h"

namespace plumbline::scenarios {
namespace {

// The first name is the second one as it stands in a path.
constexpr const char* kGranted = "team%2Fa";
constexpr const char* kForeign = "team/a";

// R-plum-64. An operation is the life of one token, which uses a key with its own name.
class RightsClient final : public ControllerLoop {
 public:
  explicit RightsClient(ClientContext context) : ControllerLoop(context, "guarded-key-value") {}

 private:
  void operate(Yield& yield, std::uint64_t n) override {
    cache_.reset();
    published_ = {};
    token_ = "t" + std::to_string(unique_value(n));
    if (!grant(yield, draw("rights.kind", 4))) return;
    client::NamespaceOptions options = namespace_options();
    options.name = kGranted;
    options.controller.token = secret();
    options.publish = [this](const cache::View& view) { published_ = view; };
    cache_.emplace(context_.world, std::move(options));
    use(yield, kGranted);
    use(yield, kForeign);
    admin_.record(yield, Function::kRemove, key_in(kGranted), {token_},
                  {"DELETE", "/v1/tokens/" + token_});
    use(yield, kGranted);
  }

  void end(Yield& yield) override {
    wait_for_caches(yield);
    read_cache();
  }

  bool grant(Yield& yield, std::uint64_t kind) {
    Values rights;
    if (kind != 0) rights.emplace_back("read");
    if (kind != 1) rights.emplace_back("write");
    nlohmann::json body = {{"secret", secret()}};
    body["rights"][0] = {{"namespace", kGranted}, {"read", kind != 0}, {"write", kind != 1}};
    const http1::Request put{
        .method = "PUT", .path = "/v1/tokens/" + token_, .body = dump_json(body)};
    return admin_.record(yield, Function::kAdd, key_in(kGranted), Values(1, rights), put).outcome ==
           checker::Outcome::kOk;
  }

  void use(Yield& yield, const char* space) {
    HttpStore user(context_, secret());
    const http1::Request get = key_request("GET", space, token_);
    put(yield, admin_, Function::kPut, space);
    user.record(yield, Function::kRead, key_in(space), {}, get, number_in);
    put(yield, user, Function::kWrite, space);
    admin_.record(yield, Function::kGet, key_in(space), {}, get, number_in);
    read_cache();
  }

  void put(Yield& yield, HttpStore& store, Function function, const char* space) {
    ++written_;
    store.record(yield, function, key_in(space), {written_}, put_request(space, token_, written_));
  }

  void read_cache() {
    if (!published_.loaded()) return;
    const cache::Change seen = published_.read(token_);
    observe(Function::kRead, key_in(kGranted), {decode_number(seen.value)}, seen.revision,
            cache_name());
  }

  std::string secret() const { return "the-secret-of-" + token_; }
  std::string key_in(const char* space) const { return token_ + " in " + space; }

  HttpStore admin_{context_, kAdminToken};
  std::string token_;
  std::int64_t written_ = 0;
  cache::View published_;  // what the threads of a program read
  std::optional<client::CachedNamespace> cache_;
};

}  // namespace

std::unique_ptr<Node> make_rights_client(ClientContext context) {
  return std::make_unique<RightsClient>(context);
}

}  // namespace plumbline::scenarios
