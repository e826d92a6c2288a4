// The database of all applications. It has no bug.

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <map>

#include "tests/harness/deployments/roles.h"

namespace deployments {
namespace {

constexpr int kLeaseMs = 2000;
constexpr const char* kVerbsOfTables[] = {"create", "select", "insert", "insert-unique",
                                          "delete", "set",    "rename"};

void sync_path(const char* path) {
  const int file = ::open(path, O_RDONLY);
  if (file < 0 || ::fsync(file) != 0) fail(std::string("sync ") + path);
  ::close(file);
}

std::string join(const Words& rows) {
  std::string text;
  for (const std::string& row : rows) text += " " + row;
  return text;
}

// Tables of words, and one lease. Each state is durable before an answer depends on it. An error of
// the disk ends the process.
class Database {
 public:
  Database() {
    std::string text = read_file("/data/tables");
    if (text.empty()) text = "orders\nshipped\ninvoice 0\ntoken 0\n";
    for (const std::string& line : split(text, '\n')) {
      const Words words = split(line);
      tables_[words[0]].assign(words.begin() + 1, words.end());
    }
    save();  // The previous process may have ended before its last rename was durable.
  }

  std::string execute(const Words& request) {
    const auto before = tables_;
    const std::string answer = apply(request[0], request[1], request[2], request[3]);
    if (tables_ != before) save();
    return answer;
  }

 private:
  // A request with a fencing token is refused if a later lease has been granted.
  std::string apply(const std::string& verb, const std::string& table, const std::string& row,
                    const std::string& token) {
    std::string& latest = tables_["token"][0];
    if (!token.empty() && token != latest) return "fenced";
    if (verb == "acquire") {
      if (monotonic_ms() < lease_end_) return "busy";
      lease_end_ = monotonic_ms() + kLeaseMs;
      latest = std::to_string(std::stoi(latest) + 1);
      return "ok " + latest;
    }
    if (verb == "release") {
      lease_end_ = 0;
      return "ok";
    }
    if (!std::ranges::contains(kVerbsOfTables, verb)) return "unknown-request";
    if (verb == "create") tables_.try_emplace(table);
    if (!tables_.contains(table)) return "no-such-table";
    Words& rows = tables_[table];
    if (verb == "select") return "ok" + join(rows);
    if (verb == "insert") rows.push_back(row);
    if (verb == "insert-unique" && !std::ranges::contains(rows, row)) rows.push_back(row);
    if (verb == "delete") std::erase(rows, row);
    if (verb == "set") rows = {row};
    if (verb == "rename") {
      tables_[row] = rows;
      tables_.erase(table);
    }
    return "ok";
  }

  void save() const {
    std::string text;
    for (const auto& [name, rows] : tables_) text += name + join(rows) + "\n";
    write_file("/data/tables.new", text, O_TRUNC);
    sync_path("/data/tables.new");
    if (std::rename("/data/tables.new", "/data/tables") != 0) fail("rename /data/tables.new");
    sync_path("/data");
  }

  std::map<std::string, Words> tables_;
  // A lease of the previous process may still be in force.
  std::int64_t lease_end_ = monotonic_ms() + kLeaseMs;
};

}  // namespace

void run_database() {
  Database database;
  serve([&](const Words& request) { return database.execute(request); });
}

}  // namespace deployments
