#pragma once

// The name of each invariant of a Raft group. Code, tests, reports, plants and documents use these
// names and no others. I1 to I11 are the ids of tests/requirements.md. Names are terms of
// the Raft thesis; where it has none, the name is the condition.
namespace plumbline::raft::invariant {

// Conditions on several replicas.
inline constexpr char kElectionSafety[] = "I1 election safety";
inline constexpr char kLogMatching[] = "I3 log matching";
inline constexpr char kLeaderCompleteness[] = "I4 leader completeness";
inline constexpr char kStateMachineSafety[] = "I5 state machine safety";
// A committed entry is durable on a quorum, below or at an entry of the leader's own term (3.6.2).
inline constexpr char kCommitRule[] = "I6 commit rule";
// The follower's disk holds the leader's entries up to the match index.
inline constexpr char kMatchIsDurable[] = "I7 match is durable";
inline constexpr char kOneVotePerTerm[] = "I8 one vote per term";
inline constexpr char kQuorumsOverlap[] = "I9 quorums overlap";
inline constexpr char kOneChangeAtATime[] = "I9 one change at a time";
inline constexpr char kSnapshotConfiguration[] = "I9 a snapshot has the committed configuration";
// What a replica has sent or acknowledged survives a power loss.
inline constexpr char kDurability[] = "I10 durability";
// Replicas that have applied the same entries have the same state.
inline constexpr char kEqualStates[] = "I11 equal states";
// Without the other replicas and without further faults
// (scenarios/stores/invariants/quorum_trial.h).
inline constexpr char kQuorumCommits[] = "a quorum can commit";
inline constexpr char kPreVotePredicts[] = "a pre-vote predicts the vote";
// Voters do not defend a lease against a transfer, so the holder must have given the lease up.
inline constexpr char kTransferRequested[] = "only the last leader requests a transfer";

// Conditions on one replica and its past, restarts included.
inline constexpr char kTermNeverDecreases[] = "I2 term never decreases";
inline constexpr char kCommitNeverDecreases[] = "I2 commit index never decreases";
inline constexpr char kStoredCommitNeverDecreases[] = "I2 stored commit index never decreases";
inline constexpr char kLeaderAppendOnly[] = "leader append-only";
inline constexpr char kOnlyConflictsRemove[] = "only a conflict removes entries";
inline constexpr char kMatchNeverDecreases[] = "I7 match never decreases";
// Of a state machine with files of its own.
inline constexpr char kAppliedIsDurable[] = "applied index <= durable index";

// Conditions on one replica at one moment. The commit index is stored with term and vote.
inline constexpr char kStoredCommitKnown[] = "I2 stored commit <= commit";
inline constexpr char kStoredCommitDurable[] = "I2 stored commit <= durable index";
inline constexpr char kCommitInLog[] = "I7 commit <= last index";
inline constexpr char kMatchInLog[] = "I7 match <= last index";
inline constexpr char kNextAfterMatch[] = "I7 next > match";
inline constexpr char kNextInLog[] = "I7 next <= last index + 1";
inline constexpr char kVotesForItself[] = "I8 a candidate votes for itself";
inline constexpr char kLatestConfiguration[] = "I9 the latest configuration in the log counts";
inline constexpr char kLeaderIsVoter[] = "I9 a leader is a voter";
inline constexpr char kDurableInLog[] = "durable index <= last index";
inline constexpr char kLastTermInTerm[] = "term of the last entry <= term";
inline constexpr char kBaseCommitted[] = "base of the log <= commit";
inline constexpr char kSnapshotCoversBase[] = "base of the log <= snapshot";
inline constexpr char kSnapshotCommitted[] = "snapshot <= commit";
inline constexpr char kWritesInOrder[] = "pending writes are in order";
inline constexpr char kEveryEntryWritten[] = "every entry is durable or being written";
inline constexpr char kVotersVote[] = "only votes of voters count";
inline constexpr char kRoundsAnswered[] = "acknowledged round <= round";
inline constexpr char kAppendsInOrder[] = "appends in flight are in order";
inline constexpr char kAppendsBeforeNext[] = "appends in flight end before next";
inline constexpr char kAppendsOnlyReplicating[] = "appends are in flight only while replicating";
inline constexpr char kBytesInFlight[] = "bytes in flight = sum of appends in flight";
inline constexpr char kDoubtOnlyFollows[] = "a replica in doubt only follows";
inline constexpr char kSleepIsIdle[] = "a sleeping replica waits for nothing";

}  // namespace plumbline::raft::invariant
