// Times are nanoseconds since the start of the run.

/** What packing.cc writes. */
interface Packed {
  lanes: { name: string; isClient: boolean; statuses: { from: number; text: string }[] }[];
  faults: { from: number; to: number; label: string; amount: string }[];
  events: [later: number, eventsLater: number, lane: number, state: string, lines: Line[]][];
  arrows: [sent: number, length: number, toLane: number, label: string, mishap: string, lost: boolean, beat: boolean][];
  /** `took` is -1 for an operation that never returned. */
  operations: [
    number: number,
    from: number,
    took: number,
    lane: number,
    outcome: string,
    inWitness: boolean,
    label: string,
    text: string,
  ][];
  steps: number[];
  /** When the faults began that the opening view must show. */
  causes: number[];
  verdict: string;
  failedAt: number;
  /** When progress ended, or -1. */
  stalledAt: number;
  failedIn: number;
  end: number;
}

type Line = [kind: string, text: string];
type Mark = "crash" | "start" | "log" | "sync" | "dot";

/** A part of the run. */
interface Period {
  from: number;
  to: number;
}

interface Status extends Period {
  text: string;
  /** The class that gives it its colour. */
  tone: string;
}

interface Lane {
  name: string;
  role: "world" | "node" | "client";
  /** It has a part in the story or in the witness. */
  isInvolved: boolean;
  statuses: Status[];
  events: NodeEvent[];
  operations: Operation[];
}

interface NodeEvent extends Period {
  type: "event";
  number: number;
  lane: Lane;
  lines: Line[];
  /** The last state that the node has reported. */
  state: string;
  mark: Mark;
  arrows: Arrow[];
}

interface Arrow extends Period {
  type: "arrow";
  sent: NodeEvent;
  ended: NodeEvent;
  /** The receiver. */
  lane: Lane;
  label: string;
  mishap: string;
  isLost: boolean;
  isHeartbeat: boolean;
  /** It belongs to the story or to an operation of the witness. */
  isInvolved: boolean;
}

interface Operation extends Period {
  type: "operation";
  number: number;
  lane: Lane;
  outcome: string;
  inWitness: boolean;
  label: string;
  text: string;
}

interface Fault extends Period {
  type: "fault";
  lane: Lane;
  label: string;
  amount: string;
}

/** What the reader can select. */
type Item = NodeEvent | Arrow | Operation | Fault;

interface Run {
  lanes: Lane[];
  faults: Fault[];
  events: NodeEvent[];
  arrows: Arrow[];
  witness: Operation[];
  steps: NodeEvent[];
  /** When the faults began that the opening view must show. */
  causes: number[];
  verdict: string;
  failedAt: number;
  /** When progress ended, or -1. */
  stalledAt: number;
  failedIn: NodeEvent | undefined;
  end: number;
}

/** The reader's check boxes. */
interface Choices {
  heartbeats: boolean;
  clients: boolean;
  squeeze: boolean;
}

/** A lane on the screen. */
interface Row {
  y: number;
  events: NodeEvent[];
}

type Point = [x: number, y: number];
