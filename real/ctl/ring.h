#pragma once

#include "nodes/base/bytes.h"
#include "real/ctl/keys.h"
#include "real/ctl/report.h"
#include "real/ctl/session.h"

// Commands for a hash ring (`plumbd ring`), whose nodes speak HTTP. Each node serves each key. The
// variable PLUMBCTL_API_KEY has the key that the nodes ask for.
namespace plumbline::ctl::ring {

Answer get(Session& session, const Bytes& key, bool stale);
Answer put(Session& session, const Bytes& key, const Bytes& value);
Answer remove(Session& session, const Bytes& key);

// One row for each server of the list.
Report status(Session& session);
// As the first server that answers knows them.
Report list_members(Session& session);
Report remove_member(Session& session, std::uint32_t node);

}  // namespace plumbline::ctl::ring
