#pragma once

// The programs of the preset `quick` say that they are slow. The hot modules must not include this
// file, because they are compiled as for a release (cmake/quick.cmake).

namespace plumbline {

#ifdef PLUMBLINE_QUICK
inline constexpr bool kIsQuickBuild = true;
#else
inline constexpr bool kIsQuickBuild = false;
#endif

inline constexpr const char* kQuickBuildNote =
    "this is the quick build, which runs several times slower; for full speed, run "
    "./dev build release plumbline plumbd";

}  // namespace plumbline
