#pragma once

#include <string>

// The names that C gives to the options of system calls, for those that a refusal may name. An
// option without a name here is shown as a number.
namespace plumbline::supervisor {

std::string name_of_ioctl(unsigned request);
std::string name_of_fcntl(int command);
std::string name_of_socket_option(int level, int option);
std::string name_of_family(int family);
std::string name_of_netlink_request(int type);

}  // namespace plumbline::supervisor
