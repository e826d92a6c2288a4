#pragma once

#include <string>

#include "nodes/world/streams.h"

namespace plumbline {

// A stream whose peer can prove its name with a certificate.
class CertifiedStream : public Stream {
 public:
  // The common name of the peer's certificate, if that was verified; otherwise empty. Known after
  // the first successful read.
  virtual std::string peer_name() const = 0;
};

inline std::string peer_name_of(const Stream& stream) {
  const auto* const certified = dynamic_cast<const CertifiedStream*>(&stream);
  return certified == nullptr ? std::string() : certified->peer_name();
}

}  // namespace plumbline
