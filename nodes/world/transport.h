#pragma once

#include "nodes/base/bytes.h"
#include "nodes/base/ids.h"
#include "nodes/base/unique_function.h"

namespace plumbline {

// What a message is about: the name of its kind (a string literal) and two numbers, such as term
// and index, that distinguish it from others. By these the simulator decides whether a message is
// lost or late, so that another encoding does not change the run.
struct MessageLabel {
  const char* kind = "message";
  std::uint64_t a = 0;
  std::uint64_t b = 0;
};

// Messages between nodes.
//
// A message may be lost, late, delivered twice, or overtaken by later ones. A message that arrives
// was sent, and its bytes are intact. After a restart, a node no longer receives messages that were
// sent to it before. It may still receive what another node sent before that one's restart. send()
// never suspends, and does not tell whether the message arrives.
class Transport {
 public:
  using Receiver = UniqueFunction<void(NodeId from, BytesView payload)>;
  using CloseHandler = UniqueFunction<void(NodeId peer)>;

  virtual ~Transport() = default;
  virtual void send(NodeId to, MessageLabel label, Bytes payload) = 0;
  // Called for each message that arrives, while no task runs. It must not suspend. Messages that
  // arrive before a receiver is set are lost.
  virtual void set_receiver(Receiver receiver) = 0;
  // Called like the receiver, when the connection with a node was closed or reset. Usually its
  // process has ended, but a proxy can cause the same. A power loss or a partition closes nothing.
  // A transport that wraps another one must pass the handler on.
  virtual void set_close_handler(CloseHandler /*handler*/) {}
};

}  // namespace plumbline
