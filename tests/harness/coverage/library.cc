// The library of program.cc.

#include <cstdio>

void used_in_library() { std::puts("used"); }
void unused_in_library() { std::puts("unused"); }
