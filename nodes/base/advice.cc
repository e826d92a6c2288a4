#include "nodes/base/advice.h"

namespace plumbline {

namespace {

using Action = Advice::Action;

// These need neither a node nor a subject, so an Error can have them.
const char* plain_sentence_of(Action action) {
  switch (action) {
    case Action::kInit:
      return "if the cluster exists, check the mounts, and start its members; otherwise run "
             "`plumbd init` on one node";
    case Action::kRepeatInit: return "run `plumbd init` again";
    case Action::kUndoInit:
      return "that cluster has accepted no write, so stop this node, move its directory away, and "
             "start it again";
    case Action::kReachPeers:
      return "its cluster may exist, so start the members that are down, or correct the "
             "certificates and addresses of this node";
    case Action::kStartListed:
      return "start them on empty directories. If they have a cluster already, as after a second "
             "`plumbd init`, stop this node, move its directory away, and start it again. To serve "
             "without them, run `plumbd confirm` on its data directory";
    case Action::kMeetOrConfirm:
      return "if the cluster exists, check the mounts, and start its members. To create it with "
             "the nodes that run, use `plumbd confirm` on the data directory";
    case Action::kStopCreating:
      return "restart that member with --no-bootstrap, and with an address at which the other "
             "nodes reach it";
    case Action::kRepeatRecovery: return "run `plumbd recover` on it again";
    case Action::kExpectCluster:
      return "give it the identity of its own cluster with --expect-cluster, and a running member "
             "of that cluster with --join-to";
    case Action::kChooseCluster:
      return "if both clusters are to run, name the servers of only one. Otherwise decide which is "
             "to go on, stop the nodes of the other, and move their directories away before they "
             "join";
    case Action::kConfirm:
      return "if this cluster is to serve all the same, run `plumbd confirm` on the data directory";
    case Action::kReplace: return "replace this node as a new member";
    case Action::kRepairFiles:
      return "put back what is missing or damaged and start the node again, or replace this node "
             "as a new member; if it is the only member, run `plumbd recover` on its data "
             "directory instead";
    case Action::kRemoveIdentityFile:
      return "remove this file and start the node with its usual flags, so that it writes the file "
             "again";
    case Action::kMoveFileOut: return "move this file out of the directory";
    default: return "";
  }
}

}  // namespace

std::string sentence_of(const Advice& advice) {
  const std::string number = std::to_string(advice.node.value);
  const std::string node = advice.node ? "node " + number : "a survivor";
  switch (advice.action) {
    case Action::kWait: return "wait before you stop another node";
    case Action::kStart: return "start it";
    case Action::kRestart: return "stop the other process, and restart this one";
    case Action::kStop: return "stop it";
    case Action::kRemove: return "run `plumbctl members remove " + number + "`";
    case Action::kPutBack:
      return "check the mount of " + node + ", and start it on the directory that it had before";
    case Action::kStartEmpty:
      if (!advice.subject.empty())
        return "start a node with " + advice.subject + " on an empty directory";
      return "stop it, keep its present directory elsewhere, and start it on its former directory "
             "or on an empty directory";
    case Action::kJoinAgain:
      return sentence_of({Action::kStartEmpty}) + ", with --join-to " + advice.subject;
    case Action::kStopFormer:
      return "start it without " + advice.subject +
             ", or first stop all members of that store if you want to replace it";
    case Action::kDropFlag: return "name a new one with --data, or start without " + advice.subject;
    case Action::kRepeatRestore: return "repeat it with --restore on an empty directory";
    case Action::kRestoreAll:
      return "stop all members, and start each with --restore on an empty directory";
    case Action::kRestoreRecord:
      return "correct the discovery's address, or restore the record: send the answer of " + node +
             " to `GET /ring` to the discovery with `PUT /ring/SERVICE?restore=true`";
    case Action::kUseEmptyDiscovery:
      return "if no node of that ring runs any more, start this one with another --service or an "
             "empty discovery; otherwise start it on an empty directory without --restore";
    case Action::kNameAddresses:
      return "check the network, or restart the members with --node and a --peer that has all "
             "present addresses";
    case Action::kRecover:
      return "stop all members, and run `plumbd recover --accept-loss` on the directory of " + node;
    case Action::kRecoverAside:
      return "stop it, and run `plumbd recover --from-aside --accept-loss` on its directory, "
             "which makes a separate store of that data";
    case Action::kRefill: return "run `plumbctl members refill --accept-loss`";
    case Action::kPromote:
      return "run `plumbctl partition promote " + advice.subject + " --node " + number +
             " --accept-loss`, which may lose the latest writes";
    case Action::kReset:
      return "`plumbctl partition reset " + advice.subject + "` lets it begin empty";
    default: return plain_sentence_of(advice.action);
  }
}

std::string advise(const TakeAdvice& take, const std::string& problem, const Advice& advice) {
  if (take) take(advice);
  return problem + "; " + sentence_of(advice);
}

}  // namespace plumbline
