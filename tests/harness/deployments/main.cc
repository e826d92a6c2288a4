// A service is chosen by the first argument, and a test command by the name of the program.

#include "tests/harness/deployments/roles.h"

int main(int argc, char** argv) {
  using namespace deployments;
  const std::string role = argc > 1 ? argv[1] : split(argv[0], '/').back();
  if (role == "health") return is_ok(Client("127.0.0.1", {}).call("ping")) ? 0 : 1;
  if (role == "parallel_driver_order") {
    place_orders();
  } else if (role == "finally_check") {
    check_orders();
  } else {
    handle_stop_signal();
    if (role == "db") run_database();
    if (role == "api") run_api();
    if (role == "worker") run_worker();
    while (role == "idle" && sleep_ms(3'600'000)) continue;
    if (is_stopping()) return 0;
    log_line("unknown role " + role + "; use db, api, worker, idle or health");
    return 2;
  }
}
