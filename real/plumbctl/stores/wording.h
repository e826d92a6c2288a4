#pragma once

// The sentences of common commands that tell the user which stores have a feature.
namespace plumbline::ctl {

constexpr const char* kServersHelp = "client addresses of the members, as HOST:PORT,... or as URLs";
constexpr const char* kUserHelp =
    "NAME:PASSWORD of a user of an MVCC store, or NAME with PLUMBCTL_PASSWORD";
constexpr const char* kNamespaceHelp = "a namespace of a controller";
constexpr const char* kTypeHelp = "the type of the value in a controller";
constexpr const char* kIncrementHelp = "Add to an int of a controller, and print the sum";
constexpr const char* kListHelp = "Print keys, or the namespaces of a controller";
constexpr const char* kSecretHelp =
    "Secrets: PLUMBCTL_TOKEN has the token or API key of any store. PLUMBCTL_API_KEY still works\n"
    "for a hash ring and its discovery.";

constexpr const char* kNeedsNamespace = "a controller has its keys in namespaces; add -n NAME";
constexpr const char* kNoUsers = "only a store of the kind mvcc has users; leave out --user";
constexpr const char* kNoIncrement = "only a controller can increment; use cas";
constexpr const char* kNoRevisions =
    "only the kinds mvcc, controller and partition have revisions of single keys";
constexpr const char* kNoKeys = "this server is none of the five stores; it is of the kind ";

}  // namespace plumbline::ctl
