package checks

import (
	"slices"
	"time"

	"report/history"
)

// Figures compare systems. They come from the appends, where the final lists show the fate of each write.
type Figures struct {
	Kept, Lost []time.Duration // when each write was acknowledged, in order
	LastTry    time.Duration   // when the last transaction began
	// StaleReads lack a write that was acknowledged before they began, and was kept. So no loss counts twice.
	StaleReads int
	// Counted is the acknowledged increments of the counters, and Sum is what they hold in the end.
	Counted, Sum int
}

func Measure(ops []history.Op) (f Figures) {
	l := newLists(ops)
	for _, op := range ops {
		if op.Kind == "txn" {
			f.LastTry = op.Begin
		}
		if op.Outcome != history.OK {
			continue
		}
		if op.Load == "counters" {
			f.Counted, f.Sum = f.Counted+op.Value, f.Sum+op.Seen
		}
		for _, step := range op.Steps {
			switch {
			case l.isKept(step.Value):
				f.Kept = append(f.Kept, op.End)
			case step.Value != 0:
				f.Lost = append(f.Lost, op.End)
			case l.isStale(step, op.Begin):
				f.StaleReads++
			}
		}
	}
	for _, times := range [][]time.Duration{f.Kept, f.Lost} {
		slices.Sort(times)
	}
	return f
}

func (l *lists) isStale(read history.Step, begin time.Duration) bool {
	seen := map[int]bool{}
	for _, value := range read.List {
		seen[value] = true
	}
	for _, value := range l.final[read.Key] {
		if writer := l.ops[l.writers[value]]; !seen[value] && writer.Outcome == history.OK && writer.End < begin {
			return true
		}
	}
	return false
}

// shortestOutage is well above the pauses of the clients.
const shortestOutage = 250 * time.Millisecond

// Outage adds up the gaps between kept writes that end in this time.
func (f Figures) Outage(from, to time.Duration) (sum time.Duration) {
	times := append(append([]time.Duration(nil), f.Kept...), f.LastTry)
	for i := 1; i < len(times); i++ {
		if gap := times[i] - times[i-1]; gap >= shortestOutage && times[i] > from && times[i] <= to {
			sum += gap
		}
	}
	return sum
}
