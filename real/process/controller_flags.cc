#include "real/process/controller_flags.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <memory>
#include <utility>

#include "nodes/access/rights.h"
#include "real/asio/posix_file.h"
#include "real/process/node_flags.h"

namespace plumbline::process {
namespace {

class BackupFile final : public machine::Snapshot {
 public:
  BackupFile(std::unique_ptr<real::Descriptor> file, std::uint64_t bytes)
      : file_(std::move(file)), bytes_(bytes) {}

  std::uint64_t bytes() const override { return bytes_; }
  Result<Bytes> read(Yield& /*yield*/, std::uint64_t offset, std::size_t most) override {
    Bytes piece(std::min<std::uint64_t>(most, bytes_ - offset), '\0');
    const auto count = real::read_at(*file_, offset, piece);
    if (!count) return count.error();
    if (*count < piece.size()) return invalid(file_->name() + " has changed while it was read");
    return piece;
  }

 private:
  std::unique_ptr<real::Descriptor> file_;
  const std::uint64_t bytes_;
};

Status add_backup(ReplicaSettings& settings, const std::string& path) {
  if (settings.options.join || settings.options.members.size() != 1) {
    return invalid("--restore starts a store of one member; pass --members " +
                   std::to_string(settings.options.log.identity.node.value) +
                   " and no --join, and add the others with `plumbctl members add`");
  }
  const int number = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (number < 0) return invalid("--restore " + path + " cannot be read: " + std::strerror(errno));
  auto file = std::make_unique<real::Descriptor>(number, path);
  struct stat status {};
  if (::fstat(number, &status) != 0 || !S_ISREG(status.st_mode)) {
    return invalid("--restore " + path + " is no regular file; save GET /v1/backup to one");
  }
  settings.backup = std::make_shared<BackupFile>(std::move(file), status.st_size);
  return {};
}

Result<controller::Options> parse_controller_options(const ControllerFlags& flags) {
  controller::Options options{.history_age = seconds(flags.history_seconds),
                              .history_bytes = flags.history_mib << 20};
  if (flags.admin_token_file) {
    const auto token = read_token(*flags.admin_token_file);
    if (!token) return token.error();
    options.admin_token = *token;
  }
  return options;
}

}  // namespace

Result<std::string> read_token(const std::string& path) {
  const std::string flag = "--admin-token-file " + path;
  std::ifstream file(path, std::ios::binary);
  std::string text(4096, '\0');  // longer than any secret
  file.read(text.data(), std::ssize(text));
  if (!file && !file.eof()) return invalid(flag + " cannot be read: " + std::strerror(errno));
  text.resize(static_cast<std::size_t>(file.gcount()));
  if (text.starts_with("\xff\xfe") || text.starts_with("\xfe\xff")) {
    return invalid(flag + " is UTF-16; save it as UTF-8");
  }
  if (text.starts_with("\xef\xbb\xbf")) text.erase(0, 3);
  text.erase(text.find_last_not_of(" \t\r\n") + 1);
  text.erase(0, text.find_first_not_of(" \t\r\n"));
  if (const auto problem = access::problem_of_secret(text)) return invalid(flag + ": " + *problem);
  return text;
}

void add_flags(CLI::App& command, ControllerFlags& flags) {
  const auto add = adder(command);
  // An empty name, as from a variable that a script has not set, must not count as no flag.
  const auto add_file = [&](const char* name, std::optional<std::string>& path, const char* what) {
    add(name, path, what)->type_name("FILE")->check([](const std::string& text) {
      return text.empty() ? "a file without a name cannot be read" : "";
    });
  };
  add_file(
      "--admin-token-file", flags.admin_token_file,
      "has the administrator's secret, the same for all members; each request then needs a token");
  add("--history-seconds", flags.history_seconds, "time for which a replaced version is kept")
      ->check(CLI::Range(0, 1 << 30))
      ->capture_default_str();
  add("--history-mib", flags.history_mib, "maximum size of these versions")
      ->check(CLI::Range(0, 1 << 30))
      ->capture_default_str();
  add_file("--restore", flags.restore,
           "start a new store with this file from GET /v1/backup; only for its first start");
  ReplicaFlags& replica = flags.replica;
  replica.node = 1;
  replica.data = "plumbd-controller";
  replica.store = "controller";
  replica.listen = "127.0.0.1:8080";
  replica.peers = {"1=127.0.0.1:0"};
  add_flags(command, replica);
  for (const char* name : {"--node", "--data", "--listen", "--peer"}) {
    command.get_option(name)->required(false)->capture_default_str();
  }
  command.remove_option(command.get_option("--store"));
}

Result<ReplicaSettings> understand(const ControllerFlags& flags) {
  const auto options = parse_controller_options(flags);
  if (!options) return options.error();
  Result<ReplicaSettings> settings = understand(flags.replica);
  if (!settings) return settings;
  settings->controller = *options;
  const Status added = flags.restore ? add_backup(*settings, *flags.restore) : Status();
  return added ? settings : added.error();
}

}  // namespace plumbline::process
