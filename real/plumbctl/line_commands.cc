// list, export, history and watch, which print a line for each item while the pages arrive.

#include <limits>
#include <memory>

#include "nodes/base/base64.h"
#include "nodes/base/json/json.h"
#include "real/plumbctl/progress.h"
#include "real/plumbctl/remote.h"
#include "real/plumbctl/stores/table.h"
#include "real/plumbctl/stores/wording.h"
#include "real/plumbctl/text.h"

namespace plumbline::ctl {
namespace {

constexpr std::int64_t kWatchWaitMs = 1000;

struct LineFlags {
  std::string key;  // or a prefix
  bool values = false;
  std::optional<std::int64_t> since;
  std::int64_t until = std::numeric_limits<std::int64_t>::max();
  std::int64_t limit = std::numeric_limits<std::int64_t>::max();
};

class Lines {
 public:
  // The members of an item that a line has, if the item has them.
  using Columns = std::vector<std::string>;

  Lines(const CommonFlags& flags, std::int64_t limit, Columns columns)
      : is_json_(flags.format == "json"),
        is_hex_(flags.hex),
        left_(limit),
        columns_(std::move(columns)) {}

  // False: the limit is reached.
  bool print(const Remote::Json& page) {
    std::string text;
    for (const Remote::Json& item : page.at("items")) {
      if (left_ == 0) break;
      --left_;
      text += (is_json_ ? as_json(item) : as_text(item)) + "\n";
    }
    print_now(text);
    return left_ > 0;
  }

 private:
  static bool has_bytes(const std::string& name) { return name == "key" || name == "value"; }

  std::string as_json(const Remote::Json& item) const {
    Remote::Json line;
    for (const std::string& name : columns_) {
      if (!item.contains(name)) continue;
      if (has_bytes(name)) {
        add_bytes(line, name, bytes_in(item, name.c_str()), is_hex_);
      } else {
        line[name] = item[name];
      }
    }
    return dump_json(line);
  }

  std::string as_text(const Remote::Json& item) const {
    std::string line;
    for (const std::string& name : columns_) {
      if (name == "deleted") {
        line += item.contains(name) ? "\tdelete" : "\tput";
      } else if (!item.contains(name) || name == "type" || name == "ttl" || name == "time") {
        continue;  // these would give lines different columns
      } else if (has_bytes(name)) {
        line += "\t" + (is_hex_ ? to_hex : as_column)(bytes_in(item, name.c_str()));
      } else {
        line +=
            "\t" + as_column(item[name].is_string() ? item.value(name, "") : dump_json(item[name]));
      }
    }
    return line.erase(0, 1);
  }

  const bool is_json_;
  const bool is_hex_;
  std::int64_t left_;
  const Columns columns_;
};

// `cursor` is the argument that takes the member "next". All pages show the first one's revision.
Report print_pages(Remote& remote, Lines lines, const char* request, Remote::Json arguments,
                   const char* cursor) {
  Progress progress(/*prints_lines=*/true);
  for (std::size_t count = 0;;) {
    progress.show(std::to_string(count) + " lines");
    const Remote::Json page = remote.read(request, arguments);
    count += page.at("items").size();
    if (!lines.print(page) || !page.contains("next")) return {.is_printed = true};
    if (page.contains("revision")) arguments["revision"] = page["revision"];
    arguments[cursor] = page["next"];
  }
}

Remote::Json prefix_of(const CommonFlags& flags, const LineFlags& asked, bool values) {
  return {{"prefix", encode_base64(argument(flags, asked.key, "PREFIX"))}, {"values", values}};
}

Report run_list(Remote& remote, const CommonFlags& flags, const LineFlags& asked) {
  if (remote.kind().has_namespaces && !flags.space && asked.key.empty() && !asked.values) {
    return print_pages(remote, {flags, asked.limit, {"namespace", "keys", "bytes"}}, "namespaces",
                       Remote::Json::object(), "after");
  }
  return print_pages(remote, {flags, asked.limit, {"key", "value", "type", "ttl", "revision"}},
                     "list", prefix_of(flags, asked, asked.values), "after");
}

Report run_export(Remote& remote, const CommonFlags& flags, const LineFlags& asked) {
  CommonFlags in_json = flags;
  in_json.format = "json";
  return print_pages(remote, {in_json, asked.limit, {"key", "value", "type", "ttl"}}, "list",
                     prefix_of(flags, asked, true), "after");
}

Report run_history(Remote& remote, const CommonFlags& flags, const LineFlags& asked) {
  const Bytes key = encode_base64(argument(flags, asked.key, "KEY"));
  if (remote.read("history", {{"key", key}}).at("items").empty()) {
    return {Outcome::kAbsent, "the history has no version of " + printable(asked.key)};
  }
  return print_pages(remote, {flags, asked.limit, {"revision", "deleted", "value", "type", "time"}},
                     "history", {{"key", key}, {"values", true}}, "revision");
}

Report run_watch(Remote& remote, const CommonFlags& flags, const LineFlags& asked) {
  Lines::Columns columns{"revision", "deleted", "key", "value", "type", "time"};
  if (remote.kind().has_namespaces) columns.insert(columns.begin() + 2, "namespace");
  Lines lines(flags, asked.limit, columns);
  Remote::Json arguments = prefix_of(flags, asked, true);
  const Remote::Json now = remote.read("changes", arguments);
  arguments["revision"] = asked.since.value_or(now.at("revision").get<std::int64_t>());
  arguments["waitMs"] = kWatchWaitMs;
  while (arguments["revision"].get<std::int64_t>() < asked.until - 1) {
    const std::string seen = dump_json(arguments["revision"]);
    Remote::Json page;
    try {
      page = remote.read("changes", arguments, milliseconds(kWatchWaitMs));
    } catch (const Failure& failure) {
      return {failure.outcome, failure.message + "; continue with --since " + seen};
    }
    if (page.at("reset") == true) {
      return {Outcome::kRefused, "the history does not have the changes after revision " + seen +
                                     "; list the keys, and watch again"};
    }
    std::erase_if(page.at("items").get_ref<Remote::Json::array_t&>(),
                  [&](const Remote::Json& item) { return item.at("revision") >= asked.until; });
    if (!lines.print(page)) break;
    for (const char* const name : {"revision", "skip", "rights"}) arguments[name] = page.at(name);
  }
  return {.is_printed = true};
}

}  // namespace

void add_line_commands(CLI::App& app, CommonFlags& flags, Report& report) {
  const auto asked = std::make_shared<LineFlags>();
  const auto add = [&](const char* name, const char* what, auto run) {
    CLI::App* const command = app.add_subcommand(name, what);
    add_namespace_flag(*command, flags);
    command->add_flag("--hex", flags.hex, "read and print keys and values in hexadecimal");
    command->add_option("--limit", asked->limit, "end after this many lines")->check(at_least(1));
    add_common_flags(*command, flags);
    command->callback([&flags, &report, asked, run] {
      report = with_remote(flags, [&](Remote& remote) { return run(remote, flags, *asked); });
    });
    return command;
  };
  CLI::App* const list = add("list", kListHelp, run_list);
  list->add_flag("--values", asked->values, "add the value and the revision of each key");
  CLI::App* const watch = add("watch", "Print each change as it happens", run_watch);
  watch->add_option("--since", asked->since, "begin after this revision")->check(at_least(0));
  watch->add_option("--until", asked->until, "end before this revision")->check(at_least(1));
  add("history", "Print the versions of a key, newest first", run_history)
      ->add_option("KEY", asked->key, "the key")
      ->required();
  CLI::App* const exports = add("export", "Print keys and values as JSON lines", run_export);
  for (CLI::App* const command : {list, watch, exports}) {
    command->add_option("PREFIX", asked->key, "only keys that begin with it");
  }
}

}  // namespace plumbline::ctl
