// Package history records what clients asked, and what they were told.
package history

import (
	"errors"
	"slices"
	"sort"
	"sync"
	"time"
)

// Outcome says whether an operation took effect. The names are Jepsen's.
type Outcome string

const (
	OK      Outcome = "ok"
	Failed  Outcome = "fail" // it certainly had no effect
	Unknown Outcome = "info" // it may take effect at any later time, or never
)

var (
	// ErrNotDone marks the errors of Failed operations. Any other error makes the outcome Unknown.
	ErrNotDone = errors.New("not done")
	// ErrGaveUp marks a request whose client did not wait for the reply.
	ErrGaveUp = errors.New("gave up")
	// ErrUnexpected marks a reply that no fault explains.
	ErrUnexpected = errors.New("unexpected reply")
)

// Gateway is the route of clients behind `kvd gateway`, who are promised more than others.
const Gateway = "gateway"

// Final is the kind of the operation that reads a key after all faults and all other clients have ended.
const Final = "final"

// Refused stands for the reply to one command of a pipeline that certainly had no effect.
const Refused = -1

// Step is a part of a transaction. It appends Value to a list, or reads the list if Value is 0.
type Step struct {
	Key   int
	Value int   `json:",omitempty"`
	List  []int `json:",omitempty"`
}

// Op is one request with its reply. Only the load "retries" writes a value twice, and 0 stands for none.
type Op struct {
	Load       string
	Client     int
	Route      string
	Connection int // counts the connections of this client
	Kind       string
	Key        string `json:",omitempty"`
	Value      int    `json:",omitempty"`
	Expected   int    `json:",omitempty"`
	Seen       int    `json:",omitempty"`
	List       []int  `json:",omitempty"`
	Steps      []Step `json:",omitempty"`
	Begin, End time.Duration
	Outcome    Outcome
	Error      string `json:",omitempty"`
}

// Fault is what was done to the machines, from its start until it was undone.
type Fault struct {
	Name        string
	Node        int
	HitsLeader  bool
	HitsGateway bool
	IsSevere    bool // it lasts long, ends a majority, or overlaps another fault
	Begin, End  time.Duration
}

// Finding is a broken promise.
type Finding struct {
	Subject, Kind, Detail string
}

// Recorder collects the history of one run. All its times come from one monotonic clock.
type Recorder struct {
	start    time.Time
	mutex    sync.Mutex
	ops      []Op
	faults   []Fault
	findings []Finding
}

func NewRecorder() *Recorder { return &Recorder{start: time.Now()} }

func (r *Recorder) Now() time.Duration { return time.Since(r.start) }

// Do records an operation. The request fills in the reply.
func (r *Recorder) Do(op Op, request func(*Op) error) Op {
	op.Begin = r.Now()
	err := request(&op)
	op.End, op.Outcome = r.Now(), OK
	if err != nil {
		op.Outcome, op.Error = Unknown, err.Error()
	}
	if errors.Is(err, ErrNotDone) {
		op.Outcome = Failed
	}
	if errors.Is(err, ErrUnexpected) {
		r.AddFinding(Finding{op.Load, "an unexpected reply", op.End.String() + ": " + op.Error})
	}
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.ops = append(r.ops, op)
	return op
}

func (r *Recorder) AddFault(fault Fault) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.faults = append(r.faults, fault)
}

// AddFinding is for what is noticed during the run. Repeats are dropped.
func (r *Recorder) AddFinding(finding Finding) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if slices.Contains(r.findings, finding) {
		return
	}
	r.findings = append(r.findings, finding)
}

// Take returns all that was recorded, with the operations in the order of their start.
func (r *Recorder) Take() ([]Op, []Fault, []Finding) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	sort.SliceStable(r.ops, func(i, j int) bool { return r.ops[i].Begin < r.ops[j].Begin })
	return r.ops, r.faults, r.findings
}
