#include "sim/linux/park/epolls.h"

#include <linux/kcmp.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/syscall.h>

#include <algorithm>
#include <set>
#include <span>
#include <sstream>

namespace plumbline::supervisor::park {
namespace {

constexpr std::uint32_t kAlmostAlways = EPOLLIN | EPOLLOUT;

// An item of EPOLLONESHOT that has been reported has no events, not even the implied ones.
bool is_spent(const EpollItem& item) { return (item.events & EPOLLERR) == 0; }
bool can_change(const EpollItem& item) { return (item.events & EPOLLEXCLUSIVE) == 0; }

void control(Puppet& owner, int epoll, int change, const EpollItem& item, std::uint32_t more = 0) {
  const epoll_event event{item.events | more, {.u64 = item.data}};
  owner.call(SYS_epoll_ctl, epoll, change, item.number, owner.pass(event));
}

// Returns the data of the items that are ready, in the order of the list.
std::vector<std::uint64_t> take_events(const Descriptor& epoll, std::size_t items) {
  std::vector<epoll_event> events(items + 1);
  events.resize(
      checked(::epoll_wait(epoll.get(), events.data(), static_cast<int>(events.size()), 0),
              "read an epoll"));
  std::vector<std::uint64_t> all;
  for (const epoll_event& event : events) all.push_back(std::uint64_t{event.data.u64});
  return all;
}

}  // namespace

std::vector<EpollItem> items_in(const std::string& info) {
  std::vector<EpollItem> items;
  std::istringstream lines(info);
  for (std::string line, word; std::getline(lines, line);) {
    if (!line.starts_with("tfd:")) continue;
    EpollItem& item = items.emplace_back();
    std::istringstream(line) >> word >> item.number >> word >> std::hex >> item.events >> word >>
        item.data;
  }
  return items;
}

bool has_all_items(pid_t process, int epoll, const std::vector<EpollItem>& items) {
  std::set<int> numbers;
  return std::ranges::all_of(items, [&](const EpollItem& item) {
    const kcmp_epoll_slot slot{static_cast<unsigned>(epoll), static_cast<unsigned>(item.number), 0};
    return numbers.insert(item.number).second &&
           ::syscall(SYS_kcmp, process, process, KCMP_EPOLL_TFD, item.number, &slot) == 0;
  });
}

// An item may be on the list although it is not ready, and it keeps its place if it becomes ready
// in time. So a mark goes to the end of the list, and all items are then made ready, as far as
// another mask can do that. Those that come before the mark were on the list.
void read_order_of_items(Puppet& owner, int epoll, const Descriptor& own, FilePicture& file) {
  constexpr std::uint64_t kMark = 0x6b72'616d'6b72'6170;
  const Descriptor mark(::eventfd(1, EFD_CLOEXEC));
  epoll_event marked{EPOLLIN, {.u64 = kMark}};
  checked(::epoll_ctl(own.get(), EPOLL_CTL_ADD, mark.get(), &marked), "mark an epoll");
  for (const EpollItem& item : file.items) {
    if (can_change(item) && !is_spent(item))
      control(owner, epoll, EPOLL_CTL_MOD, item, kAlmostAlways);
  }
  std::vector<std::uint64_t> listed = take_events(own, file.items.size());
  listed.erase(std::ranges::find(listed, kMark), listed.end());
  const auto place_of = [&](const EpollItem& item) {
    const auto found = std::ranges::find(listed, item.data);
    return found == listed.end() || is_spent(item) ? -1 : found - listed.begin();
  };
  std::ranges::stable_sort(file.items, {}, place_of);
  file.idle_items = std::ranges::count(file.items, -1, place_of);
}

void add_items(Puppet& owner, int epoll, const Descriptor& own, const FilePicture& file) {
  const std::span<const EpollItem> items = file.items;
  for (const EpollItem& item : items.first(file.idle_items))
    control(owner, epoll, EPOLL_CTL_ADD, item, is_spent(item) ? kAlmostAlways : 0);
  // The parked epoll has reported these edges already.
  const std::vector<std::uint64_t> reported = take_events(own, items.size());
  for (const EpollItem& item : items.first(file.idle_items)) {
    if (is_spent(item) && !std::ranges::contains(reported, item.data))
      control(owner, epoll, EPOLL_CTL_MOD, item);
  }
  for (const EpollItem& item : items.subspan(file.idle_items)) {
    control(owner, epoll, EPOLL_CTL_ADD, item, can_change(item) ? kAlmostAlways : 0);
    if (can_change(item)) control(owner, epoll, EPOLL_CTL_MOD, item);
  }
}

}  // namespace plumbline::supervisor::park
