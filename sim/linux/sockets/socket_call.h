#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sim/linux/files/transfer.h"
#include "sim/linux/sockets/network.h"
#include "sim/linux/supervisor/calls.h"

namespace plumbline::supervisor {

// A thread's call whose first argument is an IP socket.
struct SocketCall : Call {
  Borrowed borrow() const { return {program, thread, int_arg(0)}; }
  // Ends a call that has moved something, perhaps after a wait.
  void complete(Word result) const;
  // Blocks, times out or fails with EAGAIN, as the socket's mode says.
  // REQUIRES: the program's socket is not readable, or not writable.
  void wait_to_read(Word flags = 0) const;
  void wait_to_write(Word flags = 0) const;
  int take_error() const;
  void fail_if_error() const;

  Endpoint load_address(Word address, Word size) const;
  // `size_at` points to the room at `address`, and receives the whole size.
  void store_address(Endpoint endpoint, Word address, Word size_at) const;
  // For recvfrom and recvmsg.
  void store_source(Endpoint source) const;

  Program& program;
  Thread& thread;
  Network& network;
  IpSocket& socket;
};

template <class T>
std::string bytes_of(const T& value) {
  return {reinterpret_cast<const char*>(&value), sizeof value};
}
// The sockaddr.
std::string address_bytes(int family, Endpoint endpoint);

// Each of these returns false for a call that it leaves to the functions of calls.h.
bool handle_tcp_call(const SocketCall& call);       // tcp_calls.cc
bool handle_datagram_call(const SocketCall& call);  // datagram_calls.cc: UDP and netlink
bool handle_ip_option(const SocketCall& call);      // ip_options.cc

// net_files.cc: `name` is below /proc.
std::optional<std::string> text_of_net_file(Network& network, const std::string& name);

// interfaces.cc: `lo`, and `eth0` with the address `own`.
bool handle_interface_ioctl(Thread& thread, const Call& call, Ip own);
// Returns the datagrams for the netlink socket with this port.
std::vector<std::string> answer_netlink(Program& program, const std::string& request, unsigned port,
                                        Ip own);

}  // namespace plumbline::supervisor
