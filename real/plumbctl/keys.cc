#include "real/plumbctl/keys.h"

#include "real/plumbctl/entries.h"
#include "real/plumbctl/stores/table.h"

namespace plumbline::ctl {

std::unique_ptr<Keys> open_keys(Session& session, const CommonFlags& flags,
                                const KeyOptions& options, KeyUse use) {
  const bool is_plain = !flags.space && options == KeyOptions();
  const Need need = is_plain && use != KeyUse::kWrite ? Need::kAnyServer : Need::kLeader;
  const Store store = find_store_for_http(session, need);
  // A URL may be a proxy that passes only HTTP. `Remote` has no stale reads.
  const bool needs_http =
      store.servers.empty() && store.kind->has_history && use != KeyUse::kStaleRead;
  if (!is_plain || needs_http) return entries::keys(store, flags, options);
  return store.kind->keys(with_statuses(store));
}

}  // namespace plumbline::ctl
