#pragma once

#include <functional>
#include <utility>
#include <variant>
#include <vector>

#include "nodes/world/world.h"
#include "real/browse/arguments.h"
#include "real/browse/json_text.h"
#include "real/browse/store.h"

// The requests of real/browse/README.md. Each does a bounded amount of work.
namespace plumbline::browse {

using Answer = std::variant<Object, Refusal>;

// A request that the store has admitted.
struct Call : Arguments {
  Yield& yield;
  World& world;
  Store& store;
  Access access;

  bool may(Needs needs, const std::string& name, std::vector<KeyRange> keys = {}) const {
    return store.allows({{access.caller, needs, name}, std::move(keys)});
  }
  // See Store::read().
  Answer read(const std::function<Answer(const View&)>& look) const {
    Answer answer;
    const auto refusal = store.read(yield, access, [&](const View& view) { answer = look(view); });
    if (refusal) answer = *refusal;
    return answer;
  }
};

Answer list_namespaces(Call& call);
Answer list_children(Call& call);
Answer list_keys(Call& call);
Answer search_keys(Call& call);
Answer read_entry(Call& call);
Answer list_versions(Call& call);
Answer wait_for_changes(Call& call);
Answer rank_keys(Call& call);

Answer compare_writes(Call& call);
Answer write_keys(Call& call);
Answer delete_prefix(Call& call);

// Parts of these that plain_store.h uses too.
// Gives the letters of UTF-8 one case, and keeps all other bytes.
Bytes fold_case(BytesView text);
bool contains(const Bytes& text, const Bytes& part, const Bytes& folded_part);
const char* effect_of(const Write& write, const std::optional<Version>& old);
Answer describe(const Bytes& key, const Found& found);
Answer describe(const Written& written);

}  // namespace plumbline::browse
