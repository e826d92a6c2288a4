"""Turns the C++ listings of the manual, which are fragments, into the sources of one program.

A listing's functions go into a namespace of its own, and its statements into a method. The class
`Context` of the page has the variables that the text around the listing assumes.
"""

import re

from support.pages import FENCE

# By the beginning of a page's path. Each includes only what these pages tell the reader to.
CONTEXTS = {
    "docs/testing/": """
#include "scenarios/testbed/testbed.h"
namespace {
using namespace plumbline;
using checker::Outcome;
using checker::Value;
struct State {
  std::uint64_t version = 0, tickets = 0, term = 0;
  auto operator<=>(const State&) const = default;
};
struct Message { std::size_t type = 0; std::uint64_t term = 0; State state; };
constexpr const char* kTypeNames[] = {"vote"};
struct Server : Node {
  explicit Server(const testbed::NodeContext&) {}
  State state() const { return {}; }
  std::optional<std::uint64_t> leader_term() const { return {}; }
  testbed::Members members() const { return {}; }
  void hand_over(NodeId) {}
  void add_voter(NodeId) {}
  void remove(NodeId) {}
};
struct Client : Node { explicit Client(const testbed::ClientContext&) {} };
struct Context {
  struct Returned { Returned(int, std::string = {}) {} };
  static std::optional<std::string> at_most_one_holder(const testbed::View&) { return {}; }
  Bytes encode(const Message&) { return {}; }
  testbed::Answer ask_leader(Yield&) { return {}; }
  void prepare_all(Yield&) {}
  int argc;
  char** argv;
  World &world, &world_;
  Yield& yield;
  testbed::System system;
  testbed::ClientContext context_;
  NodeId to, voter;
  Message message;
  State mine;
  std::uint64_t index;
  struct { std::size_t page_rows; } options;
  std::vector<int> cache;
};
}
""",
    "docs/stores/controller-client.md": """
#include <plumkv/DistributedMemory.hpp>
namespace {
using plum::kv::DistributedMemory;
struct Context {
  using Returned = int;
  void process(std::uint64_t) {}
  std::shared_ptr<DistributedMemory> dm;
  std::string myId;
};
}
""",
    "docs/stores/public-interface.md": """
#include "nodes/partition/options.h"
namespace {
using namespace plumbline;
struct Context {
  using Returned = int;
  partition::Options options;
};
}
""",
}
# The attribute makes the compiler emit the method, so that the linker looks for what it calls.
LISTING = """namespace {{ namespace listing{number} {{
{functions}
struct Listing : Context {{
  [[gnu::used]] Returned run() {{
{statements}
    return 0;
  }}
}};
}} }}
"""
FUNCTION = re.compile(r"(//.*\n)*(?!if |for |while )\w.*\) \{\n(.*\n)*\}\n*")


def wrap_listing(number: int, page: str, line: int, listing: str) -> str:
    includes = functions = statements = ""
    for paragraph in listing.split("\n\n"):
        placed = f'#line {line} "{page}"\n{paragraph}\n'
        if paragraph.startswith("#include"):
            includes += placed
        elif FUNCTION.fullmatch(paragraph):
            functions += placed
        else:
            statements += placed
        line += paragraph.count("\n") + 2
    return includes + LISTING.format(number=number, functions=functions, statements=statements)


def make_sources(pages: dict[str, str]) -> list[str]:
    """One source for each context, in their order. Errors of the compiler name page and line."""
    sources = dict(CONTEXTS)
    listings = [(page, text.count("\n", 0, fence.start(2)) + 1, fence[2])
                for page, text in pages.items() for fence in FENCE.finditer(text)
                if fence[1] == "cpp"]
    for number, (page, line, listing) in enumerate(listings):
        context = next(filter(page.startswith, CONTEXTS), None)
        if context is None:
            raise ValueError(f"{page}:{line}: the listing has no context; add one to {__file__}")
        sources[context] += wrap_listing(number, page, line, listing)
    for context, source in sources.items():
        if source == CONTEXTS[context]:
            raise ValueError(f"{context} has no listing; remove its context from {__file__}")
    return list(sources.values())
