package checks

import (
	"time"

	"report/history"
)

const (
	// LockDuration is the shortest lease that etcd grants.
	LockDuration = 2 * time.Second
	// clockDrift is what Redlock's description allows for: a hundredth, and 2 ms.
	clockDrift = LockDuration/100 + 2*time.Millisecond
)

type lock struct {
	holder int
	until  time.Duration // it must not expire earlier
}

// checkLocks: a lock has one holder until it is released or its time is up. In the end it is free.
func checkLocks(v *Verdict, ops []history.Op) {
	for _, ofKey := range byKey(settle(ops)) {
		linearize(v, ofKey, stepLock)
	}
	for _, ofKey := range byKey(ops) {
		checkHolders(v, ofKey)
	}
}

// checkHolders finds the worst case of a history that is not linearizable. A client relies on its lock from the reply until it asks
// to release it, or its time is up.
func checkHolders(v *Verdict, ops []history.Op) {
	var holders []history.Op
	until := map[int]time.Duration{}
	for _, op := range ops {
		if op.Kind == "lock" && op.Outcome == history.OK && op.Seen == 0 {
			holders, until[op.Value] = append(holders, op), op.Begin+LockDuration-clockDrift
		} else if op.Kind == "unlock" && op.Begin < until[op.Value] {
			until[op.Value] = op.Begin
		}
	}
	for _, first := range holders {
		for _, second := range holders {
			if first.Value != second.Value && first.End <= second.End && second.End < until[first.Value] && second.End < until[second.Value] {
				v.add("two holders", "%+v and %+v", first, second)
			}
		}
	}
}

func stepLock(state lock, op *history.Op) (bool, lock) {
	if op.Outcome == history.OK && op.Seen == 0 && op.End >= state.until {
		state = lock{}
	}
	isPossible := op.Outcome == history.Unknown || op.Seen == state.holder
	switch {
	case op.Kind == "lock" && state.holder == 0:
		return isPossible, lock{op.Value, op.Begin + LockDuration - clockDrift}
	case op.Kind == "unlock" && state.holder == op.Value:
		return isPossible, lock{}
	}
	return isPossible && (op.Kind != history.Final || op.Seen == 0), state
}
