#include <algorithm>
#include <boost/locale/utf.hpp>
#include <boost/spirit/home/support/char_encoding/unicode/query.hpp>
#include <cstring>
#include <utility>

#include "nodes/base/hash.h"
#include "nodes/base/hex.h"
#include "nodes/base/utf8.h"
#include "real/browse/level.h"
#include "real/browse/requests.h"

namespace plumbline::browse {
namespace {

// The work of one request.
constexpr std::size_t kSearchedKeysMax = 20'000;
constexpr std::size_t kReadBytesMax = 4 << 20;
constexpr int kMatchesMax = 100;
constexpr int kVersionsMax = 50;
constexpr std::size_t kChangesBytes = 32 << 10;

constexpr int kRankedKeys = 10;
constexpr Duration kLookForChangesEvery = milliseconds(50);

Object describe(const Version& version, bool with_value) {
  Object object;
  object.bytes("key", version.key).number("revision", version.revision.value);
  if (version.time != 0) object.number("time", version.time);
  if (!version.value) return object.flag("deleted", true);
  if (!version.type.empty()) object.text("type", version.type);
  if (version.ttl != 0) object.number("ttl", version.ttl);
  if (with_value) object.bytes("value", *version.value);
  return object.number("size", version.value->size());
}

Bytes describe_top(const Call& call, const std::vector<controller::HotKeys::Count>& ranking) {
  List list;
  int shown = 0;
  for (const auto& [space, key, uses] : ranking) {
    if (!call.may(Needs::kRead, space)) continue;
    list.add(Object().text("namespace", space).bytes("key", key).number("count", uses));
    if (++shown == kRankedKeys) break;
  }
  return list.finish();
}

// False: the time is over, or the caller's rights are no longer those that it knows.
bool wait_for_revision(Call& call, Revision revision, Instant end) {
  while (call.world.clock.now() < end && call.store.rights_tag(call.access.caller) == call.rights) {
    if (call.store.revision() >= revision) return true;
    call.world.tasks.sleep_until(call.yield, call.world.clock.now() + kLookForChangesEvery);
  }
  return false;
}

}  // namespace

std::string tag_of(const std::vector<access::Permission>& permissions) {
  Bytes all;
  for (const auto& [keys, reads, writes] : permissions)
    all += keys.key + '\0' + keys.end + '\0' + (reads ? 'r' : '-') + (writes ? 'w' : '-');
  return hex16(hash_bytes(all));
}

// The upper case comes first, because a letter may have two lower cases, as the Greek sigma does.
Bytes fold_case(BytesView text) {
  namespace ucd = boost::spirit::ucd;
  namespace utf = boost::locale::utf;
  Bytes folded;
  folded.reserve(text.size());
  for (auto at = text.begin(); at != text.end();) {
    const auto first = at;
    const utf::code_point code = utf::utf_traits<char>::decode(at, text.end());
    if (code >= 0x80 && utf::is_valid_codepoint(code)) {
      folded += encode_utf8(ucd::to_lowercase(ucd::to_uppercase(code)));
    } else {
      folded += code >= 'A' && code <= 'Z' ? static_cast<char>(code - 'A' + 'a') : *first;
      at = first + 1;
    }
  }
  return folded;
}

// memmem() takes linear time, whatever a client searches for. A part that is not UTF-8 may begin
// or end within a letter, so the unchanged bytes count too.
bool contains(const Bytes& text, const Bytes& part, const Bytes& folded_part) {
  const auto has = [](const Bytes& whole, const Bytes& wanted) {
    return ::memmem(whole.data(), whole.size(), wanted.data(), wanted.size()) != nullptr;
  };
  return has(text, part) || has(fold_case(text), folded_part);
}

Answer describe(const Bytes& key, const Found& found) {
  if (found.refusal) return *found.refusal;
  Object answer = describe(found.version.value_or(Version{.key = key}), true);
  if (found.time_left) answer.number("leftMs", found.time_left->ns / milliseconds(1).ns);
  return answer;
}

// A page ends at a namespace that the caller may read, so that `next` reveals no other name.
Answer list_namespaces(Call& call) {
  List list;
  std::string last;
  for (std::string after = call.after;;) {
    const Spaces found = call.store.spaces(call.yield, call.access, after);
    if (found.refusal) return *found.refusal;
    for (const Space& space : found.items) {
      after = space.name;
      if (space.keys == 0 || !call.may(Needs::kRead, space.name)) continue;
      Object object;
      object.text("namespace", space.name).number("keys", space.keys);
      if (space.bytes) object.number("bytes", *space.bytes);
      object.number("storedBytes", space.stored_bytes);
      if (!list.add_to_page(object))
        return Object().json("items", list.finish()).bytes("next", last);
      last = space.name;
    }
    if (!found.has_more) return Object().json("items", list.finish());
  }
}

Answer list_children(Call& call) {
  const bool may_read = call.may(Needs::kRead, call.space, {keys_with(call.prefix)});
  const bool may_write = call.may(Needs::kWrite, call.space, {keys_with(call.prefix)});
  return call.read([&](const View& view) -> Answer {
    const bool counts = !call.names_only;
    const Level level = read_level(view, {call.prefix, call.separator, call.skip, counts});
    List list;
    for (const Child& child : level.children) {
      Object object;
      object.bytes("name", child.name);
      if (child.is_folder) object.flag("folder", true);
      if (child.is_folder && counts) object.number("keys", child.keys);
      list.add(object);
    }
    Object answer;
    answer.flag("readable", may_read).flag("writable", may_write);
    if (counts) answer.number("before", level.before).number("total", level.total);
    return answer.number("revision", view.revision().value).json("items", list.finish());
  });
}

Answer list_keys(Call& call) {
  return call.read([&](const View& view) -> Answer {
    const Revision at = call.revision.value_or(view.revision());
    if (!view.knows(at)) return controller::unknown_revision(at);
    List list;
    Bytes last;
    const bool is_complete =
        view.scan({call.prefix, call.after, at, call.values}, [&](Version one) {
          if (!list.add_to_page(call.values ? describe(one, true)
                                            : Object().bytes("key", one.key))) {
            return false;
          }
          last = std::move(one.key);
          return true;
        });
    Object answer;
    if (!is_complete) answer.bytes("next", last);
    return answer.number("revision", at.value).json("items", list.finish());
  });
}

Answer search_keys(Call& call) {
  const Bytes text = fold_case(call.text);
  return call.read([&](const View& view) -> Answer {
    List list;
    Bytes last;
    std::size_t searched = 0;
    std::size_t bytes = 0;
    int matches = 0;
    const auto visit = [&](Version one) {
      if (searched == kSearchedKeysMax || bytes > kReadBytesMax || matches == kMatchesMax) {
        return false;
      }
      const bool in_name = contains(one.key, call.text, text);
      if (in_name || (call.values && contains(*one.value, call.text, text))) {
        if (!list.add_to_page(Object().bytes("key", one.key).flag("inValue", !in_name)))
          return false;
        ++matches;
      }
      ++searched;
      bytes += one.key.size() + (call.values ? one.value->size() : 0);
      last = std::move(one.key);
      return true;
    };
    Object answer;
    if (!view.scan({call.prefix, call.after, view.revision(), call.values}, visit)) {
      answer.bytes("next", last);
    }
    return answer.number("searched", searched).json("items", list.finish());
  });
}

Answer read_entry(Call& call) {
  const Version absent{.key = call.key};
  if (!call.revision) {
    Answer answer = describe(call.key, call.store.find(call.yield, call.access, call.key));
    if (auto* const entry = std::get_if<Object>(&answer))
      entry->flag("writable", call.may(Needs::kWrite, call.space, call.access.keys));
    return answer;
  }
  return call.read([&](const View& view) -> Answer {
    const Revision at = *call.revision;
    const auto version = at <= view.revision() ? view.version_at(call.key, at) : std::nullopt;
    if (!version && !view.knows(at)) return controller::unknown_revision(at);
    return describe(version.value_or(absent), true);
  });
}

Answer list_versions(Call& call) {
  return call.read([&](const View& view) -> Answer {
    Object answer;
    List list;
    std::size_t bytes = 0;
    auto version = view.version_at(call.key, call.revision.value_or(view.revision()));
    for (int count = 0; version && count < kVersionsMax && bytes < kReadBytesMax; ++count) {
      if (!list.add_to_page(describe(*version, call.values))) break;
      bytes += version->value ? version->value->size() : 0;
      version = view.version_at(call.key, version->revision.previous());
    }
    if (version) answer.number("next", version->revision.value);
    return answer.json("items", list.finish());
  });
}

// The client holds the position, and the changes come from the history. So any member continues.
Answer wait_for_changes(Call& call) {
  const Instant end = call.world.clock.now() + milliseconds(call.wait_ms);
  Changes found{
      .next = {call.revision.value_or(Revision()).next(), static_cast<std::uint32_t>(call.skip)}};
  bool is_reset = false;
  List list;
  do {
    const watch::Position from = found.next;
    const auto refusal = call.store.read(call.yield, call.access, [&](const View& view) {
      is_reset = !call.revision || !view.knows(from.revision.previous());
      found = is_reset ? Changes{.next = {view.revision().next(), 0}}
                       : view.changes(from, kChangesBytes);
    });
    if (refusal) return *refusal;
    for (const auto& [space, version] : found.items) {
      if (!version.key.starts_with(call.prefix) || !call.may(Needs::kRead, space)) continue;
      list.add(describe(version, call.values).text("namespace", space));
    }
  } while (!is_reset && list.empty() && wait_for_revision(call, found.next.revision, end));
  return Object()
      .flag("reset", is_reset)
      .number("revision", found.next.revision.previous().value)
      .number("skip", found.next.sub)
      .flag("more", found.next.revision <= call.store.revision())
      .flag("writer", call.store.is_writer(call.access.caller))
      .text("rights", call.store.rights_tag(call.access.caller))
      .json("items", list.finish());
}

Answer rank_keys(Call& call) {
  const Ranking ranking = call.store.ranking(call.yield, call.access);
  if (ranking.refusal) return *ranking.refusal;
  Object answer;
  if (ranking.reads) answer.json("mostRead", describe_top(call, *ranking.reads));
  return answer.json("mostWritten", describe_top(call, ranking.writes));
}

}  // namespace plumbline::browse
