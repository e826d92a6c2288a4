#pragma once

namespace plumbline::etcd {

// Clients find out by the version what a server can do.
inline constexpr char kEtcdVersion[] = "3.4.23";
inline constexpr char kClusterVersion[] = "3.4.0";

}  // namespace plumbline::etcd
