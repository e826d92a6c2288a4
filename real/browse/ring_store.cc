#include "nodes/fiber/write_window.h"
#include "nodes/ring/http/answers.h"
#include "nodes/ring/node.h"
#include "nodes/ring/scanner.h"
#include "real/browse/plain_stores.h"

namespace plumbline::browse {
namespace {

std::optional<Refusal> refusal_in(const ring::Answer& answer) {
  if (answer.outcome == quorum::Outcome::kDone) return std::nullopt;
  if (answer.outcome != quorum::Outcome::kFailed) return unknown_outcome();
  if (answer.is_shed) return Refusal{503, shed_write()};
  if (answer.is_overloaded) return Refusal{503, "this node has too many open requests; try again"};
  if (answer.lacks_space) return Refusal{507, "the disks of the key's nodes are full"};
  return Refusal{503, "too few of the key's nodes have answered"};
}

class RingStore final : public PlainStore {
 public:
  RingStore(Clock& clock, ring::Node& node, std::string api_key)
      : clock_(clock), node_(node), api_key_(std::move(api_key)) {}

  Traits traits() const override { return {"ring", ring::kValueBytesMax}; }

  std::optional<Refusal> admit(const http1::Request& request) const override {
    if (ring::has_api_key(request, api_key_)) return std::nullopt;
    return Refusal{401, "the ring has an API key; send it as the token"};
  }

  // The keys of a prefix are spread over the whole ring.
  Page read_page(Yield& yield, const Bytes& /*prefix*/, const Bytes& after) override {
    auto scanned = node_.scanner().scan(yield, after, clock_.now() + kStoreWait);
    if (!scanned) return {Refusal{503, scanned.error().detail}};
    Page page{.next = scanned->next};
    for (ring::Entry& pair : scanned->pairs)
      page.items.push_back({.key = std::move(pair.key), .value = std::move(pair.copy.value)});
    return page;
  }

  Found find(Yield& yield, const Bytes& key) override {
    const ring::Answer answer = node_.processor().get(yield, key);
    if (answer.outcome != quorum::Outcome::kDone || !answer.copy.value) return {refusal_in(answer)};
    return {.version = Version{.key = key,
                               .value = answer.copy.value,
                               .revision = tag_of(answer.copy.value),
                               .time = answer.copy.version.time / seconds(1).ns}};
  }

  // A ring has no conditional write, so another client may write between `seen` and this.
  Written write(Yield& yield, const Write& write, const Found& /*seen*/) override {
    ring::Processor& keys = node_.processor();
    return {refusal_in(write.value ? keys.add_or_update(yield, write.key, *write.value)
                                   : keys.remove(yield, write.key)),
            tag_of(write.value)};
  }

 private:
  Clock& clock_;
  ring::Node& node_;
  const std::string api_key_;
};

}  // namespace

std::shared_ptr<PlainStore> store_of(World& world, ring::Node& node, std::string api_key) {
  return std::make_shared<RingStore>(world.clock, node, std::move(api_key));
}

}  // namespace plumbline::browse
