#include <array>
#include <cstdio>
#include <functional>
#include <limits>
#include <memory>
#include <optional>

#include "network/wire/frame.h"
#include "real/plumbctl/commands.h"
#include "real/plumbctl/entries.h"
#include "real/plumbctl/keys.h"
#include "real/plumbctl/stores/table.h"
#include "real/plumbctl/stores/wording.h"
#include "real/plumbctl/text.h"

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
  std::int64_t delta = 1;
  KeyOptions options;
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

// `with` is with_session() or with_remote(), which may fail before `ask` or add to its message.
Answer answer_from(const auto& with, const KeyCall& call, const auto& ask) {
  Answer answer;
  const Report ended = with(call.flags, [&](auto& servers) {
    answer = ask(servers);
    return Report{answer.outcome, answer.message};
  });
  answer.outcome = ended.outcome;
  answer.message = ended.text;
  return answer;
}

Answer ask_keys(const KeyCall& call, KeyUse use, const std::function<Answer(Keys&)>& ask) {
  return answer_from(with_session, call, [&](Session& session) {
    return ask(*open_keys(session, call.flags, call.asked.options, use));
  });
}

Report run_get(const KeyCall& call) {
  const bool hex = call.flags.hex;
  const bool stale = call.asked.stale;
  Answer answer = ask_keys(call, stale ? KeyUse::kStaleRead : KeyUse::kRead,
                           [&](Keys& keys) { return keys.get(call.key, stale); });
  if (answer.outcome == Outcome::kDone && !answer.value) answer.outcome = Outcome::kAbsent;
  Report report = report_of(answer, call.key, call.flags);
  if (answer.outcome == Outcome::kAbsent) report.text = shown(call.key, hex) + " has no value";
  if (answer.outcome != Outcome::kDone) return report;
  report.is_value = !hex;
  report.text = hex ? to_hex(*answer.value) + "\n" : *answer.value;
  return report;
}

Report report_write(const KeyCall& call, const char* done, const Answer& answer) {
  Report report = report_of(answer, call.key, call.flags);
  if (answer.outcome == Outcome::kDone) {
    const bool known = answer.revision != 0;
    report.text = done + (known ? ", revision " + std::to_string(answer.revision) : "") + "\n";
  }
  return report;
}

Report run_write(const KeyCall& call, const char* done, const std::function<Answer(Keys&)>& write) {
  return report_write(call, done, ask_keys(call, KeyUse::kWrite, write));
}

Report run_put(const KeyCall& call) {
  const auto value = value_of(call.asked.value, call.flags.hex, "VALUE");
  if (!value) return {Outcome::kUsage, value.error().detail};
  return run_write(call, "stored", [&](Keys& keys) { return keys.put(call.key, *value); });
}

Report run_delete(const KeyCall& call) {
  if (call.asked.is_prefix) {
    return with_remote(call.flags,
                       [&](Remote& remote) { return entries::remove_prefix(remote, call.key); });
  }
  return run_write(call, "deleted", [&](Keys& keys) { return keys.remove(call.key); });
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
  return run_write(call, "stored",
                   [&](Keys& keys) { return keys.compare_and_swap(call.key, expected, *value); });
}

Report run_restore(const KeyCall& call) {
  const Answer answer = answer_from(with_remote, call, [&](Remote& remote) {
    return entries::restore(remote, call.key, call.asked.options);
  });
  return report_write(call, "restored", answer);
}

Report run_increment(const KeyCall& call) {
  const Answer answer = answer_from(with_remote, call, [&](Remote& remote) {
    if (remote.kind().increment == nullptr) return Answer{Outcome::kRefused, kNoIncrement};
    return remote.kind().increment(remote, call.key, call.asked.delta);
  });
  Report report = report_of(answer, call.key, call.flags);
  if (answer.outcome == Outcome::kDone) report.text = *answer.value + "\n";
  return report;
}

void add_value_flags(CLI::App& command, KeyFlags& asked) {
  command.add_option("VALUE", asked.value, "the value; - reads it from standard input")->required();
  command.add_option("--type", asked.options.type, kTypeHelp)
      ->check(CLI::IsMember({"string", "int", "double", "bool", "bytes"}))
      ->needs("-n");
  command.add_option("--ttl", asked.options.ttl, "seconds until the key is deleted")
      ->check(at_least(1));
}

CLI::Option* add_condition(CLI::App& command, KeyFlags& asked) {
  return command
      .add_option("--if-revision", asked.options.if_revision,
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
  get.add_option("--revision", asked->options.revision, "as it was at this revision")
      ->check(at_least(0));
  get.add_flag("--stale", asked->stale,
               "take what one server has, also without a majority; new writes may be missing")
      ->excludes("-n", "--revision");

  CLI::App& put = add("put", "Store a value", run_put);
  add_value_flags(put, *asked);
  put.add_flag("--keep-ttl", asked->options.keeps_ttl, "the key expires when it would have")
      ->needs(add_condition(put, *asked))
      ->excludes("--ttl");

  CLI::App& remove = add("delete", "Delete a key", run_delete);
  remove.add_flag("--prefix", asked->is_prefix, "delete all keys that begin with KEY")
      ->excludes(add_condition(remove, *asked));

  CLI::App& cas = add("cas", "Compare and swap: store a value if the key has another", run_cas);
  add_value_flags(cas, *asked);
  add_text_option(cas, "--old", asked->old, "the value that the key must have; - reads it too");
  cas.add_flag("--absent", asked->absent, "the key must have no value");

  add("increment", kIncrementHelp, run_increment)
      .add_option("DELTA", asked->delta, "what to add (default: 1)")
      ->check(at_least(std::numeric_limits<std::int64_t>::min()));

  CLI::App& restore = add("restore", "Store an old version of a key as a new one", run_restore);
  restore.add_option("REVISION", asked->options.revision, "from history")
      ->required()
      ->check(at_least(0));
  add_condition(restore, *asked);
}

}  // namespace plumbline::ctl
