#include <array>
#include <cstdio>
#include <functional>
#include <limits>
#include <memory>
#include <optional>

#include "network/wire/frame.h"
#include "real/ctl/commands.h"
#include "real/ctl/entries.h"
#include "real/ctl/keys.h"
#include "real/ctl/text.h"

namespace plumbline::ctl {
namespace {

// Arguments as they were typed.
struct KeyFlags {
  std::string key;
  std::string value;
  std::optional<std::string> old;
  bool absent = false;
  bool stale = false;
  bool is_prefix = false;
  std::optional<std::int64_t> revision;
  std::int64_t delta = 1;
  entries::Options entry;
};

// No more than a server would refuse anyway.
Bytes standard_input() {
  Bytes bytes;
  std::array<char, 65536> chunk;
  while (bytes.size() <= wire::kFrameBytesMax) {
    const std::size_t got = std::fread(chunk.data(), 1, chunk.size(), stdin);
    if (got == 0) break;
    bytes.append(chunk.data(), got);
  }
  return bytes;
}

Result<Bytes> value_of(const std::string& text, bool hex, const char* what) {
  return decode(text == "-" ? standard_input() : text, hex, what);
}

std::string shown(const Bytes& key, bool hex) { return hex ? to_hex(key) : printable(key); }

// The fields of every answer about a key.
Report report_of(const Answer& answer, const Bytes& key, const CommonFlags& flags) {
  Report report{answer.outcome, answer.message};
  add_bytes(report.fields, "key", key, flags.hex);
  if (answer.value) add_bytes(report.fields, "value", *answer.value, flags.hex);
  if (!answer.type.empty()) report.fields["type"] = answer.type;
  if (answer.revision != 0) report.fields["revision"] = answer.revision;
  return report;
}

// One command for one key.
struct KeyCall {
  const CommonFlags& flags;
  const KeyFlags& asked;
  Bytes key;
};

// `plain` works on each store. `rich` is for options that only a controller or an MVCC store has.
Answer ask_store(const KeyCall& call, const std::function<Answer(Session&)>& plain,
                 const std::function<Answer(Remote&)>& rich) {
  const bool is_plain =
      plain && !call.flags.space && !call.asked.revision && call.asked.entry == entries::Options();
  Answer answer;
  const auto keep = [&](Answer given) {
    answer = std::move(given);
    return Report{answer.outcome, answer.message};
  };
  const Report ended =
      is_plain ? with_session(call.flags, [&](Session& session) { return keep(plain(session)); })
               : with_remote(call.flags, [&](Remote& remote) { return keep(rich(remote)); });
  if (ended.outcome != answer.outcome) return {ended.outcome, ended.text};
  answer.message = ended.text;
  return answer;
}

Report run_get(const KeyCall& call) {
  const bool hex = call.flags.hex;
  const Answer answer = ask_store(
      call, [&](Session& session) { return get(session, call.key, call.asked.stale); },
      [&](Remote& remote) { return entries::get(remote, call.key, call.asked.revision); });
  Report report = report_of(answer, call.key, call.flags);
  if (answer.outcome == Outcome::kAbsent) report.text = shown(call.key, hex) + " has no value";
  if (answer.outcome != Outcome::kDone) return report;
  report.is_value = !hex;
  report.text = hex ? to_hex(*answer.value) + "\n" : *answer.value;
  return report;
}

Report run_write(const KeyCall& call, const char* done,
                 const std::function<Answer(Session&)>& plain,
                 const std::function<Answer(Remote&)>& rich) {
  const Answer answer = ask_store(call, plain, rich);
  Report report = report_of(answer, call.key, call.flags);
  if (answer.outcome == Outcome::kDone) {
    const bool known = answer.revision != 0;
    report.text = done + (known ? ", revision " + std::to_string(answer.revision) : "") + "\n";
  }
  return report;
}

Report run_put(const KeyCall& call) {
  const auto value = value_of(call.asked.value, call.flags.hex, "VALUE");
  if (!value) return {Outcome::kUsage, value.error().detail};
  return run_write(
      call, "stored", [&](Session& session) { return put(session, call.key, *value); },
      [&](Remote& remote) { return entries::write(remote, call.key, *value, call.asked.entry); });
}

Report run_delete(const KeyCall& call) {
  if (call.asked.is_prefix) {
    return with_remote(call.flags,
                       [&](Remote& remote) { return entries::remove_prefix(remote, call.key); });
  }
  return run_write(
      call, "deleted", [&](Session& session) { return remove(session, call.key); },
      [&](Remote& remote) { return entries::write(remote, call.key, {}, call.asked.entry); });
}

Report run_cas(const KeyCall& call) {
  const KeyFlags& asked = call.asked;
  if (asked.absent == asked.old.has_value()) {
    return {Outcome::kUsage, "name the value that the key must have with --old, or use --absent"};
  }
  if (asked.old == "-" && asked.value == "-") {
    return {Outcome::kUsage, "only one value can come from standard input"};
  }
  const auto value = value_of(asked.value, call.flags.hex, "VALUE");
  if (!value) return {Outcome::kUsage, value.error().detail};
  std::optional<Bytes> expected;
  if (asked.old) {
    const auto old = value_of(*asked.old, call.flags.hex, "--old");
    if (!old) return {Outcome::kUsage, old.error().detail};
    expected = *old;
  }
  return run_write(
      call, "stored",
      [&](Session& session) { return compare_and_swap(session, call.key, expected, *value); },
      [&](Remote& remote) {
        return entries::compare_and_swap(remote, call.key, expected, *value, asked.entry);
      });
}

Report run_restore(const KeyCall& call) {
  return run_write(call, "restored", nullptr, [&](Remote& remote) {
    return entries::restore(remote, call.key, *call.asked.revision, call.asked.entry);
  });
}

Report run_increment(const KeyCall& call) {
  const Answer answer = ask_store(call, nullptr, [&](Remote& remote) {
    return entries::increment(remote, call.flags.space, call.key, call.asked.delta);
  });
  Report report = report_of(answer, call.key, call.flags);
  if (answer.outcome == Outcome::kDone) report.text = *answer.value + "\n";
  return report;
}

void add_value_flags(CLI::App& command, KeyFlags& asked) {
  command.add_option("VALUE", asked.value, "the value; - reads it from standard input")->required();
  command.add_option("--type", asked.entry.type, "the type of the value in a controller")
      ->check(CLI::IsMember({"string", "int", "double", "bool", "bytes"}))
      ->needs("-n");
  command.add_option("--ttl", asked.entry.ttl, "seconds until the key is deleted")
      ->check(at_least(1));
}

CLI::Option* add_condition(CLI::App& command, KeyFlags& asked) {
  return command
      .add_option("--if-revision", asked.entry.if_revision,
                  "only if this revision has written the key; 0: only if the key has no value")
      ->check(at_least(0));
}

}  // namespace

void add_key_commands(CLI::App& app, CommonFlags& flags, Report& report) {
  const auto asked = std::make_shared<KeyFlags>();
  const auto add = [&](const char* name, const char* what, auto run) -> CLI::App& {
    CLI::App* const command = app.add_subcommand(name, what);
    command->add_option("KEY", asked->key, "the key")->required();
    add_namespace_flag(*command, flags);
    command->add_flag("--hex", flags.hex, "read and print keys and values in hexadecimal");
    add_common_flags(*command, flags);
    command->callback([&flags, &report, asked, run] {
      const auto key = decode(asked->key, flags.hex, "KEY");
      report = key ? run({flags, *asked, *key}) : Report{Outcome::kUsage, key.error().detail};
    });
    return *command;
  };
  CLI::App& get = add("get", "Print the value of a key, byte for byte", run_get);
  get.add_option("--revision", asked->revision, "as it was at this revision")->check(at_least(0));
  get.add_flag("--stale", asked->stale,
               "take what one server has, also without a majority; new writes may be missing")
      ->excludes("-n", "--revision");

  CLI::App& put = add("put", "Store a value", run_put);
  add_value_flags(put, *asked);
  put.add_flag("--keep-ttl", asked->entry.keeps_ttl, "the key expires when it would have")
      ->needs(add_condition(put, *asked))
      ->excludes("--ttl");

  CLI::App& remove = add("delete", "Delete a key", run_delete);
  remove.add_flag("--prefix", asked->is_prefix, "delete all keys that begin with KEY")
      ->excludes(add_condition(remove, *asked));

  CLI::App& cas = add("cas", "Compare and swap: store a value if the key has another", run_cas);
  add_value_flags(cas, *asked);
  cas.add_option("--old", asked->old, "the value that the key must have; - reads it too");
  cas.add_flag("--absent", asked->absent, "the key must have no value");

  add("increment", "Add to an int of a controller, and print the sum", run_increment)
      .add_option("DELTA", asked->delta, "what to add (default: 1)")
      ->check(at_least(std::numeric_limits<std::int64_t>::min()));

  CLI::App& restore = add("restore", "Store an old version of a key as a new one", run_restore);
  restore.add_option("REVISION", asked->revision, "from history")->required()->check(at_least(0));
  add_condition(restore, *asked);
}

}  // namespace plumbline::ctl
