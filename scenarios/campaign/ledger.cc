#include "scenarios/campaign/ledger.h"

#include <sqlite3.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <functional>
#include <map>
#include <memory>
#include <utility>

#include "scenarios/campaign/fork_pool.h"

namespace plumbline::cli {
namespace {

using reports::Json;
using reports::TrackedFailure;
using Row = std::vector<std::string>;

constexpr const char* kApplicationId = "1347177799";  // "PLMG"
constexpr const char* kVersion = "3";
constexpr int kBusyMsMax = 30'000;

// By Retest::Answer.
constexpr std::array<std::string_view, 3> kRetests = {"fixed", "not fixed", "unproven"};

// Version 1. A new file is migrated like an old one.
constexpr const char* kTables[] = {
    "CREATE TABLE campaigns(id INTEGER PRIMARY KEY AUTOINCREMENT, key TEXT NOT NULL UNIQUE,"
    " date TEXT NOT NULL, commit_hash TEXT NOT NULL, build TEXT NOT NULL, seeds INTEGER NOT NULL)",
    "CREATE TABLE failures(identity TEXT PRIMARY KEY, signature TEXT NOT NULL,"
    " verdict TEXT NOT NULL, sentence TEXT NOT NULL, scenarios TEXT NOT NULL,"
    " saved_run TEXT NOT NULL)",
    "CREATE TABLE results(campaign INTEGER NOT NULL REFERENCES campaigns ON DELETE CASCADE,"
    " identity TEXT NOT NULL REFERENCES failures, status TEXT NOT NULL, failed INTEGER NOT NULL,"
    " seeds INTEGER NOT NULL, PRIMARY KEY (campaign, identity))"};

constexpr const char* kToVersion2[] = {
    "ALTER TABLE campaigns ADD COLUMN time TEXT NOT NULL DEFAULT ''",
    "ALTER TABLE campaigns ADD COLUMN acceptances TEXT NOT NULL DEFAULT '{}'",
    "UPDATE campaigns SET time = date",
    "ALTER TABLE results RENAME COLUMN status TO retest",
    ("UPDATE results SET retest = CASE WHEN retest IN ('fixed', 'fixed before') THEN 'fixed'"
     " WHEN retest = 'known' AND failed = 0 THEN 'not fixed' ELSE '' END"),
    "PRAGMA user_version = 2"};

constexpr const char* kToVersion3[] = {
    "ALTER TABLE failures ADD COLUMN inherited TEXT NOT NULL DEFAULT ''",
    "PRAGMA user_version = 3"};

// One transaction on the file. After the first error, nothing more happens.
class LedgerFile {
 public:
  explicit LedgerFile(const std::string& path) {
    std::error_code ignored;
    const std::filesystem::path whole = std::filesystem::absolute(path, ignored);
    std::filesystem::create_directories(whole.parent_path(), ignored);
    sqlite3* opened = nullptr;
    const int flags = SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE;
    const int code = sqlite3_open_v2(whole.c_str(), &opened, flags, "unix");
    database_.reset(opened);
    if (code != SQLITE_OK) problem_ = sqlite3_errstr(code);
    if (code == SQLITE_OK) sqlite3_busy_timeout(opened, kBusyMsMax);
    run("PRAGMA foreign_keys = ON");
    run("BEGIN IMMEDIATE");
    prepare_tables();
  }

  // All values are text; the columns convert them.
  std::vector<Row> run(const std::string& sql, const Row& values = {}) {
    std::vector<Row> rows;
    if (!problem_.empty()) return rows;
    sqlite3_stmt* statement = nullptr;
    int code = sqlite3_prepare_v2(database_.get(), sql.c_str(), -1, &statement, nullptr);
    for (std::size_t i = 0; code == SQLITE_OK && i < values.size(); ++i) {
      code = sqlite3_bind_text(statement, static_cast<int>(i + 1), values[i].data(),
                               static_cast<int>(values[i].size()), nullptr);
    }
    if (code == SQLITE_OK) code = sqlite3_step(statement);
    for (; code == SQLITE_ROW; code = sqlite3_step(statement)) rows.push_back(row_of(statement));
    if (code != SQLITE_DONE) problem_ = sqlite3_errmsg(database_.get());
    is_damaged_ = code == SQLITE_CORRUPT || code == SQLITE_NOTADB;
    sqlite3_finalize(statement);
    return rows;
  }

  // Returns the first error, or nothing.
  std::string commit() {
    run("COMMIT");
    return problem_;
  }

  bool is_damaged() const { return is_damaged_; }

 private:
  static Row row_of(sqlite3_stmt* statement) {
    Row row;
    for (int i = 0; i < sqlite3_column_count(statement); ++i) {
      const auto* const bytes = static_cast<const char*>(sqlite3_column_blob(statement, i));
      row.push_back(bytes == nullptr ? "" : std::string(bytes, sqlite3_column_bytes(statement, i)));
    }
    return row;
  }

  bool answers(const char* sql, const char* value) { return run(sql) == std::vector<Row>{{value}}; }

  void prepare_tables() {
    if (answers("SELECT count(*) FROM sqlite_master", "0")) {
      for (const char* table : kTables) run(table);
      run(std::string("PRAGMA application_id = ") + kApplicationId);
      run("PRAGMA user_version = 1");
    }
    if (!answers("PRAGMA application_id", kApplicationId) && problem_.empty())
      problem_ = "it is the database of another program";
    if (!answers("PRAGMA integrity_check", "ok") && problem_.empty()) {
      problem_ = sqlite3_errstr(SQLITE_CORRUPT);
      is_damaged_ = true;
    }
    if (answers("PRAGMA user_version", "1")) {
      for (const char* step : kToVersion2) run(step);
    }
    if (answers("PRAGMA user_version", "2")) {
      for (const char* step : kToVersion3) run(step);
    }
    if (!answers("PRAGMA user_version", kVersion) && problem_.empty())
      problem_ = "a later version of Plumbline has written it";
  }

  std::unique_ptr<sqlite3, decltype(&sqlite3_close)> database_{nullptr, sqlite3_close};
  std::string problem_;
  bool is_damaged_ = false;
};

// SQLite has state for the whole process, which the simulated runs that are forked later would
// inherit. So only a child opens the file.
Result<Json> in_transaction(const std::string& path, const std::function<Json(LedgerFile&)>& work) {
  const auto job = [&] {
    LedgerFile file(path);
    const Json found = work(file);
    return reports::dumped(
        {{"found", found}, {"problem", file.commit()}, {"damaged", file.is_damaged()}});
  };
  const Json answer = reports::parsed(scenarios::ForkPool({}).run_all({job}).front().answer);
  const std::string problem =
      answer.is_object() ? reports::text_in(answer, "problem") : "its reader has died";
  if (problem.empty()) return Json(reports::member(answer, "found"));
  return Error{reports::member(answer, "damaged") == true ? Errc::kCorrupt : Errc::kInvalid,
               "cannot use the ledger " + path + ": " + problem +
                   "; name a ledger, or a new file in a folder that you may write"};
}

std::uint64_t number_of(const std::string& text) {
  return std::strtoull(text.c_str(), nullptr, 10);
}

void add_scenarios(const std::string& list, TrackedFailure& failure) {
  for (const Json& name : reports::parsed(list)) {
    if (name.is_string()) failure.scenarios.insert(name.get<std::string>());
  }
}

std::optional<reports::Retest::Answer> retest_named(const std::string& name) {
  const auto* const found = std::ranges::find(kRetests, name);
  if (found == kRetests.end()) return std::nullopt;
  return static_cast<reports::Retest::Answer>(found - kRetests.begin());
}

// Campaigns are ordered by (time, id). One that the ledger has keeps its place.
Row place_of(LedgerFile& file, const std::string& key, const std::string& time) {
  const std::vector<Row> known = file.run("SELECT time, id FROM campaigns WHERE key = ?", {key});
  return known.empty() ? Row{time, std::to_string(INT64_MAX)} : known.front();
}

Json select_failures(LedgerFile& file, const Row& place) {
  std::map<std::string, TrackedFailure> failures;
  for (const Row& row :
       file.run("SELECT identity, retest, failed, results.seeds, commit_hash, date, acceptances,"
                " inherited FROM results JOIN campaigns ON campaign = id JOIN failures"
                " USING (identity) WHERE (time, id) < (?, ?) ORDER BY time, id",
                place)) {
    TrackedFailure& failure = failures[row[0]];
    failure.retest = retest_named(row[1]);
    failure.observe({number_of(row[2]), number_of(row[3])}, {row[4], row[5]});
    failure.inherited = row[7];
    const Json acceptances = reports::parsed(row[6]);
    const std::string until = std::max(reports::text_in(acceptances, row[0].c_str()),
                                       reports::text_in(acceptances, row[7].c_str()));
    if (!until.empty()) failure.observe_acceptance(until);
  }
  std::vector<TrackedFailure> found;
  for (const Row& row : file.run(
           "SELECT identity, signature, verdict, sentence, scenarios, saved_run FROM failures")) {
    if (!failures.contains(row[0])) continue;
    TrackedFailure& failure = found.emplace_back(std::move(failures[row[0]]));
    failure.identity = row[0];
    failure.signature = row[1];
    failure.verdict = reports::seed_verdict_named(row[2]).value_or(failure.verdict);
    failure.sentence = row[3];
    add_scenarios(row[4], failure);
    failure.saved_run = row[5];
  }
  return reports::tracked_json(found);
}

Json select_memory(LedgerFile& file, const Row& place) {
  const std::vector<Row> all = file.run("SELECT acceptances FROM campaigns ORDER BY id");
  Json memory = {
      {"failures", select_failures(file, place)},
      {"campaigns", all.size()},
      {"later", file.run("SELECT id FROM campaigns WHERE (time, id) > (?, ?)", place).size()},
      {"acceptances", all.empty() ? "" : all[0][0]}};
  for (const Row& row :
       file.run("SELECT identity, retest FROM results WHERE campaign = ?", {place[1]}))
    memory["retests"][row[0]] = row[1];
  return memory;
}

// An old campaign that is reported again must not replace the run that a later one has saved.
void insert_failure(LedgerFile& file, const Row& place, TrackedFailure failure) {
  const bool has_failed_later =
      !file.run(
               "SELECT id FROM results JOIN campaigns ON campaign = id"
               " WHERE (time, id) > (?, ?) AND identity = ? AND failed > 0",
               {place[0], place[1], failure.identity})
           .empty();
  for (const Row& row :
       file.run("SELECT scenarios, saved_run, inherited FROM failures WHERE identity = ?",
                {failure.identity})) {
    add_scenarios(row[0], failure);
    if (failure.inherited.empty()) failure.inherited = row[2];
    if (has_failed_later || (failure.saved_run.empty() && failure.campaigns_back == 0))
      failure.saved_run = row[1];
  }
  file.run(
      "REPLACE INTO failures VALUES (?, ?, ?, ?, ?, ?, ?)",
      {failure.identity, failure.signature, std::string(look_of(failure.verdict).name),
       failure.sentence, reports::dumped(failure.scenarios), failure.saved_run, failure.inherited});
  const std::string retest(failure.retest ? kRetests.at(static_cast<std::size_t>(*failure.retest))
                                          : "");
  file.run("REPLACE INTO results VALUES (?, ?, ?, ?, ?)",
           {place[1], failure.identity, retest, std::to_string(failure.rates.back().part),
            std::to_string(failure.rates.back().whole)});
}

// Moves the rows of former identities to the failures that continue them.
void move_histories(LedgerFile& file, const std::vector<TrackedFailure>& tracked) {
  for (const TrackedFailure& heir : tracked) {
    if (!heir.inherits_now) continue;
    file.run(
        "INSERT OR IGNORE INTO failures SELECT ?, signature, verdict, sentence, scenarios, "
        "saved_run, identity FROM failures WHERE identity = ?",
        {heir.identity, heir.inherited});
    file.run(
        "INSERT OR IGNORE INTO results SELECT campaign, ?, retest, failed, seeds FROM results"
        " WHERE identity = ?",
        {heir.identity, heir.inherited});
    file.run("DELETE FROM results WHERE identity = ?", {heir.inherited});
    file.run("DELETE FROM failures WHERE identity = ?", {heir.inherited});
  }
}

void insert_campaign(LedgerFile& file, const std::string& key,
                     const reports::SuiteSummary& summary) {
  file.run(
      "INSERT INTO campaigns(key, date, commit_hash, build, seeds, time, acceptances)"
      " VALUES (?, ?, ?, ?, ?, ?, ?) ON CONFLICT(key) DO UPDATE SET seeds = excluded.seeds",
      {key, summary.occasion.date, summary.occasion.commit,
       summary.builds.empty() ? "" : *summary.builds.begin(), std::to_string(summary.total()),
       summary.time.empty() ? summary.occasion.date : summary.time,
       reports::dumped(summary.acceptances)});
  const Row place = place_of(file, key, summary.time);
  move_histories(file, summary.tracked);
  for (const TrackedFailure& failure : summary.tracked) insert_failure(file, place, failure);
}

}  // namespace

Result<LedgerMemory> recall_ledger(const std::string& path, const std::string& key,
                                   const std::string& time) {
  const Result<Json> found = in_transaction(
      path, [&](LedgerFile& file) { return select_memory(file, place_of(file, key, time)); });
  if (!found) return found.error();
  LedgerMemory memory{reports::tracked_in(reports::member(*found, "failures")),
                      reports::count_in(*found, "campaigns"), reports::count_in(*found, "later"),
                      reports::parsed(reports::text_in(*found, "acceptances"))};
  const Json& retests = reports::member(*found, "retests");
  for (TrackedFailure& failure : memory.failures)
    failure.retest = retest_named(reports::text_in(retests, failure.identity.c_str()));
  return memory;
}

Status write_ledger(const std::string& path, const std::string& key,
                    const reports::SuiteSummary& summary) {
  const Result<Json> done = in_transaction(path, [&](LedgerFile& file) {
    insert_campaign(file, key, summary);
    return Json();
  });
  return done ? Status() : done.error();
}

Status copy_ledger(const std::string& path, const std::string& copy) {
  std::error_code error;
  if (std::filesystem::equivalent(path, copy, error)) return {};
  std::filesystem::remove(copy, error);
  const Result<Json> done = in_transaction(path, [&](LedgerFile& file) {
    file.commit();  // VACUUM is a transaction of its own
    file.run("VACUUM INTO ?", {std::filesystem::absolute(copy, error).string()});
    return Json(file.run("BEGIN"));
  });
  return done ? Status() : done.error();
}

bool has_ledger_header(const std::string& path) {
  std::string header(72, '\0');  // up to the application_id
  std::ifstream(path, std::ios::binary).read(header.data(), std::ssize(header));
  return header.ends_with("PLMG");
}

}  // namespace plumbline::cli
