#pragma once

#include <string>

#include "checker/history/text.h"
#include "network/etcd/messages.pb.h"
#include "nodes/base/bytes.h"

namespace plumbline::scenarios::referee {

namespace pb = etcdserverpb;

// Empty if the bytes are no such message.
template <class Message>
Message parse(BytesView bytes) {
  Message message;
  if (!message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) message.Clear();
  return message;
}

// Methods have short names here: "KV/Range" for "/etcdserverpb.KV/Range".
inline std::string short_name(const std::string& path) { return path.substr(path.rfind('.') + 1); }

inline std::string quote(BytesView key) { return checker::to_text(checker::Value(key)); }

}  // namespace plumbline::scenarios::referee
