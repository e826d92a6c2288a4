#include <array>

#include "nodes/base/percent.h"
#include "scenarios/stores/controller/controller_loop.h"
#include "scenarios/stores/controller/workloads.h"

namespace plumbline::scenarios {
namespace {

// R-plum-12, R-plum-18: these look like routes, patterns or escapes. None is a prefix of another.
constexpr std::array kAwkwardNames = {"keys", "a_", "ab", "AB", "batch", "a/b?#", "a%2Fb", "ü +"};

// R-plum-51: each key is linearizable. R-plum-50: no acknowledged write is lost.
class ValueClient final : public ControllerLoop {
 public:
  explicit ValueClient(ClientContext context) : ControllerLoop(context, "cached-key-value") {}

 private:
  void operate(Yield& yield, std::uint64_t n) override {
    const std::string key = pick_key(n);
    const bool is_rare = draw("value.rare", 4) == 0;
    if (draw_read(n)) return is_rare ? read_by_prefix(yield, key) : read_back(yield, key);
    if (is_rare) {
      http_.record(yield, Function::kDelete, key, {},
                   key_request("DELETE", space_name(), stored_name(key)));
    } else {
      http_.record(yield, Function::kPut, key, {padded_value(n)},
                   put_request(space_name(), stored_name(key), padded_value(n)));
    }
  }

  void read_back(Yield& yield, const std::string& key) override {
    http_.record(yield, Function::kGet, key, {}, key_request("GET", space_name(), stored_name(key)),
                 number_in);
  }

  void read_by_prefix(Yield& yield, const std::string& key) {
    const http1::Request request{"GET", "/v1/kv/" + encode_percent(space_name()),
                                 "prefix=" + encode_percent(stored_name(key))};
    http_.record(yield, Function::kGet, key, {}, request, [](const http1::Reply& reply) {
      Values found;
      for (const auto& [name, number] : numbers_in_list(reply)) found.push_back(number);
      if (found.size() > 1) return Values(1, Value(found));
      found.resize(1);
      return found;
    });
  }

  std::string stored_name(const std::string& key) const {
    const std::size_t number = std::stoul(key.substr(context_.slot.key_prefix.size()));
    return number <= kAwkwardNames.size() ? kAwkwardNames[number - 1] : key + ".";
  }
};

}  // namespace

std::unique_ptr<Node> make_value_client(ClientContext context) {
  return std::make_unique<ValueClient>(context);
}

}  // namespace plumbline::scenarios
