#pragma once

// The sentences of common commands that tell the user which stores have a feature.
namespace plumbline::ctl {

constexpr const char* kServersHelp =
    "client addresses of the members, HOST:PORT,..., or http[s]://HOST:PORT,... for a hash ring";
constexpr const char* kUserHelp =
    "NAME:PASSWORD of a user of an MVCC store, or NAME with PLUMBCTL_PASSWORD";
constexpr const char* kNamespaceHelp = "a namespace of a controller";
constexpr const char* kTypeHelp = "the type of the value in a controller";
constexpr const char* kIncrementHelp = "Add to an int of a controller, and print the sum";
constexpr const char* kListHelp = "Print keys, or the namespaces of a controller";
constexpr const char* kBackupHelp = "Save a whole controller, for plumbd controller --restore";

constexpr const char* kNeedsNamespace = "a controller has its keys in namespaces; add -n NAME";
constexpr const char* kNoUsers = "only a store of the kind mvcc has users; leave out --user";
constexpr const char* kNoIncrement = "only a controller can increment; use cas";
constexpr const char* kNoBackup = "only a controller has backups; use export";
constexpr const char* kNoBrowse =
    "only stores of the kinds controller and mvcc can do this; this one is of the kind ";

}  // namespace plumbline::ctl
