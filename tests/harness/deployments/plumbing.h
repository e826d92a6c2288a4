// What all roles share: time, the stop signal, files, and requests of one line over TCP.
#pragma once

#include <netinet/in.h>

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace deployments {

using Words = std::vector<std::string>;

// Leaves out empty words.
Words split(const std::string& text, char separator = ' ');
// Returns "" if the variable is not set.
std::string variable(const char* name);
std::uint64_t random_number();
void log_line(const std::string& line);
// Logs `what` with errno, and exits with status 1.
[[noreturn]] void fail(const std::string& what);

// Returns "" if the file does not exist. Any other error ends the process.
std::string read_file(const std::string& path);
// Opens with `flags`, and writes all of `text`. An error ends the process.
void write_file(const std::string& path, const std::string& text, int flags);

// From now on, SIGTERM makes `sleep_ms` and `serve` return. It interrupts nothing else.
void handle_stop_signal();
bool is_stopping();
// Returns false if the stop signal has come.
bool sleep_ms(int duration);
std::int64_t monotonic_ms();

// Answers one request at a time until the stop signal. `handle` gets at least four words, of which
// the last ones may be empty. The health check's request, "ping", does not reach it.
void serve(const std::function<std::string(const Words&)>& handle);

inline constexpr const char* kNotSent = "not-sent";
inline constexpr const char* kNoAnswer = "no-answer";

// An answer is "ok", "ok VALUE", or the name of an error.
inline bool is_ok(const std::string& answer) { return answer.starts_with("ok"); }
inline std::string value_of(const std::string& answer) {
  return answer.size() > 3 ? answer.substr(3) : "";
}

// A connection to one of the containers of a service. It is closed after each failure, so a late
// answer is never taken for that of the next request.
class Client {
 public:
  struct Options {
    int timeout_s = 2;
    bool resolves_once = false;
    bool connects_once = false;
  };

  Client(std::string service, Options options) : service_(std::move(service)), options_(options) {}
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;
  ~Client() { disconnect(); }

  // Returns the answer, kNotSent, or kNoAnswer if the request may have had its effect.
  std::string call(const std::string& request);

 private:
  bool connect();
  void disconnect();

  std::string service_;
  Options options_;
  std::optional<sockaddr_in> address_;
  int socket_ = -1;
  bool has_connected_ = false;
};

}  // namespace deployments
