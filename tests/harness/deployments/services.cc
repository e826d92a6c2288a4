// The API takes orders, and the worker ships them. Each use of `has_bug` is one bug.

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>

#include "tests/harness/deployments/roles.h"

namespace deployments {
namespace {

constexpr const char* kPidFile = "/run/api.pid";
constexpr int kWorkMs = 50;

bool is_version_2() { return variable("VERSION") == "2"; }
std::string table_of_orders() {
  return is_version_2() && has_bug("schema-change") ? "purchases" : "orders";
}

// Version 2 has a new name for a table. The corrected one only adds a table.
void migrate(Client& database) {
  const char* change = has_bug("schema-change") ? "rename orders purchases" : "create purchases";
  do {
    const std::string answer = database.call(change);
    if (answer != kNotSent && answer != kNoAnswer) return;
  } while (sleep_ms(1000));
}

// A process id in a file can belong to another process by now. A lock ends with its process.
void exit_if_running() {
  bool is_running = false;
  if (has_bug("stale-pid-file")) {
    const int pid = std::atoi(read_file(kPidFile).c_str());
    is_running = pid > 0 && ::kill(pid, 0) == 0;
  } else {
    const int file = ::open(kPidFile, O_RDWR | O_CREAT, 0644);
    if (file < 0) fail(kPidFile);
    is_running = ::flock(file, LOCK_EX | LOCK_NB) != 0;
  }
  if (is_running) {
    log_line("another instance is running");
    std::exit(1);
  }
  write_file(kPidFile, std::to_string(::getpid()), O_TRUNC);
}

std::string insert_with_retries(Client& database, const std::string& id) {
  const std::string verb = has_bug("retry-without-key") ? "insert" : "insert-unique";
  for (int attempt = 1;; ++attempt) {
    const std::string answer = database.call(verb + " orders " + id);
    if (is_ok(answer) || attempt == 3 || !sleep_ms(500)) return answer;
  }
}

// The replicas take turns with a lease, so that each invoice gets a number of its own.
std::string write_invoice(Client& database) {
  std::string lease = database.call("acquire");
  for (int attempt = 1; lease == "busy" && attempt < 10 && sleep_ms(100); ++attempt) {
    lease = database.call("acquire");
  }
  if (!is_ok(lease)) return lease;
  const std::string token = value_of(lease);
  std::string answer = database.call("select invoice");
  if (is_ok(answer)) {
    const std::string number = std::to_string(std::stoi(value_of(answer)) + 1);
    sleep_ms(kWorkMs);
    const std::string fence = has_bug("lease-without-fencing") ? "" : token;
    answer = database.call("set invoice " + number + " " + fence);
    if (is_ok(answer)) answer = "ok " + number;
  }
  database.call("release - - " + token);
  return answer;
}

std::string take_order(Client& database, const std::string& id) {
  if (is_application("retry-without-key")) return insert_with_retries(database, id);
  if (is_application("lease-without-fencing")) return write_invoice(database);
  const std::string answer = database.call("insert " + table_of_orders() + " " + id);
  if (answer == kNotSent) return "declined";
  if (answer == kNoAnswer && has_bug("timeout-as-failure")) return "declined";
  return answer;
}

// An order stays in the queue until it is shipped, so a kill loses nothing. Returns false if the
// database has not answered.
bool ship_next_order(Client& database) {
  const std::string answer = database.call("select orders");
  if (!is_ok(answer)) return false;
  const Words orders = split(value_of(answer));
  if (orders.empty()) {
    sleep_ms(500);
    return true;
  }
  const bool is_cancelled = !sleep_ms(kWorkMs);
  // The bug acknowledges cancelled work too, as a `finally` or a `defer` does.
  if (is_cancelled && !has_bug("work-lost-at-stop")) return true;
  if (!is_cancelled && !is_ok(database.call("insert-unique shipped " + orders[0]))) return false;
  return is_ok(database.call("delete orders " + orders[0]));
}

}  // namespace

void run_api() {
  const bool has_pid_file = is_application("stale-pid-file");
  if (has_pid_file) exit_if_running();
  Client database("db", {.resolves_once = has_bug("cached-address"),
                         .connects_once = has_bug("never-reconnects")});
  if (is_version_2()) migrate(database);
  serve([&](const Words& request) -> std::string {
    if (request[0] == "order") return take_order(database, request[1]);
    if (request[0] == "orders") return database.call("select " + table_of_orders());
    if (request[0] == "shipped") return database.call("select shipped");
    return "unknown-request";
  });
  if (has_pid_file) ::unlink(kPidFile);
}

void run_worker() {
  Client database("db", {});
  std::optional<std::int64_t> failing_since;
  while (!is_stopping()) {
    if (ship_next_order(database)) {
      failing_since.reset();
      continue;
    }
    if (!failing_since) failing_since = monotonic_ms();
    if (monotonic_ms() - *failing_since > 10'000 && has_bug("worker-gives-up")) {
      // The process stays, as it does when only the thread of a consumer ends.
      log_line("the database has been away for 10 s; giving up");
      while (sleep_ms(60'000)) continue;
    }
    sleep_ms(1000);
  }
}

}  // namespace deployments
