// The test commands. They use only the API, and do not know whether the application has its bug.

#include <fcntl.h>

#include <algorithm>
#include <cstdlib>
#include <set>

#include "tests/harness/deployments/roles.h"

namespace deployments {
namespace {

// Each line has the id of an order and its answer. No fault stops the host of the commands.
constexpr const char* kAnswers = "/tmp/answers";
constexpr int kRecoveryMs = 25'000;

// A false assertion ends the command, because the later ones depend on it.
void expect(bool condition, const std::string& id, const std::string& details = "") {
  write_file(variable("ANTITHESIS_OUTPUT_DIR") + "/sdk.jsonl",
             R"({"antithesis_assert": {"id": ")" + id + R"(", "details": ")" + details +
                 R"(", "condition": )" + (condition ? "true" : "false") + "}}\n",
             O_APPEND);
  if (!condition) std::exit(0);
}

// Ends the command if the request has met a wrong schema, which no outage explains.
std::string call_api(Client& api, const std::string& request) {
  const std::string answer = api.call(request);
  if (answer == "no-such-table") expect(false, "each version finds its tables", request);
  return answer;
}

// Each id is sent only once.
bool place_order(Client& api) {
  const std::string id = std::to_string(random_number() >> 16);
  const std::string answer = call_api(api, "order " + id);
  write_file(kAnswers, id + " " + answer + "\n", O_APPEND);
  return is_ok(answer);
}

void expect_soon(const std::string& id, const std::function<bool()>& condition) {
  const std::int64_t end = monotonic_ms() + kRecoveryMs;
  bool holds = condition();
  while (!holds && monotonic_ms() < end && sleep_ms(1000)) holds = condition();
  expect(holds, id);
}

Words read_list(Client& api, const std::string& name) {
  std::string answer;
  expect_soon("the API answers after the faults", [&] {
    answer = call_api(api, name);
    return is_ok(answer);
  });
  return split(value_of(answer));
}

void check_invoices() {
  std::set<std::string> numbers;
  std::string twice;
  for (const std::string& line : split(read_file(kAnswers), '\n')) {
    const Words words = split(line);
    if (words[1] == "ok" && !numbers.insert(words[2]).second) twice = words[2];
  }
  expect(twice.empty(), "no two invoices have the same number", twice);
}

void check_stored_orders(Client& api) {
  // The worker adds an order to the second list before it removes the order from the first.
  const Words orders = read_list(api, "orders");
  const Words shipped = read_list(api, "shipped");
  std::string twice, lost, declined;
  for (const std::string& line : split(read_file(kAnswers), '\n')) {
    const Words words = split(line);
    const std::string& id = words[0];
    const auto count = std::ranges::count(orders, id);
    const bool is_stored = count > 0 || std::ranges::contains(shipped, id);
    if (count > 1) twice = id;
    if (words[1] == "ok" && !is_stored) lost = id;
    if (words[1] == "declined" && is_stored) declined = id;
  }
  expect(twice.empty(), "no order is stored twice", twice);
  expect(lost.empty(), "no accepted order is lost", lost);
  expect(declined.empty(), "no declined order is stored", declined);
}

void check_worker(Client& api) {
  const Words waiting = read_list(api, "orders");
  expect_soon("the worker ships orders after the faults", [&] {
    return waiting.empty() || !std::ranges::contains(read_list(api, "orders"), waiting[0]);
  });
}

}  // namespace

void place_orders() {
  Client api("api", {.timeout_s = 5});
  for (int count = 0; count < 3 && place_order(api); ++count) sleep_ms(100);
}

void check_orders() {
  Client api("api", {.timeout_s = 5});
  expect_soon("the API answers after the faults", [&] { return place_order(api); });
  if (is_application("lease-without-fencing")) return check_invoices();
  check_stored_orders(api);
  if (is_application("work-lost-at-stop") || is_application("worker-gives-up")) check_worker(api);
}

}  // namespace deployments
