#pragma once

#include "nodes/machine/sessions.h"

// All sessions at once, which the stores write and read in pieces.
namespace plumbline::machine {

inline Bytes encode_sessions(const Sessions& sessions) {
  Bytes bytes;
  for (const auto& [id, session] : sessions.all()) Sessions::append(bytes, id, session);
  return bytes;
}

inline Status decode_sessions(Sessions& sessions, BytesView bytes) {
  while (!bytes.empty()) {
    const auto taken = sessions.take(bytes);
    if (!taken) return taken.error();
    if (!*taken) return Error{Errc::kCorrupt, "the last session is incomplete"};
    bytes.remove_prefix(**taken);
  }
  return {};
}

}  // namespace plumbline::machine
