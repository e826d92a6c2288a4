// import and backup.

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <map>
#include <memory>
#include <span>

#include "real/asio/posix_file.h"
#include "real/plumbctl/entries.h"
#include "real/plumbctl/import_file.h"
#include "real/plumbctl/progress.h"
#include "real/plumbctl/stores/table.h"
#include "real/plumbctl/text.h"

namespace plumbline::ctl {
namespace {

// What each store takes in one request.
constexpr std::size_t kBatchKeysMax = 128;
constexpr std::size_t kBatchBytesMax = 1 << 20;

struct FileFlags {
  std::string path;
  bool is_dry_run = false;
};

struct ImportPlan {
  std::vector<std::vector<ImportLine>> batches;
  std::map<std::string, std::uint64_t> effects{{"add", 0}, {"change", 0}, {"leave", 0}};
};

// Of as many lines as fit.
Remote::Json batch_of(std::span<const ImportLine> lines) {
  Remote::Json writes = Remote::Json::array();
  std::size_t bytes = 0;
  for (const ImportLine& line : lines) {
    bytes += 2 * line.key.size() + line.value.size();
    if (writes.size() == kBatchKeysMax || (!writes.empty() && bytes > kBatchBytesMax)) break;
    writes.push_back(entries::to_json(line.key, line.value, line.options));
  }
  return {{"writes", std::move(writes)}};
}

Failure at_line(const ImportLine& line, const Failure& failure) {
  return {failure.outcome, line.place() + ": " + failure.message + "; nothing was imported"};
}

// If the server refuses a whole request, shorter ones lead to the line that is to blame.
Remote::Json compare_lines(Remote& remote, std::span<const ImportLine> lines) {
  Failure refusal{};
  try {
    return remote.read("compare", batch_of(lines));
  } catch (const Failure& failure) {
    if (failure.outcome != Outcome::kRefused && failure.outcome != Outcome::kUsage) throw;
    refusal = failure;
  }
  if (lines.size() > 1) return compare_lines(remote, lines.first(1));
  // This throws if the cause is not in the line, such as a lack of rights.
  const ImportLine plain{.key = lines.front().key.substr(0, 100)};
  remote.read("compare", batch_of({&plain, 1}));
  throw at_line(lines.front(), refusal);
}

// The server checks all lines before the first one is written.
ImportPlan plan_import(Remote& remote, std::vector<ImportLine> lines) {
  ImportPlan plan;
  Progress progress;
  for (std::size_t next = 0; next < lines.size();) {
    progress.show("checked " + std::to_string(next) + " of " + std::to_string(lines.size()) +
                  " keys");
    const Remote::Json answer = compare_lines(remote, std::span(lines).subspan(next));
    if (answer.contains("invalid")) {
      throw at_line(lines.at(next + answer["invalid"].get<std::size_t>()),
                    {Outcome::kRefused, printable(answer.value("message", ""))});
    }
    std::vector<ImportLine> batch;
    for (const Remote::Json& item : answer.at("items")) {
      ImportLine& line = lines.at(next++);
      if (item.contains("revision"))
        line.options.if_revision = item.at("revision").get<std::int64_t>();
      ++plan.effects[item.at("effect").get<std::string>()];
      if (item["effect"] != "leave") batch.push_back(std::move(line));
    }
    if (!batch.empty()) plan.batches.push_back(std::move(batch));
  }
  return plan;
}

void carry_out(Remote& remote, const ImportPlan& plan) {
  std::uint64_t written = 0;
  const std::string all = std::to_string(plan.effects.at("add") + plan.effects.at("change"));
  Progress progress;
  try {
    for (const std::vector<ImportLine>& batch : plan.batches) {
      if (remote.change("write", batch_of(batch)).at("saved") != true) {
        throw Failure{Outcome::kRefused, "another client has changed a key during the import"};
      }
      written += batch.size();
      progress.show("imported " + std::to_string(written) + " of " + all + " keys");
    }
  } catch (const Failure& failure) {
    throw after_changes(failure, written);
  }
}

Report run_import(Remote& remote, const FileFlags& asked) {
  const ImportPlan plan = plan_import(remote, read_import_file(asked.path));
  if (!asked.is_dry_run) carry_out(remote, plan);
  const auto count = [&](const char* effect) { return std::to_string(plan.effects.at(effect)); };
  return {.text = (asked.is_dry_run ? "would import: " : "imported: ") + count("add") + " new, " +
                  count("change") + " changed, " + count("leave") + " unchanged\n",
          .fields = {{"new", plan.effects.at("add")},
                     {"changed", plan.effects.at("change")},
                     {"unchanged", plan.effects.at("leave")}}};
}

// Of the NewFile, for the handler of signals.
const char* volatile partial_file = nullptr;

void remove_partial_file(int number) {
  if (const char* const path = partial_file) ::unlink(path);
  std::signal(number, SIG_DFL);
  std::raise(number);
}

// A file that gets its name when it is complete, so that a failure leaves an older one intact.
class NewFile {
 public:
  explicit NewFile(const std::string& path) : path_(path), partial_(path + ".XXXXXX") {
    struct stat status{};
    if (::lstat(path.c_str(), &status) == 0 && !S_ISREG(status.st_mode)) {
      throw Failure{Outcome::kUsage, path + " is no regular file; write - for standard output"};
    }
    descriptor_ = ::mkstemp(partial_.data());
    check(descriptor_ >= 0);
    partial_file = partial_.c_str();
    for (const int number : {SIGTERM, SIGINT, SIGHUP}) {
      if (std::signal(number, remove_partial_file) == SIG_IGN) std::signal(number, SIG_IGN);
    }
  }
  ~NewFile() {
    ::close(descriptor_);
    ::unlink(partial_.c_str());
    partial_file = nullptr;
  }
  NewFile(const NewFile&) = delete;
  NewFile& operator=(const NewFile&) = delete;

  void append(BytesView bytes) {
    while (!bytes.empty()) {
      const ssize_t written = ::write(descriptor_, bytes.data(), bytes.size());
      check(written > 0);
      bytes.remove_prefix(static_cast<std::size_t>(written));
    }
  }
  void finish() {
    check(::fsync(descriptor_) == 0 && ::rename(partial_.c_str(), path_.c_str()) == 0);
    // The operator may destroy the store next, so the name must survive a loss of power too.
    const std::string folder = (std::filesystem::path(".") / path_).parent_path();
    if (::access(folder.c_str(), R_OK) != 0) return check(::syncfs(descriptor_) == 0);
    if (const Status synced = real::sync_path(folder); !synced) {
      throw Failure{Outcome::kUsage, path_ + " is complete, but a loss of power could take it: " +
                                         synced.error().detail + "; run sync, or save it again"};
    }
  }

 private:
  void check(bool is_done) const {
    if (!is_done)
      throw Failure{Outcome::kUsage, "cannot write " + path_ + ": " + std::strerror(errno)};
  }

  const std::string path_;
  std::string partial_;
  int descriptor_ = -1;
};

Report run_backup(Remote& remote, const FileFlags& asked) {
  const auto file = asked.path == "-" ? nullptr : std::make_unique<NewFile>(asked.path);
  std::uint64_t bytes = 0;
  Progress progress(/*prints_lines=*/!file);
  remote.kind().backup(remote, [&](BytesView piece) {
    if (file) {
      file->append(piece);
    } else {
      print_now(piece);
    }
    bytes += piece.size();
    progress.show("saved " + size_text(bytes));
  });
  if (!file) return {.is_printed = true};
  file->finish();
  return {.text = "saved " + std::to_string(bytes) + " bytes\n", .fields = {{"bytes", bytes}}};
}

}  // namespace

void add_file_commands(CLI::App& app, CommonFlags& flags, Report& report) {
  const auto asked = std::make_shared<FileFlags>();
  const auto add = [&](const char* name, const char* what, const char* file, auto run) {
    CLI::App* const command = app.add_subcommand(name, what);
    command->add_option("FILE", asked->path, file)->required();
    add_common_flags(*command, flags);
    command->callback([&flags, &report, asked, run] {
      report = with_remote(flags, [&](Remote& remote) { return run(remote, *asked); });
    });
    return command;
  };
  CLI::App* const imports = add("import", "Store the keys of a file that export has written",
                                "JSON lines; - reads standard input", run_import);
  add_namespace_flag(*imports, flags);
  imports->add_flag("--dry-run", asked->is_dry_run, "only count new, changed and unchanged keys");
  add("backup", "Save the whole store, for plumbd --restore",
      "the file to write; - is standard output", run_backup);
}

}  // namespace plumbline::ctl
