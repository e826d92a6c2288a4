#pragma once

#include <string>
#include <vector>

#include "sim/linux/descriptors/descriptor.h"
#include "sim/linux/park/picture.h"

// An epoll has a list of the items that its next wait will look at. That list decides which edges
// are reported, and in which order, and no file shows it. The kernel finds an item by the number of
// its descriptor, so a process makes each change. All functions throw NoCopy.
namespace plumbline::supervisor::park {

// `info` is the text of /proc/ID/fdinfo.
std::vector<EpollItem> items_in(const std::string& info);
// Whether the process has each item's file under the number with which it was added.
bool has_all_items(pid_t process, int epoll, const std::vector<EpollItem>& items);

// Sorts the items by that list, which it destroys. `own` is a copy of the owner's descriptor.
void read_order_of_items(Puppet& owner, int epoll, const Descriptor& own, FilePicture& file);
// REQUIRES: the files of the items have their unread bytes.
void add_items(Puppet& owner, int epoll, const Descriptor& own, const FilePicture& file);

}  // namespace plumbline::supervisor::park
