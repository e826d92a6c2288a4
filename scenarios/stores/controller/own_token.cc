#include "scenarios/stores/controller/own_token.h"

#include "scenarios/stores/controller/api/caller.h"
#include "scenarios/stores/controller/workloads.h"

namespace plumbline::scenarios {
namespace {

bool has_own_token(const ClientContext& context) {
  return api::audit_of(context) != nullptr && !admin_secret(context.scenario).empty();
}

bool put_own_token(api::Caller& caller, const std::string& space, bool may_write) {
  const auto draw_names = [&]() -> KeyRange {
    if (caller.one_in(2)) return {space};
    return namespaces::names_with(space.substr(0, caller.below(space.size() + 1)));
  };
  const bool in_one = caller.one_in(2);
  // The first two are just beside the namespace.
  const access::Token token{.permissions = {{{space.substr(0, space.size() - 1)}, true, true},
                                            {namespaces::names_with(space + "\x01"), true, true},
                                            {draw_names(), true, may_write && in_one},
                                            {draw_names(), false, may_write && !in_one}}};
  const api::json body = {{"secret", own_secret(caller.context)},
                          {"rights", api::rights_to_json(token)}};
  api::Exchange exchange{{kAdminToken},
                         {.method = "PUT",
                          .path = "/v1/tokens/c" + std::to_string(caller.context.slot.id),
                          .body = dump_json(body)}};
  if (!caller.send(exchange)) return false;
  caller.expect_equal(exchange, exchange.reply.status, 204);
  return true;
}

}  // namespace

std::string admin_secret(const Scenario& scenario) {
  return scenario.options.contains("tokens") && scenario.option("tokens") != 0 ? kAdminToken : "";
}

std::string own_secret(const ClientContext& context) {
  if (!has_own_token(context)) return admin_secret(context.scenario);
  return "the-secret-of-client-" + std::to_string(context.slot.id);
}

void manage_own_token(const ClientContext& context, const std::string& space) {
  if (!has_own_token(context)) return;
  context.world.tasks.spawn("token", [context, space](Yield& yield) {
    const Key key = Key("controller.token").with(context.slot.id).with(context.world.incarnation);
    bool may_write = true;
    for (std::uint64_t n = 0; may_write || !context.faults_over; ++n) {
      api::Caller caller(yield, context, context.random.bits(key.with(n)));
      const bool is_granted = put_own_token(caller, space, may_write) && may_write;
      caller.sleep(milliseconds(is_granted ? caller.one_of({2500, 6000}) : 200));
      may_write = !is_granted;
    }
  });
}

}  // namespace plumbline::scenarios
