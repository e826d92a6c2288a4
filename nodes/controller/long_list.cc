#include "nodes/controller/long_list.h"

#include <utility>

#include "nodes/base/percent.h"
#include "nodes/fiber/read_in_room.h"

namespace plumbline::controller {
namespace {

bool write_pages(Yield& yield, const LongList& list, LongList::Page page, http1::WriteBody& write) {
  if (!write(list.head)) return false;
  for (bool has_elements = false; !page.refusal; page = list.read(yield, *page.next)) {
    if (!page.elements.empty() && std::exchange(has_elements, true) && !write(",")) return false;
    if (!write(std::exchange(page.elements, {}))) return false;
    page.room.reset();
    if (!page.next) return write(list.tail);
  }
  return false;
}

}  // namespace

LongList within_budget(World& world, LongList list) {
  list.read = [&world, read = std::move(list.read)](Yield& yield, const std::string& after) {
    Room room;
    LongList::Page page = read_in_room(
        yield, world, room, [&] { return read(yield, after); },
        [](const LongList::Page& one) { return one.elements.size(); });
    page.room = std::move(room);
    return page;
  };
  return list;
}

http1::Response respond_with(Yield& yield, const Call& call, LongList list) {
  LongList::Page first = list.read(yield, call.text("after"));
  if (first.refusal) return refuse(*first.refusal);
  http1::Response response = json_at(list.revision, {});
  if (!first.next || call.number("limit")) {
    response.body = list.head + first.elements + list.tail;
    response.room = std::move(first.room);
    if (first.next) response.headers.emplace_back("plum-next", encode_percent(*first.next));
    return response;
  }
  response.chunks = [list = std::move(list), first = std::move(first)](
                        Yield& own, http1::WriteBody write) mutable {
    return write_pages(own, list, std::move(first), write);
  };
  return response;
}

}  // namespace plumbline::controller
